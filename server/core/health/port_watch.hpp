#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "server/core/base/outbox.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/health/looks.hpp"
#include "server/core/health/probes.hpp"
#include "server/core/health/reached_ports.hpp"
#include "server/core/leases/leases.hpp"
#include "server/core/records/records.hpp"

namespace muster::core {

/// Keeps what this node knows about the port of each instance, which is Slot::port, and probes the ports that are in
/// doubt. It hides nothing: Liveness and SilentHosts draw the conclusions.
///
/// * A closed port means something only if it has been open before. So when the home node has connected to a new
///   instance, it tells all peers, and each makes one *first contact*. For a checked instance, they make it after a
///   pass. A node that starts later cannot connect to a port that is closed now. It takes the word of a peer that has,
///   or that of its own earlier boot.
/// * A port is in doubt while its lease is overdue, or while SilentHosts suspects it. All probes of such a port belong
///   to one *look*, which counts the failures since the last answer.
/// * The port of an overdue lease is probed once per renewal interval. It is open after one success at any linked node,
///   since a failure here may be this node's fault. It is closed after two failures in a row.
class PortWatch {
 public:
  /// The time between the probes of a port that has just begun to fail. A probe waits about as long for a response.
  static constexpr Monotonic retry_period{500'000};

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

  // --- which ports were reached. All instances must be live.

  /// Call it with whether the instance calls from the host that it registered. If it has done so, and its port was
  /// reached, a later call through a proxy changes nothing.
  static void note_caller(Slot& slot, bool is_at_own_address);
  /// Call it when another part of this node has connected to the port.
  void connected(Slot& slot, peer::OpenPort port);
  /// Asks the peers to connect to a port to which this node has connected.
  void tell_peers(const Slot& slot);
  /// Lets this node connect to the port, unless it has done so.
  void permit(Slot& slot, peer::OpenPort port);
  /// Describes the port for a peer.
  peer::PortNote note_for_peer(const Slot& slot, peer::PortStep step) const;
  /// Accepts that a peer has reached the port. Returns false if the peer means another port.
  bool take_word(Slot& slot, const peer::PortNote& note);
  /// What to probe. It is empty if the instance has no port, or the settings do not allow the probe.
  std::optional<ProbeTarget> allowed_target(const Slot& slot) const;
  /// The same, but also empty unless the port was reached, here or by a peer.
  std::optional<ProbeTarget> target(const Slot& slot) const;

  /// Call it after the record was written. `before` is null if the instance was not live.
  void written(Slot& slot, const Record* before);
  /// Call it when the instance ends, and when it gets, changes or loses its checks.
  void forget(Slot& slot);
  /// What to store for the next start. An instance on a silent host is stored as found dead.
  KnownPorts known() const;
  /// Call it at the start, after the records were restored.
  void restore(const KnownPort& port);

  // --- looks

  /// Begins a look because the lease is overdue, unless one has begun for that.
  void watch(Slot& slot);
  /// Begins or ends a look for SilentHosts. An answer ends it too.
  void set_suspected(Slot& slot, bool is_suspected);
  /// Precondition: the port is suspected.
  static void set_on_silent_host(Slot& slot, bool is_silent) { slot.port.is_on_silent_host_ = is_silent; }
  /// Has the port probed at this time or earlier, if a look goes on.
  void probe_by(const Slot& slot, Monotonic due, Looks::Priority priority = Looks::Priority::lease);
  /// Whether probes of this priority wait for the allowance.
  bool has_backlog(Looks::Priority priority) const {
    return looks_.has_backlog(priority, time_.running() - retry_period);
  }
  /// Null if none goes on.
  const Look* look_at(const Slot& slot) const;
  /// Whether the lease is late, and its look will soon have the first result.
  bool awaits_first_result(const Slot& slot) const;

  /// Call it with the result of each probe that another part of this node has made.
  void note(Slot& slot, ProbeResult result) {
    note(slot, result, time_.running() - (result == ProbeResult::unknown ? retry_period : Monotonic{0}));
  }
  /// Call it when the instance shows in another way that its host runs: by a heartbeat, a check or a connection.
  /// Precondition: the port is suspected.
  void note_answer(Slot& slot);
  /// The same for a renewal, if that shows that the host runs. This node makes those of a client that keeps its
  /// connection itself, so they count only after the time in which a silent connection would have been closed.
  void note_heartbeat(Slot& slot, bool is_from_client);
  /// For a checked instance that times out, its checks decide the state of the port.
  static void note_checks(Slot& slot, bool are_silent, bool was_found_dead);
  /// Call it when the lease or the check has shown an instance dead while others served.
  void found_dead(Slot& slot);
  /// A peer or an earlier boot has done so. One failed probe of this node confirms it.
  void adopt_death(Slot& slot);

  /// These return the Slot::key_hash of instances, since the last call: suspected ones that have answered, and those
  /// with an overdue lease whose probe has had no response.
  std::vector<std::uint64_t> take_answered() { return std::exchange(answered_, {}); }
  std::vector<std::uint64_t> take_failing() { return std::exchange(failing_, {}); }
  bool has_answers() const { return !answered_.empty(); }

  /// Call it when a link is up. `known` is what this node knows now.
  void up(const model::Origin& peer, const VersionVector& known) { new_peers_[peer] = known; }
  void receive(const model::Origin& peer, const peer::OpenPorts& message);
  void receive(const Probed& probed);
  void pass_time();

 private:
  using Contact = PortRecord::Contact;
  struct Running {
    std::uint64_t key_hash = 0;
    ProbeTarget target;
    Monotonic began{0};
    bool is_first_contact = false;
  };

  static peer::OpenPort open_port_of(const Slot& slot);
  void begin_look(const Slot& slot);
  void note(Slot& slot, ProbeResult result, Monotonic began);
  void note_open(Slot& slot, Monotonic trusted_for);
  void note_failure(Slot& slot, ProbeResult result, Monotonic began);
  void queue_first_contact(Slot& slot);
  void begin_first_contacts();
  void begin_probes(Looks::Priority priority, Probes::Urgency urgency);
  void begin_probe(const Slot& slot, ProbeTarget target, bool is_first_contact);
  void tell_linked_peers();
  void tell_new_peers();

  const Settings& settings_;
  const RunningTime& time_;
  const Membership& membership_;
  Outbox& outbox_;
  Records& records_;
  Leases& leases_;
  Probes& probes_;
  ReachedPorts reached_;
  Looks looks_;
  std::deque<std::uint64_t> first_contacts_;  ///< Slot::key_hash of the instances whose probe waits
  std::map<std::uint64_t, Running> running_;  ///< by the id of the probe
  std::vector<std::uint64_t> answered_, failing_;
  std::map<Key, bool> to_tell_;  ///< with peer::OpenPort::open_now
  /// Peers that have not been told the open ports yet. Each must first know these writes.
  std::map<model::Origin, VersionVector> new_peers_;
};

}  // namespace muster::core
