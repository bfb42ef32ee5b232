#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "server/core/health/census.hpp"
#include "server/core/health/check_rounds.hpp"
#include "server/core/health/check_tallies.hpp"
#include "server/core/health/report_paths.hpp"
#include "server/core/health/verdict.hpp"
#include "server/core/records/overrides.hpp"
#include "server/core/values/checked_record.hpp"
#include "server/core/values/command.hpp"
#include "server/core/values/evidence.hpp"

namespace muster::core {

/// Decides the status of instances that have a check in place of a lease.
///
/// Of the nodes that are linked and ready, the one with the highest hash of node and instance *owns* the check. It
/// begins a round once per interval (see CheckRounds), and tells its peers the result. Only a change of the status is
/// written to the record. A node that has no direct link to the owner runs the check for itself.
///
/// * A round passes if any node passes. Two failed rounds in a row make a failure, and two passed ones end it.
///   Named checks have their own intervals and thresholds instead: see CheckTallies.
/// * A refusal or a bad response is recorded: the instance is DOWN.
/// * Silence makes the lease late at every node, so that the census applies. It is recorded only after
///   `preserve_max_infrastructure`. Until then, a node that starts is told of it by its peers.
/// * A pass counts as a failure while a successor hides the instance: see Successors.
/// * A failure counts only if a second node confirms it, or if none could. An isolated node blames itself: it takes a
///   refusal for silence, and records nothing. But it believes the instance's own answer. And it decides alone if its
///   peers have ended, or if the check has passed since it lost them.
///
/// The result of a check with a TTL is *reported* by the instance, to any node, which tells its peers.
///
/// * A report that fails, and a TTL that runs out, make the instance DOWN until a report passes.
/// * No TTL runs out while a report may have been lost with another node, for `preserve_max_infrastructure` at most.
///   The nodes check the port of the instance instead.
///
/// An instance is removed only if a failing check asks for that. It stays while it is drained, and while this node is
/// isolated. It stays longer if most checked instances are DOWN.
class Checks : NodePart {
 public:
  Checks(const NodePart& node, Leases& leases, Overrides& overrides, Ports& ports, Suspects& suspects,
         const Census& census)
      : NodePart(node),
        leases_(leases),
        overrides_(overrides),
        ports_(ports),
        suspects_(suspects),
        census_(census),
        rounds_(node) {}

  /// Returns why a registration with a check is refused, if it is. `slot` may be null.
  std::optional<Outcome> refusal(const Register& command, const Slot* slot) const;
  /// Call it after a live record that has or had a check was written, and before Leases learns of it.
  void written(Slot& slot);
  /// Call it before a checked instance ends.
  void end(Slot& slot);

  /// Precondition: the instance is live.
  Result report(Slot& slot, const CheckReport& report, const Caller* caller);
  /// Lets TTLs run out, and returns the instances to remove. Call it only while leases may expire.
  std::vector<Slot*> review(bool ready);

  void up(const model::Origin& peer);
  void down(const model::Origin& peer) { starting_.erase(peer); }
  void receive(const model::Origin& peer, const peer::CheckNotes& message);
  void receive(Checked checked);
  /// `ready` is false while the node starts.
  void pass_time(bool ready);
  std::vector<CheckRun> take_runs() { return rounds_.take_runs(); }
  std::vector<Key> take_slow(Monotonic after) { return rounds_.take_slow(after); }

  // Precondition of the following: the instance is live and checked.

  /// Runs the check now, if this node owns it.
  void hurry(const Slot& slot);
  /// Call it when silence has hidden the instance while others worked.
  void found_dead(Slot& slot);
  void set_succession(Slot& slot, Succession succession);
  Monotonic interval(const Slot& slot) const;
  /// Whether this node knows of a pass in the time for which the node that made this removal saw only failures, or
  /// since.
  bool passed_before_removal(const Slot& slot, const Version& removal) const;
  /// Call it at the start. What the node saw before is not stored, so an instance that was passing counts as passed
  /// then.
  void restored(const Slot& slot);
  /// A report that changes nothing is not written. So after a partition, this puts such reports into the merged record
  /// in place of earlier results. Returns false if there is none.
  bool apply_later_reports(const Slot& slot, Record& merged) const;
  /// Whether the failure in `merged` comes from behind a partition, and the instance passes on this side.
  bool fails_only_behind_partition(const Slot& slot, const Record& merged) const;
  /// Gives the check its whole TTL again, if it has one.
  void restart_ttl(Slot& slot, std::string_view id);
  const LastCheck& last(const Slot& slot) const { return state_of(slot).last; }
  Observations observe(const Slot& slot) const;

  /// Whether this node owns the check with this Slot::key_hash, or other work with this hash, as far as it knows.
  bool owns(std::uint64_t hash) const { return owner_among(candidates(), hash) == settings_.origin.node; }
  /// The instances whose check has had no response for some time.
  std::vector<const Slot*> timing_out() const;
  std::size_t size() const { return states_.size(); }
  std::uint64_t total() const { return rounds_.total(); }

 private:
  struct Ttl {
    std::uint64_t id = 0;  ///< a hash
    Monotonic span{0};
    model::CheckState state = model::CheckState::passing;
    Monotonic reported_at{0};  ///< in running time; or when this node learned of the state
    ReportPaths paths = {};
    WallMs reported_here_ms = 0;      ///< when this node last got a report of this state, on the scale of versions
    WallMs reported_anywhere_ms = 0;  ///< the same for any state, and for the reports that peers have passed on

