#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "proto/model/version_vector.hpp"
#include "server/core/values/view.hpp"

// What readers that follow the registry get. The functions are in node.hpp.
namespace muster::core {

/// The services that a reader follows, ordered by name. Empty if it follows all of them.
using FollowedServices = std::vector<std::string>;

/// The last change of one instance.
struct InstanceChange {
  std::uint64_t revision = 0;  ///< the revision of the change, or 0 in an update for a reader of another node
  Cause cause = Cause::registered;
  EntryPtr entry;  ///< the instance after the change; after a removal, only its names and times matter
  LeaseState lease = LeaseState::ok;
  bool removed = false;
};

/// Brings a reader to the present content. The reader applies the lists first, then the changes.
struct Update {
  std::uint64_t revision = 0;  ///< the next update continues from here
  /// Each replaces everything that the reader has of this service. It may be empty.
  std::vector<ServiceViewPtr> lists;
  /// The lists have all services with instances. So the reader drops all other services.
  bool complete = false;
  std::vector<InstanceChange> changes;  ///< ordered by revision

  bool empty() const { return lists.empty() && !complete && changes.empty(); }
};

/// Where a reader continues that has followed another node, or an earlier boot of this one.
struct Position {
  model::VersionVector known;     ///< the reader has all writes that this covers
  FollowedServices new_services;  ///< but nothing of these services
  bool knows_more = false;        ///< it has also seen changes that `known` does not cover, so it needs whole lists
};

}  // namespace muster::core
