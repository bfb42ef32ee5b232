#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include <boost/container/small_vector.hpp>

#include "server/core/health/port_note_batch.hpp"
#include "server/core/health/roll_calls.hpp"
#include "server/core/health/silence_signals.hpp"

namespace muster::core {

/// Finds the instances of a host that has lost its power or its network, long before their leases or checks do. Such a
/// host closes no connection and refuses none, so CrashDetector cannot see it.
///
/// 1. A *signal* makes this node suspect an instance, and probe its port twice a second: see SilenceSignals. That
///    changes no state.
/// 2. After the first failure, a roll call must show that this node reaches at least half of the service. And at most
///    half of the registry may be silent.
/// 3. Then each peer must confirm that it cannot connect either. An overloaded peer makes no probes, so nothing is
///    hidden until it has caught up. A peer that is silent itself is not asked. But a node that has lost most of its
///    peers hides nothing. That does not apply in a cluster of two, or if all peers have closed their links.
/// 4. The instance is hidden if a probe still times out after `crash_detection.silence` of silence. The peers follow
///    after one failed probe of their own.
///
/// With the defaults, a host that keeps a connection gives its signal 1.4 to 3.4 s after its death. The silence counts
/// from 1.4 s before that. The probe that decides begins 3.5 s later, and times out after 0.5 s. So the instance is
/// hidden 4 to 6 s after the death, and at the peers half a second later.
///
/// An *answer* at any node clears the suspicion: an open port, a heartbeat, a passing check, or a keep-alive reply on
/// the silent connection. The instance is also shown again when a roll call fails, or most of the registry is silent.
/// Leases go on as if nothing had happened, so the rules of Liveness and the eviction keep their times.
///
/// Nothing is hidden while a member runs a release that does not take part. Times are running time.
class SilentHosts {
 public:
  /// The references must outlive this object. `settings` may change.
  SilentHosts(const Settings& settings, const RunningTime& time, const Membership& membership, Outbox& outbox,
              const Catalog& catalog, const Leases& leases, Probes& probes, PortWatch& ports, Checks& checks)
      : settings_(settings),
        time_(time),
        membership_(membership),
        catalog_(catalog),
        ports_(ports),
        checks_(checks),
        signals_(time, membership, catalog, leases, ports, checks),
        roll_calls_(settings, time, catalog, ports, probes),
        notes_(membership, outbox, ports) {}

  /// Whether the silence of a connection from this address would be a signal.
  bool watches(std::string_view address) const { return is_enabled() && catalog_.addresses().has(address); }
  void receive(const HostSilence& event);
  void receive(const model::Origin& peer, const peer::PortNotes& message);
  void receive(const Probed& probed) { roll_calls_.receive(probed); }

  /// These return instances whose status may have to change. Call the second whenever PortWatch has answers.
  std::vector<Slot*> pass_time();
  std::vector<Slot*> take_answers();
  /// Call it after PortWatch::pass_time(), to use the allowance for probes that it has left.
  void begin_roll_calls() { roll_calls_.begin_probes(); }

 private:
  struct Suspect {
    Monotonic silent_since{0};
    Monotonic patience{0};          ///< for how long it must be silent
    Monotonic until{0};             ///< then it is dropped, unless it is hidden or its lease is overdue
    Monotonic roll_passed = never;  ///< since then the roll calls have passed
    Monotonic last_note = never;    ///< when the peers were last asked, or told that it is hidden
    std::uint64_t home_clock = 0;   ///< a later write of the record's home node is a sign of life
    bool decides = false;           ///< it has had a signal, or hides it; otherwise it only probes for a peer
    bool has_failed = false;        ///< a probe has
    bool is_hidden_at_peer = false;
    bool owes_reply = false;
    bool peers_await_answer = false;  ///< they suspect it too, so they are told when it answers
    boost::container::small_vector<std::uint64_t, 2> confirmed_by = {};  ///< nodes, since `roll_passed`
  };
  struct Reviewed {
    Slot* slot = nullptr;
    Suspect* suspect = nullptr;
    std::uint64_t revision = 0;  ///< of its service; no other has the same
  };

  bool is_enabled() const;
  Monotonic patience_for(const Slot& slot) const;
  Suspect* suspect(Slot& slot, Monotonic silent_since);
  void receive(const SilenceSignals::Signal& signal);
  void receive(const model::Origin& peer, Slot& slot, const peer::PortNote& note);
  bool has_peer_just_returned() const;

  void review(std::vector<Slot*>& changed);
  bool goes_on(const Slot& slot, const Suspect& suspect) const;
  bool is_silent(const Slot& slot) const;
  void review_service(std::span<const Reviewed> suspects, bool is_registry_well);
  void review_suspect(Slot& slot, Suspect& suspect, RollCalls::Status roll);
  void start_over(Slot& slot, Suspect& suspect);
  void report_timeouts(const Slot& slot, Suspect& suspect);
  void report_hiding(const Slot& slot, Suspect& suspect);
  bool can_probe(const Slot& slot) const;
  void ask_peers(const Slot& slot, Suspect& suspect);
  void reply_to_peers(const Slot& slot, Suspect& suspect);
  void decide(Slot& slot, Suspect& suspect);
  bool is_confirmed(const Suspect& suspect) const;
  void hide(Slot& slot, Suspect& suspect);

  const Settings& settings_;
  const RunningTime& time_;
  const Membership& membership_;
  const Catalog& catalog_;
  PortWatch& ports_;
  Checks& checks_;
  SilenceSignals signals_;
  RollCalls roll_calls_;
  PortNoteBatch notes_;
  std::map<std::uint64_t, Suspect> suspects_;  ///< by Slot::key_hash
  const Monotonic began_ = time_.running();
  Monotonic next_review_{0};
  std::size_t silent_ = 0;  ///< suspects whose probes fail, at the last review
  bool do_roll_calls_come_first_ = false;
};

}  // namespace muster::core
