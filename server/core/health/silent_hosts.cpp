#include "server/core/health/silent_hosts.hpp"

#include <algorithm>
#include <chrono>

#include "server/core/base/guesses.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::core {
namespace {

using peer::PortStep;

constexpr unsigned failures_to_hide = 3, failures_to_confirm = 2;
/// The probe that decides begins at least this long after the roll call has passed. If this node has been blind, the
/// hosts do not all become reachable in the same moment.
constexpr Monotonic after_roll_call{1'000'000};
/// Roll calls, and probes twice a second, begin this long before the instance can be hidden. By default, that is at
/// once.
constexpr Monotonic deciding_time{3'500'000};
/// The time between the probes of a hidden instance, and between two questions to the peers.
constexpr Monotonic follow_up_period{2'000'000};
/// A node tells its peers this often what it hides. For this time after a peer has returned, it does so twice a second.
constexpr Monotonic repeat_period{10'000'000};
/// A lease or TTL that is longer than this gets proportionally more patience.
constexpr std::uint32_t usual_lease_s = 90;
/// For how long a signal of this node counts, beyond the patience. After that, a lease or check is overdue anyway.
constexpr Monotonic signal_memory{120'000'000};
/// For how long a node counts as just started. It cannot probe all instances yet, so it hides what its peers hide until
/// it gets an answer.
constexpr Monotonic starting_time{10'000'000};
/// The pause between reviews grows with the number of suspects, so that they take a small share of a core.
constexpr Monotonic review_pause_per_suspect{20};

/// One that is drained or idle is watched too, since no further signal would come when it is needed again.
bool may_get_calls(const Slot& slot) {
  const Record& record = slot.entry->record;
  return slot.would_be_up() || (record.registration->reported == Status::up && !is_unreachable(record));
}

bool is_hidden(const Slot& slot) {
  return slot.port.is_on_silent_host();
}

}  // namespace

bool SilentHosts::is_enabled() const {
  const SelfPreservationSettings& preservation = settings_.self_preservation;
  return settings_.crash_detection.enabled && settings_.crash_detection.silence.count() > 0 && preservation.enabled &&
         preservation.floor_percent < 100;
}

// --- signals

Monotonic SilentHosts::patience_for(const Slot& slot) const {
  const Record& record = slot.entry->record;
  const std::uint32_t lease_s = is_checked(record) ? checks_.ttl_s(slot) : record.registration->lease.duration_s;
  return Monotonic(settings_.crash_detection.silence) * std::max(lease_s, usual_lease_s) / usual_lease_s;
}

/// Returns null if the instance needs no watching.
SilentHosts::Suspect* SilentHosts::suspect(Slot& slot, Monotonic silent_since) {
  if (!may_get_calls(slot)) return nullptr;
  Suspect& out = suspects_[slot.key_hash];
  if (!slot.port.is_suspected()) {
    // A write from before the silence may arrive later, from a peer that was away.
    const WallMs silent_since_ms = time_.trusted().ms() - (time_.running() - silent_since).count() / 1000;
    out = {.silent_since = silent_since,
           .patience = patience_for(slot),
           .home_clock = std::max(slot.entry->record.home.version.clock, HybridClock::clock_at(silent_since_ms))};
    ports_.set_suspected(slot, true);
  }
  return &out;
}

void SilentHosts::receive(const SilenceSignals::Signal& signal) {
  Slot& slot = *signal.slot;
  Suspect* const suspected = ports_.target(slot) ? suspect(slot, signal.silent_since) : nullptr;
  if (suspected == nullptr) return;
  suspected->decides = true;
  suspected->until = time_.running() + suspected->patience + signal_memory;
  if (ports_.look_at(slot)->failures == 0) ports_.probe_by(slot, time_.running(), Looks::Priority::suspect);
}

void SilentHosts::receive(const HostSilence& event) {
  if (!event.is_silent) {
    for (Slot* slot : catalog_.addresses().at(event.address))
      if (slot->port.is_suspected()) ports_.note_answer(*slot);
  } else if (is_enabled()) {
    for (const auto& signal : signals_.of_connection(event)) receive(signal);
  }
}

// --- answers

