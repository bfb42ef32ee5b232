#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <boost/container/flat_set.hpp>
#include <boost/unordered/unordered_flat_map.hpp>

#include "server/core/base/outbox.hpp"
#include "server/core/base/running_time.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/cluster/node_names.hpp"
#include "server/core/health/kept_connections.hpp"
#include "server/core/health/port_watch.hpp"
#include "server/core/health/probes.hpp"
#include "server/core/leases/leases.hpp"
#include "server/core/records/overrides.hpp"
#include "server/core/records/records.hpp"

namespace muster::core {

/// Finds instances whose process has ended, long before their leases do. The operating system of a killed process
/// closes its connections, and refuses new ones.
///
/// * **Signals**: the connection over which an instance registered or renewed is closed, or a renewal is late. Neither
///   proves anything. They only make the home node connect to the port of the instance. A client that closes every
///   connection gives only the second signal.
/// * **Decision**: an instance is unreachable if its port refuses connections from this node and from a second one. It
///   also is if the port refuses and then falls silent, as when the address of a killed container is removed. Silence
///   alone is for SilentHosts. Both nodes must have connected to the port before, since the registration. So a firewall
///   or an address behind NAT causes no false alarm.
/// * **Many at once** look like a network fault. If self-preservation would keep the instance, its renewal must also be
///   late.
/// * **Recovery**: only a renewal or a registration makes the instance reachable again. An open port proves nothing,
///   since another program may have taken it. If the instance renews although its port is closed, it is not accused
///   again until it registers again.
/// * **Two ports**: probes go to the first registered port that has accepted connections from both nodes.
/// * **Departure**: a client with Caller::keeps_connection has ended its connection. That says more than other signals,
///   so refusals count even if the port has never accepted. If no probe finds the port open or refusing, the instance
///   is unreachable after 15 s. But not if a balancer may have restarted, if self-preservation would keep it, or if no
///   other instance serves.
///
/// Only the home node of an instance checks it. So a node becomes the home as soon as the instance keeps a connection
/// to it. The second node is the same for all instances: the witness. Times are running time.
class CrashDetector {
 public:
  /// The references must outlive this object. `settings` may change.
  CrashDetector(const Settings& settings, const RunningTime& time, const Membership& membership, const NodeNames& names,
                Outbox& outbox, Records& records, Leases& leases, Overrides& overrides, Probes& probes,
                PortWatch& ports);

  /// Call it before `leases` renews the lease, when the client has renewed at this node. `registered` is true if it has
  /// registered again. This runs at every heartbeat.
  void renewed(Slot& slot, const Caller* caller, bool registered);
  /// Call it after a live record was written, here or by a peer. `before` is null if the instance was not live.
  void written(Slot& slot, const Record* before) {
    ports_.written(slot, before);
    // A client that has just discovered the other nodes may report UP to one of them.
    if (before && !should_listen(*before) && slot.crash_watch.followed_ && leases_.is_home(slot) &&
        slot.crash_watch.open_in_ != round_ && slot.entry->record.registration->version.origin != settings_.origin)
      learn_port(slot, nullptr);
  }
  /// Call it when another node has accepted a new process or address, or when the instance has got a check.
  static void release(Slot& slot) {
    slot.crash_watch = {};
    PortWatch::note_caller(slot, /*is_at_own_address=*/false);
  }
  /// Call it when an instance has ended.
  void ended(Slot& slot) { ports_.forget(slot); }
  /// Call it after a renewal has made this node the home node, for example because the previous one has stopped.
  void became_home(Slot& slot, const Caller* caller);
  /// Call it when a caller has set the status. An instance that says UP may crash before its next renewal.
  void status_set(Slot& slot, const Caller* caller);
  /// Call it when an instance is unreachable. If it renews nevertheless, its port is tried once more. If that fails, it
  /// is not accused again.
  static void port_refuses(Slot& slot);
  /// Call it when an instance no longer renews through a gateway. Its own address may allow probes now.
  static void calls_directly(Slot& slot) {
    if (!slot.port.is_at_own_address()) slot.crash_watch.failures_ = 0;
  }
  /// Probes the instance. Call it when its lease has become late at its home node.
  void suspect(Slot& slot);

  /// Call it for each command of a caller that keeps its connection.
  void heard_over_kept_connection(const Caller& caller);
  /// Whether an instance renews over this connection, or its client keeps it. If not, nothing needs to know when it is
  /// closed.
  bool follows(std::uint64_t connection) const { return followed_.contains(connection) || kept_.has(connection); }
  /// Call it when a connection was closed, by its client or by this node.
  void connection_closed(std::uint64_t connection, bool by_client);

  void receive(const Probed& probed);
  void receive(const model::Origin& peer, const peer::ProbeRequest& request);
  void receive(const model::Origin& peer, const peer::ProbeResponse& response);
  void pass_time();

  /// Returns why a crash of this live instance would not be detected, if this node knows of a reason.
  NotProbed not_probed(const Slot& slot) const;

  CrashCounters counters() const { return {probes_.total(), found_unreachable_}; }

