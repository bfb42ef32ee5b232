#pragma once

#include <string_view>

#include "server/api/common/registry.hpp"

// For APIs whose clients cannot be warned that a list may be incomplete. They fail the read instead.
namespace muster::api {

/// Whether the cluster is known to have lost its data, and instances are still returning.
inline bool is_refilling(const Registry& registry) {
  return registry.core().refill().phase == peer::RefillPhase::refilling;
}

/// Returns why this node must not say that there is no instance to use, or an empty text if it may. `knows_some` is
/// true if it has instances of what was asked for, but none that can be used.
inline std::string_view doubt_about_absence(const Registry& registry, bool knows_some) {
  if (!registry.ready()) return "this node is starting";
  if (is_refilling(registry)) return "instances are registering again after a loss of data";
  if (registry.core().gauges().isolated) return "this node is cut off from its peers";
  if (!knows_some && registry.core().refill().may_lack)
    return "this node has just started without data, so instances may be missing";
  return {};
}

}  // namespace muster::api