std::vector<Slot*> SilentHosts::take_answers() {
  std::vector<Slot*> shown;
  for (const std::uint64_t key_hash : ports_.take_answered()) {
    Slot* slot = catalog_.find_live(key_hash);
    if (slot == nullptr) continue;
    if (slot->entry->presumed_dead()) shown.push_back(slot);
    const auto node = slot->port.is_suspected() ? decltype(suspects_)::node_type() : suspects_.extract(key_hash);
    if (node && node.mapped().peers_await_answer) notes_.add(*slot, PortStep::answered);
    // A check or a probe that has timed out counts against an overdue instance until it passes.
    if (!node || !node.mapped().has_failed || !slot->is_overdue()) continue;
    is_checked(slot->entry->record) ? checks_.hurry(*slot) : ports_.probe_by(*slot, time_.running());
  }
  return shown;
}

// --- peers

void SilentHosts::receive(const model::Origin& peer, const peer::PortNotes& message) {
  for (const auto& [key, note] : message.notes) {
    Slot* slot = catalog_.find(key.service, key.id);
    if (slot != nullptr && slot->live)
      receive(peer, *slot, note);
    else if (note.step == PortStep::ask)
      notes_.add(key, PortStep::confirm);
  }
}

void SilentHosts::receive(const model::Origin& peer, Slot& slot, const peer::PortNote& note) {
  const auto place = slot.port.is_suspected() ? suspects_.find(slot.key_hash) : suspects_.end();
  if (note.step == PortStep::found_dead) return;  // that is for ReturningPeers
  if (note.step == PortStep::answered) {
    if (place == suspects_.end()) return;
    // The news that it is hidden may have crossed the answer.
    place->second.peers_await_answer = is_hidden(slot);
    return ports_.note_answer(slot);
  }
  if (note.step == PortStep::confirm) {
    if (place != suspects_.end() && std::ranges::count(place->second.confirmed_by, peer.node) == 0)
      place->second.confirmed_by.push_back(peer.node);
    return;
  }
  const bool is_new = !slot.port.is_suspected();
  Suspect* const suspected =
      may_get_calls(slot) && ports_.take_word(slot, note) ? suspect(slot, time_.running()) : nullptr;
  if (suspected == nullptr) {
    if (note.step == PortStep::ask) notes_.add(slot, PortStep::confirm);  // this node has no objection
    return;
  }
  suspected->peers_await_answer = true;
  suspected->until = std::max(suspected->until, time_.running() + 2 * repeat_period);
  if (note.step == PortStep::ask) suspected->owes_reply = true;
  if (note.step == PortStep::hidden) suspected->is_hidden_at_peer = true;
  if (is_new || note.step == PortStep::ask) ports_.probe_by(slot, time_.running(), Looks::Priority::suspect);
}

bool SilentHosts::has_peer_just_returned() const {
  return std::ranges::any_of(membership_.members(), [this](const auto& item) {
    return item.second.linked &&
           time_.running() < std::max(item.second.returned, item.second.linked_at) + repeat_period;
  });
}

// --- decisions

std::vector<Slot*> SilentHosts::pass_time() {
  std::vector<Slot*> changed = take_answers();
  if (is_enabled())
    for (const auto& signal : signals_.take(silent_ > 0)) receive(signal);
  else
    signals_.discard();
  if (time_.running() >= next_review_) review(changed);
  // When probes are scarce, neither the suspects nor the roll calls may starve.
  do_roll_calls_come_first_ = !do_roll_calls_come_first_;
  if (do_roll_calls_come_first_ && !ports_.has_backlog(Looks::Priority::lease)) roll_calls_.begin_probes();
  notes_.send_to_all();
  return changed;
}

bool SilentHosts::goes_on(const Slot& slot, const Suspect& suspect) const {
  return slot.port.is_suspected() && may_get_calls(slot) &&
         (is_hidden(slot) || slot.is_overdue() || time_.running() < suspect.until);
}

bool SilentHosts::is_silent(const Slot& slot) const {
  return is_hidden(slot) || ports_.look_at(slot)->failures > 0;
}

