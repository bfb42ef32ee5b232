#pragma once

#include <map>
#include <span>
#include <utility>
#include <vector>

#include "server/core/health/prober.hpp"
#include "server/core/health/reached_ports.hpp"

namespace muster::core {

/// Whether the port should be open: the instance reports UP, or an override shows it so.
bool should_listen(const Record& record);

/// Learns which ports this node can reach, and keeps that in Slot::port. A failed probe means something only at such a
/// port, so a firewall or an address behind NAT causes no false alarm.
///
/// The home node makes the *first probe* when an instance reports UP, to its first port and then to its second. If that
/// fails, it tries again at the next two heartbeats, and notes the obstacle in the record for operators. If it
/// succeeds, the node tells its peers, and each makes one first probe too. A checked instance gets them after a pass.
///
/// All instances must be live.
class Ports : NodePart {
 public:
  Ports(const NodePart& node, Prober& prober) : NodePart(node), prober_(prober) {}

  /// Call it at the home node for each renewal. `caller` is null if no request of the instance has caused the call.
  void learn(Slot& slot, const Caller* caller) {
    if (!slot.port.was_reached_since_registration_ || slot.port.is_note_due_) begin_to_learn(slot, caller);
  }
  /// Makes one first probe of a checked instance.
  void learn_checked(Slot& slot, bool is_at_own_address);
  /// Notes whether the instance calls from the host that it registered. If it has done so, and its port was reached, a
  /// later call through a proxy changes nothing.
  void note_caller(Slot& slot, const Caller& caller) const;
  /// Call it when the instance registers again, here or at a peer.
  void registered(Slot& slot) const;
  /// Call it when it has crashed. If it renews nevertheless, its port gets one more first probe. If that fails, the
  /// instance is not taken for crashed again.
  void crashed(Slot& slot) const;
  /// Call it when the instance ends, or gets another port.
  void forget(Slot& slot);
  void note(const ProbeOutcome& outcome);

  /// Whether the port was reached, or may be soon.
  bool is_promising(const Slot& slot) const;
  /// Returns why a crash of the instance would not be detected, if this node knows of a reason.
  NotProbed not_probed(const Slot& slot) const;

  /// Adds which port is meant to the report, and keeps it for the next send().
  void tell_peers(const Slot& slot, peer::PortReport report);
  /// Tells the peers that this node knows no such port.
  void tell_unknown(const Key& key) { reports_.emplace_back(key, peer::PortReport{peer::PortState::untried}); }
  void send();
  /// Takes a peer's permission to probe a port. Returns false if the peer means another address or port.
  bool accept(Slot& slot, const peer::PortReport& report);
  /// Call it when a link is up. `known` is what this node knows now.
  void up(const model::Origin& peer, const VersionVector& known) { new_peers_[peer] = known; }
  /// Tells the peers which ports were reached, once they have the records.
  void pass_time();

  KnownPorts to_store(std::span<const Slot* const> found_dead) const { return reached_.to_store(found_dead); }
  /// Call it at the start. Returns whether the instance had been found dead.
  bool restore(Slot& slot, const KnownPort& port);

 private:
  static peer::PortReport described(const Slot& slot, peer::PortReport report);
  bool is_home(const Slot& slot) const { return slot.entry->record.home.node == settings_.origin; }
  void begin_to_learn(Slot& slot, const Caller* caller);
  void note_first_failure(Slot& slot);
  void set_obstacle(Slot& slot, ProbeObstacle obstacle);

  Prober& prober_;
  ReachedPorts reached_;
  std::vector<std::pair<Key, peer::PortReport>> reports_;
  std::vector<std::uint64_t> reached_in_this_tick_, reached_in_last_tick_;  ///< Slot::key_hash
  std::map<model::Origin, VersionVector> new_peers_;  ///< with the writes that each must know first
  unsigned notes_ = 0;                                ///< obstacles that were noted in records since `notes_since_`
  Monotonic notes_since_{0};
};

}  // namespace muster::core