    bool is_reported_at(WallMs time_ms) const { return time_ms < reported_anywhere_ms + span.count() / 1000; }
  };
  struct State {
    Slot* slot = nullptr;
    CheckTarget target;
    std::uint64_t target_hash = 0;
    Version status_version;        ///< of the write that last decided the status
    std::optional<Monotonic> due;  ///< in awake time; empty while a round runs
    std::optional<Monotonic> silent_since;
    Monotonic responded_at = never;  ///< the last pass that this node knows of
    bool silence_confirmed = false;  ///< otherwise this node may be blind, and tells no peer of it
    bool was_found_dead = false;     ///< in this silence
    bool silence_reported = false;   ///< and no pass or recorded failure has followed
    LastCheck last;
    bool is_hurried = false;  ///< the next round follows at once on the one that runs
    unsigned failures = 0;    ///< rounds in a row, at this node
    unsigned passes = 0;
    unsigned rounds = 0;
    unsigned passes_without_probe = 0;  ///< passes and reports since its port was last known to be reached
    CheckTallies tallies;
    std::vector<model::CheckState> run_states;  ///< what the last round says of each check that is run
    bool began_in_isolation = false;            ///< the last round did
    bool passed_in_isolation = false;
    std::vector<Ttl> ttls;
    Incarnation incarnation = 0;            ///< a new one starts the TTLs and the time until a removal anew
    bool in_doubt = false;                  ///< a TTL is over, but a report may have been lost
    std::optional<Monotonic> remove_after;  ///< set while a check fails that asks for it
    Monotonic failing_since{0};             ///< since then, as far as this node knows
    WallMs passed_ms = 0;                   ///< the last pass while no such check failed, on the scale of versions
  };
  enum class Confirmation : std::uint8_t { missing, only_for_silence, given };

  static bool is_run(const State& state) {
    return can_be_run(state.target) && (!state.target.stands_in || state.in_doubt);
  }
  static bool has_confirmed_failure(const State& state) {
    return is_unreachable(state.slot->entry->record) || (state.silent_since && state.silence_confirmed);
  }
  static Version status_version_of(const Record& record) {  // NOLINTNEXTLINE(*NonNullParam*): is_unreachable tests it
    return is_unreachable(record) ? record.unreachable->version : record.home.version;
  }
  const State& state_of(const Slot& slot) const { return *by_slot_.at(&slot); }
  std::vector<model::Origin> candidates() const;
  std::vector<model::Origin> peers_without_working_link() const;
  std::uint64_t owner_among(const std::vector<model::Origin>& peers, std::uint64_t hash) const;
  bool is_silent_for_long(const State& state) const;
  bool was_found_dead(const State& state) const;
  bool is_isolated() const { return membership_.isolated(settings_.peers, time_.running()); }
  void schedule(const Key& key, State& state, std::optional<Monotonic> due);
  Monotonic clock_of_turns(const State& state) const;
  Monotonic next_turn(const State& state) const;
  void begin_round(const Key& key, State& state, std::vector<model::Origin> witnesses);
  peer::CheckNote result_note_of(const State& state) const;
  void tell_peers();
  void tell_of_silence(const model::Origin& peer);
  void conclude_rounds();
  void conclude(State& state, const RoundResults& round);
  void count_named(State& state, const model::CheckResult& result, Confirmation confirmation, bool silence);
  void on_pass(State& state);
  void on_pass_while_hidden(State& state);
  void note_failure_began(const State& state);
  void note_failure_ended(const State& state);
  void note_silence_in_record(const State& state, bool is_silent);
  void on_failure(State& state, Confirmation confirmation, bool silence);
  bool store_run_states(const State& state, Record& record);
  void set_last(State& state, LastCheck last);
  void note_response(State& state, bool is_from_own_address);
  void set_silent(State& state, std::optional<Monotonic> since);
  void report_silence(State& state);
  void end_silence_by_pass(State& state, std::uint64_t node);
  void record(State& state, Record record, Cause cause);

  void follow_stored_states(State& state, const Record& record);
  Ttl* note_report(const Key& key, State& state, std::uint64_t id, std::uint64_t node, bool is_direct);
  void record_report(State& state, std::uint64_t id, model::CheckState new_state, const std::string& note);
  bool may_have_missed(const Ttl& ttl) const;
  void set_in_doubt(const Key& key, State& state, bool in_doubt);
  void review_ttls(const Key& key, State& state, const std::vector<model::Origin>& peers);
  bool is_due_for_removal(const State& state, bool most_fail) const;
  bool most_are_down() const;
  void note_pass(State& state) const;
  void tell_reports();

  Leases& leases_;
  Overrides& overrides_;
  Ports& ports_;
  Suspects& suspects_;
  const Census& census_;
  CheckRounds rounds_;
  std::map<Key, State> states_;
  std::unordered_map<const Slot*, State*> by_slot_;
  std::map<Key, State*> with_timers_;        ///< at least those that have a TTL, or await their removal
  std::map<Key, const State*> last_silent_;  ///< at least those whose last result is silence
  std::set<std::pair<Monotonic, Key>> due_;
  std::set<model::Origin> starting_;  ///< linked peers that are not ready yet
  std::map<Key, peer::CheckNote> to_tell_;
  std::map<std::pair<Key, std::uint64_t>, bool> reports_to_tell_;  ///< by Ttl::id: whether it came directly
  Monotonic out_of_touch_at_{0};                                   ///< when this node was last isolated, or not ready
  Monotonic link_came_up_{0};                                      ///< the last time, or when this node became ready
  Monotonic next_review_{0};
};

}  // namespace muster::core