void SilentHosts::review(std::vector<Slot*>& changed) {
  const Monotonic now = time_.running();
  next_review_ = now + review_pause_per_suspect * std::ssize(suspects_);
  std::vector<Reviewed> all;
  std::size_t silent = 0, found_dead = 0;
  for (auto next = suspects_.begin(); next != suspects_.end();) {
    const auto place = next++;
    Suspect& suspect = place->second;
    Slot* slot = catalog_.find_live(place->first);
    if (slot == nullptr || !goes_on(*slot, suspect)) {
      if (slot != nullptr && slot->port.is_suspected()) ports_.set_suspected(*slot, false);
      if (slot != nullptr && slot->entry->presumed_dead()) changed.push_back(slot);
      suspects_.erase(place);
    } else if (slot->entry->record.home.version.clock > suspect.home_clock) {
      suspect.peers_await_answer = false;  // they get this write too, and their suspicion may be newer than it
      ports_.note_answer(*slot);
    } else {
      all.push_back({slot, &suspect, slot->service->revision});
      if (!slot->would_be_up()) continue;
      if (slot->port.was_found_dead())
        ++found_dead;
      else if (is_silent(*slot))
        ++silent;
    }
  }
  const bool is_registry_well = !all.empty() && is_enabled() &&
                                roll_calls_.are_few(silent, catalog_.up() + catalog_.presumed_dead() - found_dead);
  silent_ = silent;
  std::ranges::stable_sort(all, {}, &Reviewed::revision);
  for (auto first = all.begin(); first != all.end();) {
    const auto end = std::ranges::upper_bound(first, all.end(), first->revision, {}, &Reviewed::revision);
    review_service({first, end}, is_registry_well);
    first = end;
  }
  for (const auto& [slot, suspect, revision] : all)
    if (slot->would_be_up() && is_hidden(*slot) != slot->entry->presumed_dead()) changed.push_back(slot);
  roll_calls_.forget_unused(now);
}

void SilentHosts::review_service(std::span<const Reviewed> suspects, bool is_registry_well) {
  std::size_t silent = 0;
  bool needs_roll_call = false;
  Monotonic last_first_failure = never;
  for (const auto& [slot, suspect, revision] : suspects) {
    if (slot->port.was_found_dead() || !(is_silent(*slot) || suspect->is_hidden_at_peer)) continue;
    silent += is_silent(*slot) && counts_in_roll_call(*slot) ? 1U : 0U;
    const bool is_deciding =
        suspect->decides && time_.running() >= suspect->silent_since + suspect->patience - deciding_time;
    needs_roll_call = needs_roll_call || is_deciding || is_hidden(*slot) || suspect->is_hidden_at_peer;
    if (is_deciding && !is_hidden(*slot))
      last_first_failure = std::max(last_first_failure, ports_.look_at(*slot)->first_failure);
  }
  RollCalls::Status roll{is_registry_well ? RollCalls::Result::pending : RollCalls::Result::failed};
  if (is_registry_well && needs_roll_call)
    roll = roll_calls_.review(*suspects.front().slot->service, silent, last_first_failure);
  for (const auto& [slot, suspect, revision] : suspects) review_suspect(*slot, *suspect, roll);
}

void SilentHosts::review_suspect(Slot& slot, Suspect& suspect, RollCalls::Status roll) {
  const Look look = *ports_.look_at(slot);
  suspect.has_failed = look.failures > 0;
  if (suspect.owes_reply) reply_to_peers(slot, suspect);
  if (is_hidden(slot) || slot.entry->presumed_dead())
    ports_.probe_by(slot, look.last_probe + follow_up_period, Looks::Priority::spare);
  if (!is_hidden(slot)) report_timeouts(slot, suspect);

  // Liveness has the last word once it has found the instance dead, or has spared it before any node hid it.
  const bool is_spared = !is_hidden(slot) && !suspect.is_hidden_at_peer && slot.lateness.doubt() == Doubt::failing;
  if (slot.port.was_found_dead() || is_spared) return start_over(slot, suspect);
  const bool trusts_peer = suspect.is_hidden_at_peer && time_.running() - began_ < starting_time && is_enabled();
  if (roll.result == RollCalls::Result::failed && !trusts_peer) return start_over(slot, suspect);

  const bool agrees =
      trusts_peer || (roll.result == RollCalls::Result::passed && (suspect.has_failed || !can_probe(slot)));
  if (!is_hidden(slot) && suspect.is_hidden_at_peer && agrees) hide(slot, suspect);
  if (is_hidden(slot)) return report_hiding(slot, suspect);
  if (!suspect.decides || !suspect.has_failed) return;
  if (suspect.roll_passed == never && roll.result == RollCalls::Result::passed && roll.began >= look.first_failure) {
    suspect.roll_passed = time_.running();
    suspect.last_note = never;
    suspect.confirmed_by.clear();
  }
  decide(slot, suspect);
}

