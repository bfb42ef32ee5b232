#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/core/health/ports.hpp"
#include "server/core/health/suspect.hpp"
#include "server/core/leases/leases.hpp"

namespace muster::core {

/// What the census must know of the probes of an instance.
struct ProbeStatus {
  bool is_failing = false;
  bool is_unchecked = false;
  bool is_refused = false;       ///< and this node would record the crash
  bool is_only_refused = false;  ///< nothing else speaks for that crash, since no node saw the connection close
  /// Set if a verdict on silence needs a sample of the service. That should have begun at this time or later.
  std::optional<Monotonic> needs_sample_since = {};
  Monotonic first_failure = never;
};

/// How the connection of an instance has ended.
enum class Close : std::uint8_t {
  by_client,
  departure,  ///< of a client that keeps it; refusals then count even if the port has never accepted
  unseen,     ///< with this node's earlier boot
};

/// The instances whose port this node probes because they may be dead. As in SWIM, an instance is alive, a *suspect* or
/// dead. This class hides nothing: it gives Liveness a Finding for the verdict.
///
/// **A signal makes a suspect.** It proves nothing, and changes no status. The signals are a connection that closes, a
/// host that falls silent, an overdue lease, and the report of a peer. FailureDetector has their sources.
///
/// **All nodes probe a suspect.** A node reports its first failure to its peers, which then probe too, and report in
/// turn. Reports are repeated every ten seconds, and more often after a peer has returned, so that it revives nothing.
/// A peer that has never reached the port relies on one that has. Each node then judges for itself:
///
/// * Only the home node finds a crash, and one peer must confirm it, unless there are none.
/// * Any node finds a dead host, but every peer that runs must confirm it. So one that is overloaded or only relayed
///   blocks the finding, while an unreachable one is not asked. A node that has lost most of its peers finds none,
///   unless it has only one, or they have closed their links. The peers follow after one failed probe of their own.
///   A lease or TTL above 90 s gets proportionally more patience.
/// * The port of an overdue lease is closed after two failures in a row, and open after one success at any node.
///
/// **A response at any node ends the suspicion at all:** an open port, a heartbeat, a registration, a passing check, or
/// a keep-alive reply on the connection that was silent.
class Suspects : NodePart {
 public:
  Suspects(const NodePart& node, Leases& leases, Prober& prober, Ports& ports)
      : NodePart(node), leases_(leases), prober_(prober), ports_(ports) {}

  bool finds_dead_hosts() const;

  // --- signals and responses. All instances must be live.

  void signal_close(Slot& slot, Close how);
  /// Call it 15 s after a departure if the client has not returned.
  void signal_no_return(Slot& slot);
  void signal_silence(Slot& slot, Monotonic since);
  /// Call it at each review of an overdue lease. With `at_once`, its port is probed before its turn.
  void signal_overdue(Slot& slot, bool at_once = false);
  /// The instance has shown that it runs, other than by a probe or a heartbeat.
  void note_response(Slot& slot, bool tells_peers = true);
  void note(const ProbeOutcome& outcome);
  void receive(const model::Origin& peer, const peer::PortReports& message);
  /// Call it when the instance ends, or gets another port.
  void forget(Slot& slot) { end(slot, std::nullopt); }

  // --- for Liveness

  /// Whether something has happened since the last review() that should not wait for the next tick.
  bool has_news() const { return has_news_; }
  /// Ends the suspicions that are over, and requests the probes that are due. Returns the suspects.
  std::vector<Slot*> review();
  /// Returns the Slot::key_hash of those whose probes had failed, and whose suspicion has ended since the last call.
  std::vector<std::uint64_t> take_cleared() { return std::exchange(cleared_, {}); }
  bool has(const Slot& slot) const { return suspects_.contains(slot.key_hash); }
  bool any_fails() const;
  ProbeStatus status(const Slot& slot) const;
  /// For how long no node has got a response from an unchecked instance. Zero for all others.
  Monotonic silence_of_unchecked(const Slot& slot) const;
  /// `began` is the start of the sample.
  Finding finding(const Slot& slot, const Surroundings& around, Monotonic began);
  /// Describes the crash of an instance with Finding::refused.
  std::string reason_of_crash(const Slot& slot, const NodeNames& names) const;
  /// Tells the peers what this node has decided.
  void note_verdict(Slot& slot, const Verdict& verdict);
  /// The instance was found dead by this node, an earlier boot or a peer. One failed probe confirms that.
  void note_death(Slot& slot);
  /// Those that are dead or on a silent host, for the next start.
  std::vector<const Slot*> hidden() const;

 private:
  struct Case {
    Suspect probes;
    Monotonic since{0};             ///< of the earliest signal, by the caller's clock; a later heartbeat ends the case
    Version home = {};              ///< and so does a later write of the home node
    Monotonic asked_until = never;  ///< a peer waits for reports
    Monotonic firewalled_at = never;  ///< refusals until then do not count
    peer::PortReport reported = {};   ///< the last one, without its time
    bool is_unchecked = false;
    bool is_vouched_for = false;  ///< failures count although this node has never reached the port
    Close close = Close::by_client;
    bool has_not_returned = false;
    bool is_hidden = false;  ///< for its silence
    bool is_hidden_for_lateness = false;

    bool has_signal() const { return probes.closed_at() != never || probes.has_silence_signal(); }
    bool is_known_to_peers() const { return asked_until != never || reported.asks; }
  };

  auto* find(this auto& self, const Slot& slot) {
    const auto place = self.suspects_.find(slot.key_hash);
    return place != self.suspects_.end() ? &place->second : nullptr;
  }
  Case& open(Slot& slot, Monotonic trusted_for = {});
  void end(Slot& slot, std::optional<peer::PortState> report);
  void start_silence(Slot& slot, Case& open, Monotonic since);
  void note_open(Slot& slot, bool is_own_probe);
  void receive_failure(const model::Origin& peer, Slot& slot, const peer::PortReport& report);
  bool has_responded(Slot& slot, const Case& open);
  bool goes_on(const Slot& slot, const Case& open) const;
  void advance(Slot& slot, Case& open, bool repeats_report = false);
  void report(const Slot& slot, Case& open, bool repeats);
  bool decides_crash(const Slot& slot, const Case& open) const;
  bool do_all_peers_confirm(const Case& open) const;
  Monotonic last_return_of_peer() const;

  Leases& leases_;
  Prober& prober_;
  Ports& ports_;
  std::map<std::uint64_t, Case> suspects_;  ///< by Slot::key_hash
  std::vector<std::uint64_t> cleared_;
  Monotonic last_repetition_ = never;
  bool has_peer_just_returned_ = false;
  bool has_news_ = false;
};

}  // namespace muster::core
