#include <xxhash.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "server/core/base/guesses.hpp"
#include "server/core/health/checks.hpp"
#include "server/core/merge/check_parts.hpp"
#include "server/core/values/probe.hpp"

// Checks with a TTL, whose results the instance reports, and the removal of instances that have failed for long.
namespace muster::core {
namespace {

using model::CheckKind;
using model::CheckState;

constexpr Monotonic report_review_period{200'000};
/// A peer has passed on a report after this time.
constexpr Monotonic report_delay{200'000};
/// It usually takes a beacon to learn that no peer has a report. Only a longer doubt makes the nodes try the port.
constexpr Monotonic doubt_to_try_port{1'000'000};
/// The longest TTL never runs out. It stands for a status that stays until somebody sets another.
constexpr Monotonic endless_ttl = std::chrono::seconds(model::Check::span_max_s);
constexpr WallMs skew_max_ms = 100;

std::uint64_t hash_of_id(std::string_view id) {
  return XXH3_64bits(id.data(), id.size());
}

}  // namespace

void Checks::follow_stored_states(State& state, const Record& record) {
  const std::vector<model::Check> checks = checks_of(record);
  const auto is_failing_run = [](const model::Check& one) { return one.is_run() && one.state == CheckState::failing; };
  const bool runs_fail = is_unreachable(record) && !awaits_first_check(record);
  const bool all_runs_fail = runs_fail && std::ranges::none_of(checks, is_failing_run);
  const std::vector<Ttl> before = std::exchange(state.ttls, {});
  const Incarnation incarnation = record.registration->incarnation;
  const bool has_restarted = std::exchange(state.incarnation, incarnation) != incarnation;
  std::optional<Monotonic> remove_after;
  for (const model::Check& check : checks) {
    const bool fails = check.is_run() ? all_runs_fail || (runs_fail && is_failing_run(check)) : check.fails();
    if (const Monotonic span = std::chrono::seconds(check.remove_after_s); fails && span.count() > 0)
      remove_after = std::min(span, remove_after.value_or(span));
    if (check.kind != CheckKind::ttl) continue;
    Ttl ttl{hash_of_id(check.id), check.interval(), check.state, time_.running()};
    if (const auto known = std::ranges::find(before, ttl.id, &Ttl::id); known != before.end()) {
      ttl.paths = known->paths;
      ttl.reported_anywhere_ms = known->reported_anywhere_ms;
      if (known->state == ttl.state) ttl.reported_here_ms = known->reported_here_ms;
      const bool goes_on = check.state == CheckState::expired || (known->state == ttl.state && known->span == ttl.span);
      if (goes_on && !has_restarted) ttl.reported_at = known->reported_at;
    }
    state.ttls.push_back(ttl);
  }
  if (!state.remove_after || has_restarted) state.failing_since = time_.running();
  state.remove_after = remove_after;
  if (state.ttls.empty()) state.in_doubt = false;
  if (!state.ttls.empty() || remove_after) with_timers_.try_emplace(state.slot->key(), &state);
}

Result Checks::report(Slot& slot, const CheckReport& report, const Caller* caller) {
  const auto place = states_.find(slot.key());
  if (place == states_.end()) return Result::unknown_instance;
  auto& [key, state] = *place;
  const std::uint64_t id = hash_of_id(report.id);
  const bool is_direct = caller != nullptr && !caller->through_proxy && calls_from(*caller, {state.target.address});
  Ttl* const ttl = note_report(key, state, id, settings_.origin.node, is_direct);
  if (ttl == nullptr) return Result::unknown_instance;
  if (membership_.any_linked()) reports_to_tell_[{key, id}] = is_direct;
  ttl->reported_here_ms = ttl->reported_anywhere_ms;
  if (ttl->state == report.state && !(state.target.stands_in && is_unreachable(slot.entry->record))) {
    // A note says nothing about health, so the counts and timers of the other checks go on.
    std::vector<model::Check> checks = checks_of(slot.entry->record);
    const auto check = std::ranges::find(checks, report.id, &model::Check::id);
    if (check == checks.end() || std::exchange(check->note, report.note) == report.note) return Result::unchanged;
    Record changed = slot.entry->record;
    set_checks(changed, checks);
    rewrite_registration(changed, slot.entry->record, records_.next_version(changed));
    records_.modify(slot, std::move(changed), Cause::changed);
    return Result::ok;
  }
  record_report(state, id, report.state, report.note);
  return Result::ok;
}

/// Returns null if the instance has no such check.
Checks::Ttl* Checks::note_report(const Key& key, State& state, std::uint64_t id, std::uint64_t node, bool is_direct) {
  const auto ttl = std::ranges::find(state.ttls, id, &Ttl::id);
  if (ttl == state.ttls.end()) return nullptr;
  ttl->reported_at = time_.running();
  ttl->reported_anywhere_ms = records_.clock().now_ms(time_.trusted().ms());
  ttl->paths.add(node, is_direct);
  note_pass(state);
  note_response(state, is_direct);
  set_in_doubt(key, state, false);
  if (state.target.stands_in) end_silence_by_pass(state, node);
  return &*ttl;
}

void Checks::record_report(State& state, std::uint64_t id, CheckState new_state, const std::string& note) {
  Record changed = state.slot->entry->record;
  std::vector<model::Check> checks = checks_of(changed);
  for (model::Check& check : checks) {
    if (check.kind != CheckKind::ttl || hash_of_id(check.id) != id) continue;
    check.state = new_state;
    check.note = note;
  }
  const Version version = records_.next_version(changed);
  set_checks(changed, checks);
  changed.registration->reported = model::reported_by(checks);
  rewrite_registration(changed, state.slot->entry->record, version);
  // This also voids a removal by a node that did not know of the report.
  if (state.target.stands_in || !is_unreachable(changed)) set_check_passed(changed, version);
  record(state, std::move(changed), Cause::changed);
}

/// Whether a report may have gone to another node, or have failed because of one.
bool Checks::may_have_missed(const Ttl& ttl) const {
  const Monotonic now = time_.running(), end = ttl.reported_at + ttl.span;
  const Monotonic limit = std::max(census_.failing_open_max(), doubt_to_try_port);
  const bool came_here = ttl.paths.last() == settings_.origin.node;
  if (settings_.self_preservation.enabled && is_isolated() && !membership_.all_have_ended() && !came_here) return true;
  if (now > end + limit && ttl.state != CheckState::expired) return false;
  if (!is_isolated() && now < out_of_touch_at_ + ttl.span) return true;
  return std::ranges::any_of(membership_.members(), [&](const auto& item) {
    const auto& [node, member] = item;
    const Monotonic silence = now - member.last_message;
    if (silence > limit || membership_.retired(member, settings_.peers)) return false;
    // An isolated node may have lost the instance together with its peers.
    const bool may_lead_there = ttl.paths.may_lead_to(node) || !applies(Guess::report_paths) ||
                                (is_isolated() && ttl.reported_at < member.last_message + Membership::silence_max);
    if (!may_lead_there && silence > Membership::silence_max) return false;
    if (may_lead_there && member.linked && now < member.linked_at + ttl.span) return true;
    if (member.linked) return member.last_message < end + report_delay || silence > Membership::silence_max;
    // A node that has ended takes no reports. But its clients may know no other.
    const bool has_ended = member.closed_link || member.left;
    return !has_ended || silence < ttl.span || ttl.paths.last() == node || ttl.paths.last() == 0;
  });
}

void Checks::set_in_doubt(const Key& key, State& state, bool in_doubt) {
  if (std::exchange(state.in_doubt, in_doubt) == in_doubt || !state.target.stands_in) return;
  state.failures = state.passes = 0;
  schedule(key, state, is_run(state) ? std::optional(time_.awake()) : std::nullopt);
}

/// Every node has its own doubts, since it may become the owner.
void Checks::review_ttls(const Key& key, State& state, const std::vector<model::Origin>& peers) {
  bool in_doubt = false;
  for (const Ttl& ttl : state.ttls) {
    const Monotonic overdue = time_.running() - ttl.reported_at - ttl.span;
    if (overdue.count() <= 0 || ttl.state == CheckState::expired || ttl.span >= endless_ttl) continue;
    if (may_have_missed(ttl) && applies(Guess::lost_report)) {
      in_doubt = in_doubt || overdue > doubt_to_try_port;
    } else if (owner_among(peers, state.slot->key_hash) == settings_.origin.node && applies(Guess::ttl_ends)) {
      return record_report(state, ttl.id, CheckState::expired, {});
    }
  }
  set_in_doubt(key, state, in_doubt);
}

bool Checks::is_due_for_removal(const State& state, bool most_fail) const {
  const Monotonic longer = most_fail ? census_.failing_open_max() : Monotonic{0};
  const Record& record = state.slot->entry->record;
  if (time_.running() < state.failing_since + *state.remove_after + longer || override_value(record)) return false;
  if (is_isolated() && !membership_.all_have_ended()) return false;
  if (is_unreachable(record) && !state.target.stands_in &&
      (!state.last.result.was_tried() || state.last.result.passed()))
    return false;
  return std::ranges::none_of(
      state.ttls, [this](const Ttl& ttl) { return ttl.state == CheckState::expired && may_have_missed(ttl); });
}

bool Checks::passed_before_removal(const Slot& slot, const Version& removal) const {
  const State& state = state_of(slot);
  std::uint32_t span_s = 0;
  for (const model::Check& check : checks_of(slot.entry->record)) span_s = std::max(span_s, check.remove_after_s);
  // If it fails here too, the last pass may lie just before the failure that has led to the removal.
  const WallMs span_ms = state.remove_after ? state.remove_after->count() / 2000 : WallMs{span_s} * 1000;
  return state.passed_ms + span_ms > static_cast<WallMs>(time_of(removal));
}

void Checks::restored(const Slot& slot) {
  State& state = *by_slot_.at(&slot);
  state.passed_ms = state.remove_after ? 0 : time_.trusted().ms() - settings_.away.count();
}

bool Checks::apply_later_reports(const Slot& slot, Record& merged) const {
  const std::vector<Ttl>& ttls = state_of(slot).ttls;
  const WallMs now_ms = records_.clock().now_ms(time_.trusted().ms());
  std::vector<model::Check> checks = ttls.empty() ? std::vector<model::Check>() : checks_of(merged);
  // On a link that has been up, a result arrives at once. Wrong clocks must not undo a failure there.
  const bool has_just_linked = time_.running() - link_came_up_ < Membership::time_to_merge;
  bool changed = false;
  for (model::Check& check : checks) {
    const auto ttl = std::ranges::find(ttls, hash_of_id(check.id), &Ttl::id);
    if (check.kind != CheckKind::ttl || ttl == ttls.end() || ttl->state == check.state ||
        (check.fails() && !has_just_linked))
      continue;
    const auto result_ms = static_cast<WallMs>(time_of(version_of_result(merged, check.id)));
    const WallMs span_ms = ttl->span.count() / 1000;
    // A peer does not pass on the state of a report, but a report of any state shows that the TTL has not run out.
    const bool is_outdated = check.state == CheckState::expired
                                 ? ttl->is_reported_at(now_ms + skew_max_ms)
                                 : ttl->reported_here_ms >= std::max(result_ms + skew_max_ms, now_ms - span_ms);
    if (!is_outdated) continue;
    check.state = ttl->state;
    check.note.clear();
    changed = true;
  }
  if (!changed) return false;
  set_checks(merged, checks);
  merged.registration->reported = model::reported_by(checks);
  return true;
}

bool Checks::fails_only_behind_partition(const Slot& slot, const Record& merged) const {
  const State& state = state_of(slot);
  if (time_.running() - link_came_up_ >= Membership::time_to_merge || awaits_first_check(merged) ||
      observe(slot).condition != Condition::on_time ||
      hash_of(check_target_of(*merged.registration->payload)) != state.target_hash)
    return false;
  const WallMs now_ms = records_.clock().now_ms(time_.trusted().ms());
  if (state.target.stands_in)
    return std::ranges::all_of(state.ttls, [&](const Ttl& ttl) { return ttl.is_reported_at(now_ms); });
  const WallMs linked_ms = now_ms - (time_.running() - link_came_up_).count() / 1000;
  const auto failed_ms = static_cast<WallMs>(time_of(merged.unreachable->version));
  // If the instance has really failed since its last pass, the check that follows each such write shows that.
  return state.responded_at != never && failed_ms < linked_ms - skew_max_ms &&
         failed_ms < state.passed_ms + interval(slot).count() / 1000;
}

void Checks::note_pass(State& state) const {
  if (!state.remove_after) state.passed_ms = records_.clock().now_ms(time_.trusted().ms());
}

void Checks::restart_ttl(Slot& slot, std::string_view id) {
  const Key key = slot.key();
  if (note_report(key, states_.at(key), hash_of_id(id), settings_.origin.node, /*is_direct=*/false) != nullptr &&
      membership_.any_linked())
    reports_to_tell_[{key, hash_of_id(id)}] = false;
}

bool Checks::most_are_down() const {
  const auto down = static_cast<std::size_t>(std::ranges::count_if(
      states_, [](const auto& item) { return item.second.slot->entry->visible == Status::down; }));
  return census_.are_most(down, states_.size());
}

std::vector<Slot*> Checks::review(bool ready) {
  if (!ready) link_came_up_ = time_.running();
  if (!ready || is_isolated()) out_of_touch_at_ = time_.running();
  if (!ready || time_.running() < next_review_ || with_timers_.empty()) return {};
  next_review_ = time_.running() + report_review_period;
  const std::vector<model::Origin> peers = candidates();
  std::vector<const State*> due;
  for (auto place = with_timers_.begin(); place != with_timers_.end();) {
    State& state = *place->second;
    if (!state.ttls.empty()) review_ttls(place->first, state, peers);
    if (state.remove_after && is_due_for_removal(state, /*most_fail=*/false) &&
        owner_among(peers, state.slot->key_hash) == settings_.origin.node)
      due.push_back(&state);
    place = state.ttls.empty() && !state.remove_after ? with_timers_.erase(place) : std::next(place);
  }
  const bool most_fail = !due.empty() && most_are_down() && applies(Guess::removal_waits);
  std::vector<Slot*> to_remove;
  for (const State* state : due)
    if (is_due_for_removal(*state, most_fail)) to_remove.push_back(state->slot);
  return to_remove;
}

void Checks::tell_reports() {
  std::vector<std::pair<Key, peer::CheckNote>> notes;
  for (const auto& [check, is_direct] : std::exchange(reports_to_tell_, {}))
    notes.emplace_back(check.first, peer::CheckNote{.step = peer::CheckStep::report,
                                                    .round = is_direct ? peer::direct_report : 0,
                                                    .target = check.second});
  for (auto& part : in_parts(notes)) outbox_.send_all(peer::CheckNotes{std::move(part)});
}

}  // namespace muster::core