 private:
  using KeyHashes = boost::container::flat_set<std::uint64_t>;
  /// Returns the live instances with these hashes. If two have the same hash, it returns both.
  std::vector<Slot*> live_slots(std::span<const std::uint64_t> hashes) const;

  enum class Step : std::uint8_t {
    opening,    ///< first connections after a registration, to learn whether the port accepts any
    suspected,  ///< one connection, since most suspicions are wrong
    deciding,   ///< several connections, from both nodes
    queued,     ///< until the allowance for probes permits the first one
    waiting,    ///< until `due`
  };
  /// What this node does about one instance. The slot of the instance has the id of its check.
  struct Check {
    Key key;
    ProbeTarget target;
    bool second_port = false;  ///< the target is the second of the instance's two ports
    Monotonic since{0};
    Step step = Step::opening;
    std::optional<ProbeResult> here, there;  ///< the results of this node and of the witness
    Monotonic due{0};                        ///< the end of waiting for the results, or for the next step
    Monotonic pause{0};                      ///< between the probes of an instance whose port may yet close
    bool was_refused = false;                ///< at this node, and no node has connected since
    bool has_repeated = false;               ///< a probe was repeated because its result was unclear
    bool tried_other_port = false;           ///< while opening
    bool has_missed_signal = false;          ///< while opening: its connection has closed, or it is late
    bool connected_here = false;  ///< while opening: one of the ports has accepted a connection from this node
    std::optional<KeptConnections::End> departure;  ///< if that has caused the check
  };
  struct Departure {
    Key key;
    Version home;
    KeptConnections::End end;
  };
  using Checks = std::map<std::uint64_t, Check>;
  /// After this many failed first connections, the port counts as not reachable until the next registration.
  static constexpr std::uint8_t failures_max = 3;
  static constexpr std::size_t checks_max = 4'096;

  // crash_detector_ports.cpp
  static bool should_listen(const Record& record);
  bool may_open() const;
  void learn_port(Slot& slot, const Caller* caller);
  void queue_opening(Slot& slot);
  void open_queued();
  void learn_ports_again();
  void postpone_opening(Checks::iterator place, Slot& slot);
  void evaluate_opening(Checks::iterator place, Slot& slot);
  void set_obstacle(Slot& slot, ProbeObstacle obstacle);
  void note_for_peers(Slot& slot);

  // crash_detector_departures.cpp
  void departed(Slot& slot, const KeptConnections::End& end);
  bool hears_of_returns() const;
  bool can_accuse(const Check& check, const Slot& slot) const;
  void judge_departures();

  // crash_detector.cpp
  void follow(Slot& slot, const Caller& caller);
  Slot* slot_of(const Checks::value_type& item) const;
  bool has_moved_here(const Slot& slot, const Caller& caller) const;
  void end_waiting(const Slot& slot);
  bool can_accuse(const Slot& slot) const;
  bool may_connect(const Slot& slot, const ProbeTarget& target) const;
  Checks::iterator begin_check(Slot& slot);
  Checks::iterator check_of(Slot& slot, ProbeTarget target);
  void probe(Checks::iterator place, Step step, unsigned attempts, bool ask_witness);
  void drop(Checks::iterator place);
  void note_result(const Check& check, Slot& slot, ProbeResult result);
  void evaluate(Checks::iterator place);
  void evaluate_decision(Checks::iterator place, Slot& slot);
  bool do_many_fail_with(const Slot& slot, bool has_vanished) const;
  void decide(Checks::iterator place, Slot& slot);
  void probe_again_later(Checks::iterator place, Slot& slot);
  void report_unreachable(Slot& slot, std::string reason);
  void make_room();
  void resume(Checks::iterator place);
  void choose_witness();
  bool can_decide() const { return settings_.peers == 0 || witness_.has_value(); }

  const Settings& settings_;
  const RunningTime& time_;
  const Membership& membership_;
  const NodeNames& names_;
  Outbox& outbox_;
  Records& records_;
  Leases& leases_;
  Overrides& overrides_;
  Probes& probes_;
  PortWatch& ports_;
  /// The instances that renew over each connection, by Slot::key_hash, which needs no allocation.
  boost::unordered_flat_map<std::uint64_t, KeyHashes> followed_;
  std::vector<std::uint64_t> to_learn_;  ///< connections whose instances the new witness does not know yet
  std::deque<std::uint64_t> queued_;     ///< Slot::key_hash of the instances whose first probe waits
  Checks checks_;
  KeptConnections kept_;
  std::deque<Departure> departures_;  ///< oldest first
  struct ProbeForPeer {
    model::Origin peer;
    peer::ProbeRequest request;
    ProbeTarget target;
  };
  std::map<std::uint64_t, ProbeForPeer> for_peers_;  ///< by the id of the probe
  std::optional<model::Origin> witness_;
  std::uint32_t round_ = 1;     ///< grows when the witness changes, since the new one must connect first
  Monotonic open_from_{0};      ///< no first connection begins earlier
  Monotonic opening_pause_{0};  ///< grows while the witness has no results for them
  unsigned notes_ = 0;          ///< obstacles that were noted in records since `notes_since_`
  Monotonic notes_since_{0};
  std::uint64_t found_unreachable_ = 0;
};

}  // namespace muster::core
