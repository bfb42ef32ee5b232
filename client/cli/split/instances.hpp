#pragma once

#include <string>

#include "client/cli/document.hpp"

// What a split changes in the documents of a service's instances.
namespace muster::cli {

/// The weight that the instance has registered, or that an operator has given it. While its service has a split, the
/// metadata `weight` is one that the node has computed.
inline std::string own_weight(const Document& instance) {
  return (instance["share"] ? instance["share"]["own_weight"] : instance["metadata"]["weight"]).text("100");
}

/// Whether the split alone keeps the instance out of service.
inline bool is_out_by_split(const Document& instance) {
  return bool(instance["share"]["drained"]);
}

/// Whether the split keeps the instance out of service, even if nothing else does any more.
inline bool has_no_share(const Document& instance) {
  return instance["share"] && instance["share"]["percent"].real() == 0 && !instance["status"].is("UP");
}

/// Explains `has_no_share`.
inline std::string no_share_text(const Document& instance) {
  const std::string version = instance["metadata"]["version"].text();
  return "the split of its service gives no calls to " +
         (version.empty() ? "instances without a version" : "the version " + version);
}

}  // namespace muster::cli
