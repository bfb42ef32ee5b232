#pragma once

#include <cstdint>
#include <map>

#include <boost/unordered/unordered_flat_set.hpp>

#include "server/core/base/outbox.hpp"
#include "server/core/base/running_time.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/leases/self_preservation.hpp"
#include "server/core/records/records.hpp"

namespace muster::core {

/// Which leases are late or preserved. The home node of a lease decides this and tells the other nodes: each change
/// within 100 ms, and all its lease states every ten seconds. Leases that are not listed are ok.
///
/// Lease states are not part of the records, so they change no revision of content.
class LeaseStates {
 public:
  /// The references must outlive this object.
  LeaseStates(const RunningTime& time, const Membership& membership, Outbox& outbox, Records& records,
              SelfPreservation& self_preservation)
      : time_(time),
        membership_(membership),
        outbox_(outbox),
        records_(records),
        self_preservation_(self_preservation) {}

  /// Sets the state of a lease of which this node is the home.
  void set(Slot& slot, LeaseState state);
  /// Call it before a live instance ends. The peers learn that its lease is no longer overdue.
  void drop(const Slot& slot);
  /// Sets the state of a lease whose home is another node. `home_silent` is true if the lease is late only because that
  /// node is silent.
  void set_of_other_home(Slot& slot, LeaseState state, bool home_silent = false);
  /// Whether the home node has reported the lease as late or preserved.
  bool reported(const Slot& slot) const;

  /// Call it when another node reports the states of its leases.
  void receive(const model::Origin& peer, const peer::LeaseStates& message);
  void down(const model::Origin& peer) { reported_.erase(peer); }
  /// Sends all states of this node, on a new link.
  void send_all(const model::Origin& peer);
  void pass_time();

 private:
  const RunningTime& time_;
  const Membership& membership_;
  Outbox& outbox_;
  Records& records_;
  SelfPreservation& self_preservation_;
  std::map<Key, LeaseState> to_send_;  ///< states that have changed since they were last sent
  /// Slot::key_hash of the late and preserved leases, as their home nodes report them.
  std::map<model::Origin, boost::unordered_flat_set<std::uint64_t>> reported_;
  Monotonic next_all_{0};
};

}  // namespace muster::core
