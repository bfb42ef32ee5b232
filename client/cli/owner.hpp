#pragma once

#include <string>
#include <vector>

#include "client/cli/failure.hpp"
#include "client/cli/session.hpp"
#include "proto/model/owner_name.hpp"

namespace muster::cli {

/// Empty without --owner. An empty value is refused, since it is usually a variable that a script has not set.
inline std::string owner_in(const Arguments& arguments) {
  std::string owner = arguments.text("--owner");
  if (arguments.has("--owner") && !model::is_owner_name(owner))
    throw Failure(exit_usage, std::string("--owner ") + model::owner_rule);
  return owner;
}

/// The overrides of an instance: one for each owner, and at most one without.
inline std::vector<Document> drains_of(const Document& instance) {
  const Document all = instance["override"];
  if (all["drains"]) return all["drains"].items();
  return all ? std::vector<Document>(1, all) : std::vector<Document>();
}

/// Null if this owner has none.
inline Document drain_of(const Document& instance, const std::string& owner) {
  for (const Document& drain : drains_of(instance))
    if (drain["owner"].is(owner)) return drain;
  return {};
}

}  // namespace muster::cli
