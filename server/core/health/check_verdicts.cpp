#include <algorithm>
#include <chrono>

#include "proto/model/sorting.hpp"
#include "server/core/health/checks.hpp"
#include "server/core/values/registration_parts.hpp"
#include "server/core/values/status_rules.hpp"

// What the results of a round mean for an instance.
namespace muster::core {
namespace {

constexpr unsigned rounds_to_change = 2;
/// The time until the round that confirms a change.
constexpr Monotonic confirming_pause{1'000'000};
/// Instances that fall silent together are found within an interval and this time. Only then is the floor right.
constexpr Monotonic silence_spread{2'000'000};

/// Lower is better evidence.
int rank_as_evidence(const model::CheckResult& result) {
  return result.passed() ? 0 : result.is_answer() ? 1 : !result.was_tried() ? 4 : result.is_silence() ? 3 : 2;
}

}  // namespace

void Checks::conclude_rounds() {
  for (RoundResults& round : rounds_.take_ended()) {
    const auto place = states_.find(round.key);
    if (place == states_.end() || place->second.due || !is_run(*place->second.slot)) continue;
    auto& [key, state] = *place;
    if (state.target_hash != round.target_hash) {
      schedule(key, state, time_.awake());
      continue;
    }
    model::stable_sort(round.by_node, {}, [](const auto& item) { return rank_as_evidence(item.second); });
    const Version status_before = state.status_version;
    conclude(state, round);
    const bool was_blind = state.silent_since && state.began_in_isolation && !is_isolated();
    const bool confirms = was_blind || state.passes == 1 || (state.failures == 1 && !state.slot->evidence.closed());
    schedule(key, state, confirms ? time_.awake() + confirming_pause : next_turn(state));
    to_tell_[key] = verdict_of(state);
    if (state.status_version != status_before) tell_peers();  // so that they show the result with the status
  }
}

/// The results are ordered, the best evidence first.
void Checks::conclude(State& state, const RoundResults& round) {
  const auto& [node, result] = round.by_node.front();
  const auto* const second =
      round.by_node.size() > 1 && round.by_node[1].second.was_tried() ? &round.by_node[1] : nullptr;
  set_last(state, {result, time_.wall_ms(), node, second != nullptr && !result.passed() ? second->first : 0});
  if (result.passed()) return on_pass(state);
  state.passes = 0;
  if (!result.was_tried()) {
    state.failures = 0;
    return;
  }
  const bool isolated = state.began_in_isolation || is_isolated();
  const bool all_were_able = std::ranges::none_of(
      round.by_node, [](const auto& item) { return item.second.outcome == model::CheckOutcome::untried; });
  const bool decides_alone = isolated && (state.passed_in_isolation || membership_.all_have_ended());
  Confirmation confirmation = isolated ? Confirmation::only_for_silence : Confirmation::missing;
  if (result.is_answer() || decides_alone || (!isolated && (second != nullptr || all_were_able)))
    confirmation = Confirmation::given;
  // A firewall of one node may refuse what is silent to the others.
  const bool silence = result.is_silence() || (!result.is_answer() && second != nullptr && second->second.is_silence());
  on_failure(state, confirmation, silence);
}

void Checks::on_pass(State& state) {
  state.failures = 0;
  state.passed_in_isolation = state.began_in_isolation && is_isolated();
  set_silent(state, std::nullopt);
  const Record& before = state.slot->entry->record;
  const auto new_address = model::parse_ip_address(state.last.result.address);
  const bool moves =
      state.target.check.resolve && new_address && model::may_check(*new_address, settings_.checks.allow);
  const bool has_failed = is_unreachable(before) && !awaits_first_check(before);
  if (has_failed && ++state.passes < rounds_to_change) return;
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

void Checks::on_failure(State& state, Confirmation confirmation, bool silence) {
  const Record& before = state.slot->entry->record;
  const bool is_new = awaits_first_check(before);
  if (is_unreachable(before) && !is_new) {
    if (Record changed = before; confirmation == Confirmation::given && mark_failed_checks(state, changed))
      record(state, std::move(changed), Cause::changed);
    return;
  }
  if (confirmation == Confirmation::missing && !is_new) {
    state.failures = 0;
    return;
  }
  ++state.failures;
  if (!is_new && (silence || confirmation == Confirmation::only_for_silence)) {
    const Monotonic since = state.silent_since.value_or(time_.running());
    set_silent(state, since);
    const SelfPreservationSettings& rules = settings_.self_preservation;
    state.silence_confirmed = confirmation == Confirmation::given;
    if (!state.silence_confirmed) return;
    if (rules.enabled && time_.running() - since < rules.preserve_max_infrastructure) return;
  }
  if (state.failures < rounds_to_change) return;
  const std::string kind(model::to_string(state.target.check.kind));
  std::string reason =
      (state.target.further.empty() ? "its " + kind : "a") + " check failed at " + names_.name(state.last.node);
  if (state.last.witness != 0) reason += " and " + names_.name(state.last.witness);
  Record changed = before;
  mark_failed_checks(state, changed);
  set_check_failed(changed, records_.next_version(changed), reason + ": " + model::describe(state.last.result));
  record(state, std::move(changed), Cause::unreachable);
}

/// Stores which of several checks have failed in the last round. Returns false if that is no change.
bool Checks::mark_failed_checks(const State& state, Record& record) {
  if (state.target.further.empty()) return false;
  const std::vector<model::Check> before = checks_of(record);
  std::vector<model::Check> checks = before;
  unsigned bits = state.last.result.failed;
  for (model::Check& check : checks) {
    if (!check.is_run()) continue;
    check.state = (bits & 1U) != 0 ? model::CheckState::failing : model::CheckState::passing;
    bits >>= 1;
  }
  if (checks == before) return false;
  set_checks(record, checks);
  rewrite_registration(record, state.slot->entry->record, records_.next_version(record));
  return true;
}

void Checks::record(State& state, Record record, Cause cause) {
  if (hides_crash(record)) uncover_crash(record, records_.next_version(record));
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
  if (last.result.passed()) state.slot->renewed_ms = last.at_ms;
  if (last.result.passed()) note_pass(state);
  state.last = std::move(last);
}

void Checks::set_silent(State& state, std::optional<Monotonic> since) {
  if (since && is_unreachable(state.slot->entry->record)) return;
  if (since || state.silent_since) records_.set_lease_state(*state.slot, since ? LeaseState::late : LeaseState::ok);
  state.silent_since = since;
}

void Checks::watch(Slot& slot) const {
  const State& state = state_of(slot);
  const Monotonic wait = std::chrono::seconds(state.target.check.interval_s) + state.target.timeout() + silence_spread;
  const bool has_lasted = state.silent_since && time_.running() - *state.silent_since >= wait;
  slot.evidence.port = has_lasted ? Port::silent : Port::unknown;
}

}  // namespace muster::core
