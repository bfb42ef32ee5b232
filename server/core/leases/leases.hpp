#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "server/core/base/outbox.hpp"
#include "server/core/base/running_time.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/base/timer_wheel.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/leases/absence.hpp"
#include "server/core/leases/lease_states.hpp"
#include "server/core/leases/self_preservation.hpp"
#include "server/core/records/records.hpp"
#include "server/core/values/command.hpp"

namespace muster::core {

/// Renews the leases of live instances, and decides when they have expired. It never evicts: it returns what has
/// expired, and the caller ends the record.
///
/// Each lease has one home node, the node at which the instance renews.
///
/// * If this node is the home, the lease lasts for its duration after the last renewal.
/// * If another node is the home, its beacons renew the lease. If they stop, the instance has one lease and two
///   intervals to renew at another node. Renewals that arrive here are forwarded to the home node.
/// * A Eureka client that loses one heartbeat sends the next after four intervals. So if its port is open, its lease
///   gets two more intervals, once.
/// * After this node was away, Eureka clients may renew late. Their leases are preserved while their ports are open.
/// * An isolated node sends clients away, and does not learn that they renew elsewhere. So it preserves all leases.
///   That does not apply if it has only one peer. If all its peers have ended, only muster's clients
///   try to leave, so other leases need an open port, or a client that picks any node.
///
/// Faults that recur can begin one preservation after another. So a lease ends in any case after two leases, two
/// intervals and twice the longest preservation without a renewal or a start of this node.
///
/// While an instance is live, its slot has a timer or is preserved. Terms are counted in running time.
class Leases {
 public:
  /// The references must outlive this object. `settings` may change.
  Leases(const Settings& settings, const RunningTime& time, TimerWheel& wheel, const Membership& membership,
         Outbox& outbox, Records& records);

  /// Call it when the client has renewed the lease at this node, by a heartbeat or by a registration.
  void renew(Slot& slot, bool is_heartbeat);
  /// Call it at the start for a lease of this node, with the time for which the node was down.
  void restore(Slot& slot, Monotonic away) const { slot.lease.renewed_here_ = time_.monotonic() - away; }
  /// Call it when a checked instance has passed its check, or has reported.
  void note_pass(Slot& slot) const { slot.lease.renewed_ms_ = time_.wall_ms(); }
  /// Makes the lease late before its time, because nobody renews it now. Precondition: this node is the home.
  void make_late(Slot& slot);
  /// Makes a lease late because the instance is known to have failed. That matters after a start, which gives each
  /// lease a new term. Does nothing if another node is the home, and it or the instance has said otherwise.
  void recall_failure(Slot& slot);
  /// Call it when the home node says that an instance has renewed, which this node may hide for its closed port.
  void trust_home(Slot& slot);
  /// Writes that this node is the home. This also ends the finding that the instance is unreachable. If another node
  /// was the home, call renew() afterwards.
  void become_home(Slot& slot) { set_home(slot, settings_.origin); }
  /// Returns the time at which the next renewal is late. Precondition: the instance is live.
  Monotonic late_at(const Slot& slot) const;
  /// Returns the time at which the lease ends unless it is renewed. Precondition: the instance is live.
  Monotonic end_of(const Slot& slot) const;
  /// Call it when the timer of a live instance has fired. Returns whether the lease has expired.
  bool has_expired(Slot& slot);

  /// Call it when the payload or metadata of a live instance may have changed: the address and the zone decide with
  /// which other leases it may fail. `before` is null if the instance was not live.
  void update_scopes(Slot& slot, const Record* before);
  /// Begins a term under the home node of the record. Call it when another node has changed the home node.
  void follow_home(Slot& slot);
  /// Call it when an instance has got a check. While it has one, nothing here concerns it.
  void release(Slot& slot);
  /// Call it before a live instance ends. An expired lease counts as failing for one more lease duration. Returns this
  /// duration, or zero if the lease does not count.
  Monotonic end(Slot& slot, Cause cause);
  /// Stops counting an expired lease as failing. Returns false if it did not count.
  bool forget(Slot& slot);

  bool is_home(const Slot& slot) const { return slot.entry->record.home.node == settings_.origin; }
  /// Whether the client has renewed at this node, so that an eviction by another node was wrong.
  bool renewed_in_time(const Slot& slot) const;
  /// Whether this node knows that a heartbeat is missing. A lease is also late after a departure, and
  /// only its home node can tell which it is. Precondition: the lease is overdue.
  bool misses_heartbeat(const Slot& slot) const {
    return is_home(slot) ? time_.running() >= late_at(slot) : !states_.reported(slot);
  }
  /// Whether the client has renewed here within one and a half intervals, and within `span`. Pauses count as time.
  bool has_renewed_lately(const Slot& slot, Monotonic span = Monotonic::max()) const;
  /// Whether the home node is a peer whose beacons arrive, and at which the lease has not run out.
  bool is_renewed_at_peer(const Slot& slot) const;
  /// A restored lease counts as renewed when the node stopped, which is only a guess. This tells a real renewal.
  bool has_renewed_since_start(const Slot& slot) const { return absence_.is_since_start(slot.lease.renewed_here()); }

  /// Ends preservations whose time is up. In the result, `recovered` is empty, because these leases were extended.
  /// `evict` has all leases that ended. An isolation lasts while the node `is_merging` the writes that it has missed.
  SelfPreservation::Progress pass_time(bool is_merging);
  /// Call it when a node that was silent renews its leases again.
  void home_is_back() { next_review_ = Monotonic{0}; }
  /// Sends what has changed to the other nodes.
  void send();
  /// Call it when another node forwards renewals.
  void receive(const model::Origin& peer, const Renewals& message);
  /// Tells the new home node about the last renewal, which arrived here. Call it after another node became the home.
  void notify_home(const Slot& slot);

  const Absence& absence() const { return absence_; }
  LeaseStates& states() { return states_; }
  SelfPreservation& self_preservation() { return self_preservation_; }

 private:
  void begin_term(Slot& slot);
  void schedule(Slot& slot);
  static bool has_used_other_nodes(const Slot& slot);
  bool may_renew_elsewhere(const Slot& slot) const;
  bool may_have_backed_off(const Slot& slot) const;
  bool is_older_than_crash(const Slot& slot, Monotonic renewal_age) const;
  bool is_home_silent(const Slot& slot) const;
  bool awaits_report_of_home(const Slot& slot) const;
  bool has_expired_at_other_home(Slot& slot);
  bool has_outlasted_preservations(const Slot& slot) const;
  void review_overdue(std::vector<SelfPreservation::Eviction>& expired);
  bool forward(Slot& slot);
  void set_home(Slot& slot, const model::Origin& home);
  std::string home_name(const Slot& slot) const;

  const Settings& settings_;
  const RunningTime& time_;
  TimerWheel& wheel_;
  const Membership& membership_;
  Outbox& outbox_;
  Records& records_;
  SelfPreservation self_preservation_;
  LeaseStates states_;
  Absence absence_{time_, membership_};
  Monotonic next_review_{0};
  /// Renewals to forward, by home node, with the running time of each.
  std::map<model::Origin, std::vector<std::pair<Key, Monotonic>>> to_forward_;
};

}  // namespace muster::core
