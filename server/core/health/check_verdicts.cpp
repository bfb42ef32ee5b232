#include <algorithm>
#include <bit>
#include <chrono>
#include <optional>

#include "proto/model/sorting.hpp"
#include "server/core/base/guesses.hpp"
#include "server/core/encoding/failure_reason.hpp"
#include "server/core/health/checks.hpp"
#include "server/core/health/successor_rules.hpp"
#include "server/core/merge/check_parts.hpp"
#include "server/core/values/failure_facts.hpp"

// What the results of a round mean for an instance.
namespace muster::core {
namespace {

constexpr unsigned rounds_to_change = 2;
/// The time until the round that confirms a change.
constexpr Monotonic confirming_pause{1'000'000};

/// Instances that fall silent together are found within this time. Only then is the census right.
Monotonic time_to_spread(const CheckTarget& target) {
  return std::chrono::seconds(target.check.interval_s + 2) + target.timeout();
}

/// Lower is better evidence.
int rank_as_evidence(const model::CheckResult& result) {
  return result.passed() ? 0 : result.is_answer() ? 1 : !result.was_tried() ? 4 : result.is_silence() ? 3 : 2;
}

/// The state of each check that is run. If the instance is unreachable and no check is marked, all have failed.
std::vector<model::CheckState> run_states_of(const Record& record) {
  using model::CheckState;
  std::vector<CheckState> out;
  for (const model::Check& check : checks_of(record))
    if (check.is_run()) out.push_back(check.state);
  if (!is_unreachable(record))
    std::ranges::replace(out, CheckState::failing, CheckState::passing);
  else if (std::ranges::count(out, CheckState::failing) == 0)
    std::ranges::fill(out, CheckState::failing);
  return out;
}

}  // namespace

void Checks::conclude_rounds() {
  for (RoundResults& round : rounds_.take_ended()) {
    const auto place = states_.find(round.key);
    if (place == states_.end() || place->second.due || !is_run(place->second)) continue;
    auto& [key, state] = *place;
    if (state.target_hash != round.target_hash || (state.target.is_named && !state.tallies.has_begun())) {
      schedule(key, state, time_.awake());
      continue;
    }
    model::stable_sort(round.by_node, {}, [](const auto& item) { return rank_as_evidence(item.second); });
    const Version status_before = state.status_version;
    conclude(state, round);
    const bool was_blind = state.silent_since && state.began_in_isolation && !is_isolated();
    const bool confirms = was_blind || state.passes == 1 || (state.failures == 1 && !is_silent_for_long(state));
    schedule(key, state, confirms ? time_.awake() + confirming_pause : next_turn(state));
    if (std::exchange(state.is_hurried, false)) hurry(*state.slot);
    to_tell_[key] = result_note_of(state);
    if (state.status_version != status_before) tell_peers();  // so that they show the result with the status
  }
}

/// The results are ordered, the best evidence first.
void Checks::conclude(State& state, const RoundResults& round) {
  const auto& [node, result] = round.by_node.front();
  const auto* const second =
      round.by_node.size() > 1 && round.by_node[1].second.was_tried() ? &round.by_node[1] : nullptr;
  if (!result.passed() || !state.tallies.has_skipped_a_failure())
    set_last(state, {result, time_.wall_ms(), node, second != nullptr && !result.passed() ? second->first : 0});
  if (result.passed())
    return state.target.is_named ? count_named(state, result, Confirmation::given, /*silence=*/false) : on_pass(state);
  state.passes = 0;
  if (!result.was_tried()) {
    state.failures = 0;
    return;
  }
  const bool isolated = (state.began_in_isolation || is_isolated()) && applies(Guess::isolated_check);
  const bool all_were_able = std::ranges::none_of(
      round.by_node, [](const auto& item) { return item.second.outcome == model::CheckOutcome::untried; });
  const bool decides_alone = isolated && (state.passed_in_isolation || membership_.all_have_ended());
  Confirmation confirmation = isolated ? Confirmation::only_for_silence : Confirmation::missing;
  if (result.is_answer() || decides_alone || (!isolated && (second != nullptr || all_were_able)))
    confirmation = Confirmation::given;
  // A firewall of one node may refuse what is silent to the others.
  const bool silence = result.is_silence() || (!result.is_answer() && second != nullptr && second->second.is_silence());
  state.target.is_named ? count_named(state, result, confirmation, silence) : on_failure(state, confirmation, silence);
}

/// A result goes on to on_pass() or on_failure() only once the thresholds of the checks are reached.
void Checks::count_named(State& state, const model::CheckResult& result, Confirmation confirmation, bool silence) {
  Record changed = state.slot->entry->record;
  const bool is_new = awaits_first_check(changed), was_down = is_unreachable(changed);
  if (confirmation == Confirmation::missing && !is_new) return on_failure(state, confirmation, silence);
  state.run_states = run_states_of(changed);
  const CheckTallies::Round round{.result = result,
                                  .is_new = is_new,
                                  .was_silent = state.silent_since.has_value(),
                                  .may_warn = confirmation == Confirmation::given && !silence};
  if (state.tallies.count(state.target, round, state.run_states)) return on_failure(state, confirmation, silence);
  state.failures = 0;
  if (store_run_states(state, changed)) record(state, std::move(changed), Cause::changed);
  if ((result.passed() || was_down) && std::ranges::count(state.run_states, model::CheckState::failing) == 0)
    on_pass(state);
}

void Checks::on_pass(State& state) {
  state.failures = 0;
  state.passed_in_isolation = state.began_in_isolation && is_isolated();
  const auto new_address = model::parse_ip_address(state.last.result.address);
  const bool moves =
      state.target.check.resolve && new_address && model::may_check(*new_address, settings_.checks.allow);
  note_failure_ended(state);
  if (state.slot->entry->succession == Succession::hides && !moves) return on_pass_while_hidden(state);
  end_silence_by_pass(state, state.last.node);
  note_silence_in_record(state, false);
  const Record& before = state.slot->entry->record;
  const bool has_failed = is_unreachable(before) && !awaits_first_check(before);
  if (has_failed && !state.target.is_named && ++state.passes < rounds_to_change) return;
  state.passes = 0;
  if (!is_unreachable(before) && !moves) return;
  Record changed = before;
  const Version version = records_.next_version(before);
  if (moves) {
    changed.registration->payload = model::with_address(*before.registration->payload, model::to_string(*new_address));
    rewrite_registration(changed, before, version);
  }
  set_check_passed(changed, version);
  record(state, std::move(changed), has_failed ? Cause::reachable_again : Cause::changed);
}

void Checks::on_pass_while_hidden(State& state) {
  state.passes = 0;
  if (is_unreachable(state.slot->entry->record)) return;
  Record changed = state.slot->entry->record;
  set_unreachable(changed, records_.next_version(changed), std::string(reason_of(Evidence::check_succeeded)));
  record(state, std::move(changed), Cause::unreachable);
}

void Checks::set_succession(Slot& slot, Succession succession) {
  if (slot.entry->succession == succession) return;
  State& state = *by_slot_.at(&slot);
  const bool did_hide = slot.entry->succession == Succession::hides;
  records_.set_succession(slot, succession);
  if (did_hide == (succession == Succession::hides)) return;
  hurry(slot);
  // The instance may be the last of its service, so it does not wait for further passes.
  if (!did_hide || !state.last.result.passed() || !is_unreachable(slot.entry->record)) return;
  Record changed = slot.entry->record;
  set_check_passed(changed, records_.next_version(changed));
  record(state, std::move(changed), Cause::reachable_again);
}

/// Only an instance that has registered from its own address can be suspected, so no other needs the note.
void Checks::note_failure_began(const State& state) {
  const Record& before = state.slot->entry->record;
  const std::optional<Failure> noted = last_failure(before);
  if ((noted && noted->ended_ms == 0) || state.target.stands_in || !has_own_address(before)) return;
  const Failure failure = new_failure_of(catalog_.ports(), *state.slot);
  records_.set_field(*state.slot, field::failure, failure);
}

void Checks::note_failure_ended(const State& state) {
  const std::optional<Failure> noted = last_failure(state.slot->entry->record);
  if (!noted || noted->ended_ms != 0) return;
  const Failure failure{noted->began_ms, std::max(noted->began_ms, time_.wall_ms())};
  records_.set_field(*state.slot, field::failure, failure);
}

void Checks::found_dead(Slot& slot) {
  State& state = *by_slot_.at(&slot);
  state.was_found_dead = true;
  if (state.silence_confirmed && !state.target.stands_in && owns(slot.key_hash)) note_silence_in_record(state, true);
}

void Checks::note_silence_in_record(const State& state, bool is_silent) {
  if ((field::silent_check.in(state.slot->entry->record).value == state.target_hash) == is_silent) return;
  records_.set_field(*state.slot, field::silent_check, is_silent ? std::optional(state.target_hash) : std::nullopt);
}

void Checks::on_failure(State& state, Confirmation confirmation, bool silence) {
  const Record& before = state.slot->entry->record;
  const bool is_new = awaits_first_check(before);
  if (is_unreachable(before) && !is_new) {
    if (confirmation != Confirmation::given) return;
    if (Record changed = before; store_run_states(state, changed)) record(state, std::move(changed), Cause::changed);
    return note_failure_began(state);
  }
  if (confirmation == Confirmation::missing && !is_new) {
    state.failures = 0;
    return;
  }
  ++state.failures;
  if (!is_new && (silence || confirmation == Confirmation::only_for_silence)) {
    const Monotonic since = state.silent_since.value_or(time_.running());
    set_silent(state, since);
    state.silence_confirmed = confirmation == Confirmation::given;
    if (!state.silence_confirmed) return;
    report_silence(state);
    note_failure_began(state);
    if (was_found_dead(state)) found_dead(*state.slot);  // this node may not have owned the check then
    if (time_.running() - since < census_.failing_open_max()) return;
  }
  // A new instance gets a second try in any case, since many register just before they listen.
  if (state.failures < rounds_to_change && (is_new || !state.target.is_named)) return;
  if (!is_new && !silence && !state.last.result.is_answer() && !applies(Guess::refused_check)) return;
  std::string nodes = names_.name(state.last.node);
  if (state.last.witness != 0) nodes += " and " + names_.name(state.last.witness);
  Record changed = state.slot->entry->record;
  store_run_states(state, changed);
  set_unreachable(
      changed, records_.next_version(changed),
      reason_of_failed_check(state.target.check.kind, state.target.further.empty(), nodes, state.last.result));
  record(state, std::move(changed), Cause::unreachable);
  note_failure_began(state);
}

/// Stores which of several checks have failed, and which warn. Returns false if that is no change.
bool Checks::store_run_states(const State& state, Record& record) {
  if (!state.target.is_named) return false;
  const std::vector<model::Check> before = checks_of(record);
  std::vector<model::Check> checks = before;
  auto next = state.run_states.begin();
  for (model::Check& check : checks) {
    if (!check.is_run() || next == state.run_states.end()) continue;
    check.state = *next++;
    if (check.fails() && state.target.further.empty()) check.state = model::CheckState::passing;  // the status says it
  }
  if (checks == before) return false;
  set_checks(record, checks);
  rewrite_registration(record, state.slot->entry->record, records_.next_version(record));
  return true;
}

void Checks::record(State& state, Record record, Cause cause) {
  if (override_value(record) == Status::up) record = records_.edited(record, std::mem_fn(&Draft::uncover_crash));
  state.status_version = status_version_of(record);
  state.target = check_target_of(*record.registration->payload);
  state.target_hash = hash_of(state.target);
  state.failures = 0;
  follow_stored_states(state, record);
  records_.modify(*state.slot, std::move(record), cause);
  overrides_.update(*state.slot);
  set_silent(state, std::nullopt);
}

void Checks::set_last(State& state, LastCheck last) {
  if (last.result.passed() && state.slot->entry->succession == Succession::hides) {
    state.failing_since = time_.running();  // succession alone removes no instance
  } else if (last.result.passed()) {
    note_response(state, has_own_address(state.slot->entry->record));
    state.responded_at = time_.running();
    note_pass(state);
  }
  if (last.result.is_silence())
    last_silent_.try_emplace(state.slot->key(), &state);
  else if (!last_silent_.empty())
    last_silent_.erase(state.slot->key());
  state.last = std::move(last);
}

/// The silence of a port means something only after a probe has reached it. A pass does not show that one can: it may
/// be a TTL's, or may take longer than a probe waits. A port may open late, so it is tried again, ever more rarely.
void Checks::note_response(State& state, bool is_from_own_address) {
  Slot& slot = *state.slot;
  leases_.note_pass(slot);
  if (!state.target.check.is_run()) return;  // it has no port, or only its name was resolved
  suspects_.note_response(slot);
  if (slot.port.was_reached())
    state.passes_without_probe = 0;
  else if (suspects_.finds_dead_hosts() && std::has_single_bit(++state.passes_without_probe))
    ports_.learn_checked(slot, is_from_own_address);
}

void Checks::set_silent(State& state, std::optional<Monotonic> since) {
  if (is_unreachable(state.slot->entry->record)) {
    state.silence_reported = false;
    if (since) return;
  }
  if (since || state.silent_since)
    records_.set_lease_state(*state.slot, since ? LeaseState::late : LeaseState::ok, Circumstance::judged_anew);
  state.silent_since = since;
  if (!since) state.was_found_dead = false;
}

void Checks::report_silence(State& state) {
  if (!state.silent_since || std::exchange(state.silence_reported, true) || state.slot->entry->presumed_dead()) return;
  records_.report_check(*state.slot, Circumstance::check_failing, state.last.node);
}

/// Reports the recovery once: either as the return of a hidden instance, or as the end of the reported silence.
void Checks::end_silence_by_pass(State& state, std::uint64_t node) {
  if (std::exchange(state.silence_reported, false) && !state.slot->entry->presumed_dead())
    records_.report_check(*state.slot, Circumstance::check_passing, node);
  if (state.silent_since) records_.set_lease_state(*state.slot, LeaseState::ok);
  state.silent_since.reset();
  state.was_found_dead = false;
}

bool Checks::is_silent_for_long(const State& state) const {
  return state.silent_since &&
         (time_.running() - *state.silent_since >= time_to_spread(state.target) || was_found_dead(state));
}

/// The note in the record is for a node that was away. One that has seen a pass lately knows better.
bool Checks::was_found_dead(const State& state) const {
  if (!state.silent_since || state.was_found_dead) return state.was_found_dead;
  return state.silence_confirmed && time_.running() - state.responded_at >= time_to_spread(state.target) &&
         field::silent_check.in(state.slot->entry->record).value == state.target_hash;
}

Observations Checks::observe(const Slot& slot) const {
  const State& state = state_of(slot);
  const Record& record = slot.entry->record;
  if (std::ranges::any_of(state.ttls, [](const Ttl& ttl) { return ttl.state >= model::CheckState::failing; }))
    return {Monitor::check, Condition::failed};
  if (is_unreachable(record))
    return {Monitor::check, awaits_first_check(record) ? Condition::pending : Condition::failed};
  if (is_silent_for_long(state) && applies(Guess::silent_check))
    return {Monitor::check, Condition::missing, Port::silent, {}, {}, was_found_dead(state)};
  if (slot.is_overdue() || (state.in_doubt && state.target.stands_in)) return {Monitor::check, Condition::late};
  if (state.target.check.kind == model::CheckKind::unknown) return {Monitor::unknown_check};
  return {is_run(state) || !state.ttls.empty() ? Monitor::check : Monitor::none};
}

std::vector<const Slot*> Checks::timing_out() const {
  constexpr std::chrono::seconds long_enough{10};
  std::vector<const Slot*> out;
  for (const auto& [key, state] : last_silent_)
    if (has_confirmed_failure(*state) && state->last.result.is_silence() &&
        (!state->silent_since || is_silent_for_long(*state) || time_.running() - *state->silent_since >= long_enough))
      out.push_back(state->slot);
  return out;
}

}  // namespace muster::core
