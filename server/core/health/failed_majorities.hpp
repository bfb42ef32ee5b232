#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "server/core/health/node_part.hpp"
#include "server/core/records/tombstones.hpp"

namespace muster::core {

/// Finds the services with a reserve in which most own instances have failed. Standings then calls in the imported
/// reserves, so that the survivors do not get all calls.
///
/// The *size* of a service is the most own instances that have worked at the same time. Only those count that still
/// work or have failed, so an instance that is drained or deregistered makes the service smaller, and one that replaces
/// another does not make it larger. Most have failed while fewer than half of that size work.
///
/// A service that is scaled down by killing its processes looks the same. So a failure counts for a day while its
/// instance is listed, and for about an hour after its eviction.
class FailedMajorities : NodePart {
 public:
  FailedMajorities(const NodePart& node, const Tombstones& tombstones) : NodePart(node), tombstones_(tombstones) {}

  void pass_time();

 private:
  struct Size {
    std::size_t instances = 0;
    Monotonic until{0};  ///< it holds this long even if the tombstones that have shown it are gone
  };

  Size size_of(const Service& service) const;

  const Tombstones& tombstones_;
  std::map<std::string, Size> sizes_;  ///< of the services in which most had failed at the last review
  Monotonic next_review_{0};
};

}  // namespace muster::core
