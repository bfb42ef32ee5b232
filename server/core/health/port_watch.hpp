#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>

#include "server/core/base/copy_on_write.hpp"
#include "server/core/base/outbox.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/health/probes.hpp"
#include "server/core/leases/leases.hpp"
#include "server/core/records/records.hpp"
#include "server/core/values/known_port.hpp"

namespace muster::core {

/// Finds out whether the ports of instances with overdue leases are open, as seen from this node: Slot::port.
///
/// * A closed port means something only if it has been open to this node. So when the home node has connected to a new
///   instance, it tells all peers, and each connects once.
/// * While a lease is late or preserved, each node probes the port once per renewal interval. A result changes after
///   one success, or after two failures in a row. A renewal ends it.
/// * A port is open if it is open to any linked peer, since the fault then lies at this node.
/// * A node that starts later cannot have connected to a port that is closed now. It takes the word of a peer that has,
///   or that of its own earlier boot.
class PortWatch {
 public:
  /// The references must outlive this object. `settings` may change.
  PortWatch(const Settings& settings, const RunningTime& time, const Membership& membership, Outbox& outbox,
            Records& records, Leases& leases, Probes& probes)
      : settings_(settings),
        time_(time),
        membership_(membership),
        outbox_(outbox),
        records_(records),
        leases_(leases),
        probes_(probes) {}

  /// Call it when another part of this node has connected to the port of a live instance.
  void connected(Slot& slot, peer::OpenPort port);
  /// Asks the peers to connect to a port to which this node has connected.
  void tell_peers(const Slot& slot);
  /// Lets this node connect to the port of a live instance, unless it has done so.
  void permit(Slot& slot, peer::OpenPort port);
  /// Call it with the result of each probe of a live instance that another part of this node has made.
  void note(Slot& slot, ProbeResult result);
  /// Call it after a live record was written. `before` is null if the instance was not live.
  void written(Slot& slot, const Record* before);
  /// Probes the port of an instance with an overdue lease soon, if that is due.
  void watch(Slot& slot);
  /// Does so even if it is not due.
  void hurry(Slot& slot);
  /// Call it when an instance was found dead while others served.
  void found_dead(Slot& slot);
  /// Call it with whether the instance calls from the host that it registered. If it has done so, and its port was
  /// reached, a later call through a proxy changes nothing.
  static void note_caller(Slot& slot, bool is_at_own_address);
  /// For a checked instance that times out, the checks take the place of probes.
  static void note_checks(Slot& slot, bool are_silent, bool was_found_dead);
  /// Call it when an instance gets or loses its checks.
  static void clear(Slot& slot) { slot.port = {}; }
  /// Whether the lease is late, and a probe of its port will soon have the first result.
  static bool awaits_first_result(const Slot& slot);
  /// Call it when an instance has ended.
  void forget(const Slot& slot) { fingerprints_[shard_of(slot)].write().erase(slot.key_hash); }

  KnownPorts known() const;
  /// Call it at the start, after the records were restored.
  void restore(const KnownPort& port);

  /// Call it when a link is up. `known` is what this node knows now.
  void up(const model::Origin& peer, const VersionVector& known) { new_peers_[peer] = known; }
  void receive(const model::Origin& peer, const peer::OpenPorts& message);
  void receive(const Probed& probed);
  void pass_time();

 private:
  using Contact = PortRecord::Contact;
  static constexpr std::size_t shards = 128;  ///< so that a write during a snapshot copies only a small table

  static peer::OpenPort open_port_of(const Slot& slot);
  static std::size_t shard_of(const Slot& slot) { return slot.key_hash % shards; }
  std::optional<ProbeTarget> allowed_target(const Slot& slot) const;
  void note_open_to_peer(Slot& slot);
  void remember(const Slot& slot);
  void adopt_death(Slot& slot);
  void enqueue(Slot& slot, std::deque<std::uint64_t>& queue);
  void begin_probes(std::deque<std::uint64_t>& queue, Probes::Urgency urgency);
  void tell_linked_peers();
  void tell_new_peers();

  const Settings& settings_;
  const RunningTime& time_;
  const Membership& membership_;
  Outbox& outbox_;
  Records& records_;
  Leases& leases_;
  Probes& probes_;
  std::array<CopyOnWrite<KnownPorts::Fingerprints>, shards> fingerprints_;
  std::deque<std::uint64_t> first_contacts_, overdue_;            ///< Slot::key_hash of the instances whose probe waits
  std::map<std::uint64_t, std::pair<Key, ProbeTarget>> running_;  ///< by the id of the probe
  std::map<Key, bool> to_tell_;                                   ///< with peer::OpenPort::open_now
  /// Peers that have not been told the open ports yet. Each must first know these writes.
  std::map<model::Origin, VersionVector> new_peers_;
};

}  // namespace muster::core