/// Shows the instance. It is no longer probed often, so its silence must be proven anew before it is hidden again.
void SilentHosts::start_over(Slot& slot, Suspect& suspect) {
  suspect.silent_since = time_.running();
  suspect.roll_passed = never;
  suspect.is_hidden_at_peer = false;
  PortWatch::set_on_silent_host(slot, false);
}

/// The peers need to know how much of the registry is silent. They remember that for as long as a lease is overdue.
void SilentHosts::report_timeouts(const Slot& slot, Suspect& suspect) {
  const bool has_timed_out = suspect.decides && suspect.has_failed && !ports_.look_at(slot)->was_refused;
  const bool is_due =
      !suspect.peers_await_answer || (!slot.is_overdue() && time_.running() >= suspect.last_note + repeat_period);
  if (has_timed_out && is_due) ask_peers(slot, suspect);
}

void SilentHosts::report_hiding(const Slot& slot, Suspect& suspect) {
  const Monotonic period = has_peer_just_returned() ? PortWatch::retry_period : repeat_period;
  if (time_.running() < suspect.last_note + period) return;
  suspect.last_note = time_.running();
  notes_.add(slot, PortStep::hidden);
}

bool SilentHosts::can_probe(const Slot& slot) const {
  return ports_.target(slot) && !ports_.look_at(slot)->was_untried;
}

void SilentHosts::ask_peers(const Slot& slot, Suspect& suspect) {
  suspect.last_note = time_.running();
  suspect.peers_await_answer = true;
  notes_.add(slot, PortStep::ask);
}

void SilentHosts::reply_to_peers(const Slot& slot, Suspect& suspect) {
  const Look& look = *ports_.look_at(slot);
  const bool is_recent = look.last_failure >= time_.running() - follow_up_period;
  if ((look.failures < failures_to_confirm || !is_recent) && can_probe(slot))
    return ports_.probe_by(slot, look.last_probe + PortWatch::retry_period, Looks::Priority::suspect);
  suspect.owes_reply = false;
  notes_.add(slot, PortStep::confirm);
}

/// Hides a suspect of this node whose probes fail, or plans the next step.
void SilentHosts::decide(Slot& slot, Suspect& suspect) {
  const Monotonic now = time_.running();
  const Look look = *ports_.look_at(slot);
  const bool has_roll_call = suspect.roll_passed != never;
  const Monotonic decisive = std::max(suspect.silent_since + suspect.patience, suspect.roll_passed + after_roll_call);
  const bool is_proven = has_roll_call && look.failures >= failures_to_hide && look.last_failure >= decisive;
  if (is_proven && !look.was_refused && is_confirmed(suspect) && applies(Guess::silent_host))
    return hide(slot, suspect);
  if (has_roll_call && !look.was_refused && now >= suspect.last_note + follow_up_period && !is_confirmed(suspect))
    ask_peers(slot, suspect);
  const bool needs_failure = has_roll_call ? !is_proven : look.failures < failures_to_hide;
  const bool is_pressing = needs_failure && !look.was_refused && now >= decisive - deciding_time;
  Monotonic next = look.last_probe + (is_pressing ? PortWatch::retry_period : follow_up_period);
  if (next < decisive && decisive - next < PortWatch::retry_period) next = decisive;
  ports_.probe_by(slot, next, is_pressing ? Looks::Priority::suspect : Looks::Priority::spare);
}

/// A peer that runs but has no link to this node cannot be asked, and may reach the instance.
bool SilentHosts::is_confirmed(const Suspect& suspect) const {
  if (settings_.peers > 1 && membership_.isolated(settings_.peers, time_.running()) && !membership_.all_have_ended())
    return false;
  return std::ranges::all_of(membership_.members(), [&](const auto& item) {
    return item.second.left || !membership_.is_reachable(item.first, time_.running()) ||
           std::ranges::count(suspect.confirmed_by, item.first) > 0;
  });
}

void SilentHosts::hide(Slot& slot, Suspect& suspect) {
  PortWatch::set_on_silent_host(slot, true);
  suspect.decides = suspect.peers_await_answer = true;
  suspect.last_note = time_.running();
  if (!suspect.is_hidden_at_peer) notes_.add(slot, PortStep::hidden);
}

}  // namespace muster::core
