#include "server/core/health/checks.hpp"

#include <xxhash.h>

#include <algorithm>
#include <chrono>

// Which instances are checked, by which node, and when. check_verdicts.cpp draws the conclusions.
namespace muster::core {
namespace {

/// Spreads the checks of a node that was paused, or that has got many new ones.
constexpr std::size_t turns_per_tick_max = 2'000;

}  // namespace

std::optional<Outcome> Checks::refusal(const Register& command, const Slot* slot) const {
  const CheckTarget target = check_target_of(*command.payload);
  std::vector<CheckTarget> all = target.further;
  if (can_be_run(target) && !target.stands_in) all.push_back(target);
  for (const CheckTarget& each : all) {
    const auto address = model::parse_ip_address(each.address), other = model::parse_ip_address(each.check.host);
    if (each.check.host.empty() && !target.awaits_address() &&
        (!address || !model::may_check(*address, settings_.checks.allow)))
      return refused_check(CheckRefusal::not_allowed, each.address);
    if (other && !model::may_check(*other, settings_.checks.allow))
      return refused_check(CheckRefusal::not_allowed, each.check.host);
  }
  const bool is_known = slot != nullptr && slot->live && is_checked(slot->entry->record);
  // Some APIs copy a check from another instance. This node cannot adapt one that it does not know.
  if (!is_known && target.check.kind == model::CheckKind::unknown)
    return refused_check(CheckRefusal::earlier_release, names_.name(settings_.origin.node));
  if (!is_known && states_.size() >= settings_.limits.checked_instances)
    return Outcome{.result = Result::limit_reached, .limit = "limits.checked_instances"};
  return std::nullopt;
}

void Checks::written(Slot& slot) {
  const EntryPtr entry = slot.entry;  // set_silent() may replace it
  const Record& record = entry->record;
  if (!is_checked(record)) {
    if (const auto place = by_slot_.find(&slot); place != by_slot_.end()) set_silent(*place->second, std::nullopt);
    return end(slot);
  }
  const auto [place, is_new] = states_.try_emplace(slot.key());
  auto& [key, state] = *place;
  state.slot = &slot;
  by_slot_[&slot] = &state;
  const bool was_run = is_run(state);
  follow_stored_states(state, record);
  CheckTarget target = check_target_of(*record.registration->payload);
  const Version status_version = status_version_of(record);
  if (!is_new && target == state.target && status_version == state.status_version) return;
  const bool in_round = was_run && !state.due;
  if (target != state.target) {
    state.last = {};
    state.passes_without_probe = 0;
    suspects_.forget(slot);
    ports_.forget(slot);
  }
  state.target = std::move(target);
  state.target_hash = hash_of(state.target);
  state.status_version = status_version;
  state.failures = state.passes = 0;
  state.tallies = {};
  set_silent(state, std::nullopt);
  const bool was_found_dead = is_new && is_run(state) && field::silent_check.in(record).value == state.target_hash;
  if (was_found_dead) {
    set_silent(state, time_.running());
    state.silence_confirmed = true;
  }
  // If another node has changed the status, it may have been cut off.
  if (!is_run(state))
    schedule(key, state, std::nullopt);
  else if (!in_round)
    schedule(key, state, is_new && !was_found_dead && !awaits_first_check(record) ? next_turn(state) : time_.awake());
}

void Checks::end(Slot& slot) {
  const auto place = states_.find(slot.key());
  if (place == states_.end()) return;
  if (place->second.silent_since) records_.drop_lease_state(slot);
  schedule(place->first, place->second, std::nullopt);
  by_slot_.erase(&slot);
  with_timers_.erase(place->first);
  last_silent_.erase(place->first);
  states_.erase(place);
}

/// A node that was cut off may be wrong about who is silent, so those are checked again.
void Checks::up(const model::Origin& peer) {
  link_came_up_ = time_.running();
  if (const Membership::Member* member = membership_.find(peer); member != nullptr && !member->ready) {
    starting_.insert(peer);
    tell_of_silence(peer);
  }
  for (auto& [key, state] : states_)
    if (state.silent_since) hurry(*state.slot);
}

void Checks::receive(const model::Origin& peer, const peer::CheckNotes& message) {
  for (const auto& [key, note] : message.notes) {
    const auto place = states_.find(key);
    State* const state = place != states_.end() && place->second.target_hash == note.target ? &place->second : nullptr;
    if (note.step == peer::CheckStep::ask) {
      rounds_.witness(peer, key, note, state != nullptr && can_be_run(state->target) ? &state->target : nullptr);
    } else if (note.step == peer::CheckStep::answer) {
      rounds_.receive(peer, note);
    } else if (note.step == peer::CheckStep::report) {
      if (place != states_.end())
        note_report(key, place->second, note.target, peer.node, note.round == peer::direct_report);
    } else if (state != nullptr) {
      set_last(*state, {note.result, time_.wall_ms(), note.node, note.witness});
      if (note.result.passed() && state->slot->entry->succession != Succession::hides)
        end_silence_by_pass(*state, note.node);
      if (note.silent_s == 0) continue;
      // The sender may have just started, or have been cut off from the instance.
      const Monotonic told = std::max(time_.running() - std::chrono::seconds(note.silent_s - 1), state->responded_at);
      set_silent(*state, state->silence_confirmed ? std::min(told, state->silent_since.value_or(told)) : told);
      state->silence_confirmed = true;
      // No check can have timed out so soon after a pass: the note has crossed it, as when the owner changes.
      if (state->responded_at + state->target.timeout() <= time_.running()) report_silence(*state);
    }
  }
  conclude_rounds();
}

void Checks::receive(Checked checked) {
  rounds_.receive(std::move(checked));
  conclude_rounds();
}

void Checks::pass_time(bool ready) {
  const std::vector<model::Origin> peers = due_.empty() ? std::vector<model::Origin>() : candidates();
  const std::vector<model::Origin> distant = due_.empty() ? std::vector<model::Origin>() : peers_without_working_link();
  std::vector<model::Origin> all = peers;
  all.insert(all.end(), distant.begin(), distant.end());
  for (std::size_t turns = 0; ready && turns < turns_per_tick_max && rounds_.may_begin(); ++turns) {
    if (due_.empty() || due_.begin()->first > time_.awake()) break;
    auto& [key, state] = *states_.find(due_.begin()->second);
    const std::uint64_t owner = owner_among(all, state.slot->key_hash);
    const bool doubts_itself = state.silent_since && !state.silence_confirmed;
    if (owner == settings_.origin.node || doubts_itself ||
        std::ranges::count(distant, owner, &model::Origin::node) > 0) {
      begin_round(key, state, peers);
    } else {
      state.failures = state.passes = 0;
      state.tallies = {};
      state.passed_in_isolation = false;
      // The owner may die before the first result.
      const bool awaits = awaits_first_check(state.slot->entry->record);
      schedule(key, state, awaits ? time_.awake() + Membership::silence_max : next_turn(state));
    }
  }
  rounds_.pass_time();
  conclude_rounds();
  tell_peers();
  // When its link came up, a node without data did not have the instances.
  std::erase_if(starting_, [this](const model::Origin& peer) {
    const Membership::Member* member = membership_.find(peer);
    if (member != nullptr && member->ready) tell_of_silence(peer);
    return member == nullptr || member->ready;
  });
}

peer::CheckNote Checks::result_note_of(const State& state) const {
  const auto silent_for =
      std::chrono::floor<std::chrono::seconds>(time_.running() - state.silent_since.value_or(time_.running()));
  return {.step = peer::CheckStep::verdict,
          .target = state.target_hash,
          .result = state.last.result,
          .node = state.last.node,
          .witness = state.last.witness,
          .silent_s =
              state.silent_since && state.silence_confirmed ? static_cast<std::uint32_t>(silent_for.count()) + 1 : 0};
}

void Checks::tell_of_silence(const model::Origin& peer) {
  std::vector<std::pair<Key, peer::CheckNote>> notes;
  for (const auto& [key, state] : states_)
    if (state.silent_since && state.silence_confirmed) notes.emplace_back(key, result_note_of(state));
  for (auto& part : in_parts(notes)) outbox_.send(peer, peer::CheckNotes{std::move(part)});
}

void Checks::tell_peers() {
  if (membership_.any_linked())
    for (auto& part : in_parts(to_tell_)) outbox_.send_all(peer::CheckNotes{std::move(part)});
  to_tell_.clear();
  tell_reports();
}

/// Before an instance is hidden, all nodes are asked. Afterwards they take turns.
void Checks::begin_round(const Key& key, State& state, std::vector<model::Origin> witnesses) {
  schedule(key, state, std::nullopt);
  state.began_in_isolation = is_isolated();
  const Record& record = state.slot->entry->record;
  const bool is_hidden = (is_unreachable(record) && !awaits_first_check(record)) || is_silent_for_long(state);
  if (is_hidden && state.passes == 0 && witnesses.size() > 1)
    witnesses = {witnesses[state.rounds++ % witnesses.size()]};
  const std::uint8_t skipped =
      state.tallies.begin_round(state.target, clock_of_turns(state), state.silent_since.has_value());
  rounds_.begin(key, state.target, skipped, std::move(witnesses));
}

/// The peers that can run a check.
std::vector<model::Origin> Checks::candidates() const {
  std::vector<model::Origin> out;
  for (const auto& [node, member] : membership_.members())
    if (member.linked && member.ready && membership_.is_reachable(node, time_.running())) out.push_back(member.origin);
  return out;
}

/// The peers that are alive, but whose results do not arrive here.
std::vector<model::Origin> Checks::peers_without_working_link() const {
  std::vector<model::Origin> out;
  for (const auto& [node, member] : membership_.members()) {
    const bool is_only_relayed = membership_.is_reachable(node, time_.running()) &&
                                 (!member.linked || time_.running() - member.last_beacon > Membership::silence_max);
    if (is_only_relayed || membership_.has_unproven_link(member.origin)) out.push_back(member.origin);
  }
  return out;
}

std::uint64_t Checks::owner_among(const std::vector<model::Origin>& peers, std::uint64_t hash) const {
  const auto rank = [&](std::uint64_t node) { return XXH3_64bits_withSeed(nullptr, 0, hash ^ node); };
  std::uint64_t best = settings_.origin.node;
  for (const model::Origin& peer : peers)
    if (rank(peer.node) > rank(best)) best = peer.node;
  return best;
}

void Checks::schedule(const Key& key, State& state, std::optional<Monotonic> due) {
  if (state.due) due_.erase({*state.due, key});
  state.due = due;
  if (due) due_.emplace(*due, key);
}

/// Each instance has its own place in the interval, so that instances that registered together are not checked
/// together.
Monotonic Checks::clock_of_turns(const State& state) const {
  const Monotonic span = state.target.is_named ? std::chrono::milliseconds(model::CheckOptions::interval_max_ms)
                                               : state.target.check.interval();
  const auto offset = static_cast<Monotonic::rep>(state.slot->key_hash % static_cast<std::uint64_t>(span.count()));
  return time_.awake() + Monotonic(offset);
}

Monotonic Checks::next_turn(const State& state) const {
  return time_.awake() + until_next_turn(state.target, clock_of_turns(state));
}

void Checks::hurry(const Slot& slot) {
  State& state = *by_slot_.at(&slot);
  state.is_hurried = !state.due;
  if (state.due) schedule(slot.key(), state, time_.awake());
}

Monotonic Checks::interval(const Slot& slot) const {
  return std::chrono::seconds(state_of(slot).target.check.interval_s);
}

}  // namespace muster::core
