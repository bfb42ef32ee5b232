#pragma once

#include <cstdint>
#include <optional>

#include <boost/container/flat_map.hpp>

#include "server/core/catalog/lease.hpp"
#include "server/core/health/prober.hpp"
#include "server/core/health/verdict.hpp"

namespace muster::core {

/// The probes of one instance since it last responded, at this node and at its peers. They plan the next probe, and
/// show one of two things.
///
/// **A crash.** The operating system of a killed process closes its connections, and refuses new ones. So the port must
/// refuse three probes, which a process that restarts quickly outlasts, and it must refuse a peer. One refusal is
/// enough if the port then falls silent, as when the address of a killed container is removed.
///
/// **A dead host.** That closes nothing and refuses nothing. So after a signal of silence, three probes must time out,
/// and the last of them must begin when the `patience` is over. It must also begin a second after a sample has shown
/// that the rest of the service responds: if this node has been blind, the hosts do not all return in the same moment.
///
/// With the defaults, a host that keeps a connection gives its signal 1.4 to 3.4 s after its death. The silence counts
/// from 1.4 s before that. The probe that decides begins 3.5 s later, and times out after 0.5 s. So the instance is
/// hidden 4 to 6 s after the death.
///
/// Times are running time.
class Suspect {
 public:
  /// The time between the probes of a port that has just begun to fail. A probe waits about as long for a response.
  static constexpr Monotonic retry_period{500'000};

  /// Failures of probes that began earlier say nothing, since the port was open then, here or at a peer.
  explicit Suspect(Monotonic counts_from) : counts_from_(counts_from) {}

  /// Has the port probed once more.
  void hurry(Urgency urgency, Monotonic now);
  /// A connection has closed. The port may close a little later, as when a wrapper is killed and its child follows. So
  /// an open port is probed four more times in six seconds.
  void signal_close(Monotonic at) { closed_at_ = at; }
  /// The host may have been dead since this time. Only the first signal counts.
  void signal_silence(Monotonic since, Monotonic patience);
  /// A probe has ended. The result is empty if this node could not try.
  void note_probe(std::optional<ProbeResult> result, Monotonic began);
  /// A peer has failed too, or cannot try. Returns whether that is news.
  bool note_peer(std::uint64_t node, const peer::PortReport& report);
  /// The latest result of the sample that began at `began`.
  void note_sample(Majority majority, Monotonic began, Monotonic now);

  /// Whether a probe is due. `lease_period` is empty unless the lease is overdue.
  std::optional<Urgency> due_probe(Monotonic now, std::optional<Monotonic> lease_period) const;
  /// Without `needs_peer`, this node decides alone. Once a heartbeat is missing, a peer that times out confirms too.
  bool shows_crash(bool needs_peer, bool misses_heartbeat) const;
  /// Leaves out whether all peers agree.
  bool shows_dead_host() const;

  unsigned failures() const { return failures_; }
  Monotonic first_failure() const { return first_failure_; }
  Monotonic last_failure() const { return last_failure_; }
  bool was_refused() const { return refusals_ > 0; }
  bool is_refusing() const { return is_refusing_; }
  bool was_untried() const { return was_untried_; }
  Monotonic closed_at() const { return closed_at_; }
  /// Whether the port of a closed connection may still follow it.
  bool may_be_closing(Monotonic now) const;
  bool has_silence_signal() const { return silent_since_ != never; }
  Monotonic silent_since() const { return silent_since_; }
  bool is_confirmed_by(std::uint64_t node) const { return peers_.contains(node); }
  /// One that was refused, or else any that has failed.
  std::optional<std::uint64_t> confirming_peer() const;
  bool is_hidden_at_peer() const;

 private:
  struct PeerResult {
    bool was_refused = false, hides = false;
  };

  Monotonic decisive_time() const;

  Monotonic counts_from_;
  Monotonic closed_at_ = never;
  Monotonic silent_since_ = never;
  Monotonic patience_{0};
  std::optional<Urgency> hurried_;
  Monotonic hurried_at_ = never;
  // These are the times at which the probes began.
  Monotonic last_probe_ = never, first_failure_ = never, last_failure_ = never;
  unsigned failures_ = 0, refusals_ = 0;
  bool is_refusing_ = false;  ///< by the last failure, which shows that the host runs
  bool was_untried_ = false;
  Monotonic majority_since_ = never;   ///< since then, samples from after the first failure have responded
  Monotonic majority_lacked_ = never;  ///< when a sample last failed
  boost::container::flat_map<std::uint64_t, PeerResult> peers_;  ///< by node
};

}  // namespace muster::core
