#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/core/base/running_time.hpp"
#include "server/core/records/records.hpp"
#include "server/core/values/probe.hpp"

namespace muster::core {

/// Finds the instance that has taken the address and port of another one. It watches the port of an instance from the
/// end of its connection until its next renewal, and notes who appears there meanwhile.
class Successors {
 public:
  /// The references must outlive this object.
  Successors(const RunningTime& time, const Records& records) : time_(time), records_(records) {}

  /// Call it when the client of a live instance has closed its connection, after `slot.port` was updated.
  void watch(const Slot& slot);
  /// Call it after a live record was written. `before` is null if the instance was not live.
  void registered(const Slot& slot, const Record* before);
  void pass_time();

  /// Returns the name of an instance that has followed this one at the target. Empty if there is none.
  std::string of(const Slot& slot, const ProbeTarget& target) const;

 private:
  struct Port {
    std::size_t watchers = 0;
    Key newcomer;  ///< the last instance that appeared there
    WallMs appeared_ms = 0;
  };
  struct Watcher {
    Key key;
    std::uint32_t closed_ms = 0;
    std::string target;
  };

  void drop_obsolete(std::size_t to_examine);

  const RunningTime& time_;
  const Records& records_;
  boost::unordered_flat_map<std::string, Port> ports_;  ///< by ProbeTarget::text()
  std::deque<Watcher> watchers_;                        ///< examined in turn, so that a heartbeat need not remove any
};

}  // namespace muster::core
