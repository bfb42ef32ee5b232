#pragma once

#include <cstdint>
#include <string_view>

#include "server/api/common/registry.hpp"

// Decides for all APIs what a node may claim about its lists. Most clients cannot be warned that a list may be
// incomplete, so their API fails the read instead. server/app/README.md has the result for each.
namespace muster::api {

/// What a response would tell its caller. Each needs more certainty than the one before.
enum class Claim : std::uint8_t {
  these_exist,
  probably_no_others,  ///< enough for a script, whose own heartbeat may be all that points to a loss of data
  no_others_exist,
  none_exists,          ///< no requested instance is usable
  none_has_registered,  ///< no requested instance has registered since this node started
};

/// Returns why this node must not make the claim, or an empty text if it may.
inline std::string_view doubt_about(Claim claim, const Registry& registry) {
  if (!registry.ready()) return "this node is starting";
  if (claim == Claim::these_exist) return {};
  if (claim == Claim::probably_no_others && !registry.core().refill_details().is_beyond_doubt()) return {};
  const core::Completeness lists = registry.core().completeness();
  if (lists == core::Completeness::refilling) return "instances are registering again after a loss of data";
  if (claim <= Claim::no_others_exist) return {};
  if (registry.core().gauges().isolated) return "this node is cut off from its peers";
  if (claim == Claim::none_has_registered && lists == core::Completeness::unproven)
    return "this node has just started without data, so instances may be missing";
  return {};
}

inline bool may_claim(Claim claim, const Registry& registry) {
  return doubt_about(claim, registry).empty();
}

/// Whether a list that a caller has from before this cluster's start may be better than the node's own.
inline bool may_lack_instances(const Registry& registry) {
  return registry.core().completeness() != core::Completeness::complete;
}

}  // namespace muster::api
