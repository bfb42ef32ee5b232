#include "server/core/records/overrides.hpp"

#include <algorithm>
#include <cstdlib>

#include "server/core/base/rules.hpp"
#include "server/core/encoding/stored_requests.hpp"

namespace muster::core {
namespace {

/// How often a node checks whether the node that accepted an override has ended it.
constexpr Monotonic end_check_period{1'000'000};
/// How long a node waits for a silent node, which may only be restarting.
constexpr Monotonic home_silence_max{60'000'000};
/// How long it waits for a reachable node that does not end its override.
constexpr std::chrono::hours overdue{24};
constexpr std::chrono::hours orphaned_memory{24};  ///< an override outlives its instance by this time at most
/// A machine that was suspended learns within this time which of its drains others have ended. Writing these again
/// would bring them back.
constexpr Monotonic correction_delay{5'000'000};

}  // namespace

/// A write that changes nothing here is stored too, since it must replace an earlier one that has not arrived yet.
bool Overrides::put(Slot& slot, const Override& override_, const std::string& owner) {
  if (!applies(Rule::repeats_are_writes) && override_.value && override_.value == override_value(slot.entry->record) &&
      override_.reason == slot.entry->record.override_->reason)
    return false;
  return write(slot, [&](Draft& record) { record.set_override(override_, record.next_version(), owner); });
}

bool Overrides::write(Slot& slot, const std::function<void(Draft&)>& change) {
  Record record = records_.edited(slot.entry->record, change);
  const Cause cause = cause_of_override(slot.entry->record, record);
  const Record& before = slot.entry->record;
  const bool changes =
      !slot.live || !same_content(before, record) ||
      (override_value(record) && before.override_->ends_with_cancel != record.override_->ends_with_cancel);
  slot.live&& changes ? records_.modify(slot, std::move(record), cause)
                      : records_.replace_quietly(slot, std::move(record));
  update(slot);
  return changes;
}

const std::pair<const std::string, Overrides::Term>& Overrides::End::first() const {
  return *std::ranges::min_element(terms, {}, [](const auto& item) { return item.second.until; });
}

void Overrides::end(Slot& slot) {
  update(slot);
  const std::string owner = ends_.at(&slot).first().first;
  write(slot, [&](Draft& record) { record.end_override(record.next_version(), owner); });
}

void Overrides::update(Slot& slot) {
  const Record& record = slot.entry->record;
  if (!override_value(record)) {
    const auto found = ends_.find(&slot);
    if (found == ends_.end()) return;
    set_due(slot, found->second, none);
    list_as_absent(slot, false);
    ends_.erase(found);
    return;
  }
  End& end = ends_[&slot];
  const OverridesByOwner all = overrides_by_owner(record);
  std::erase_if(end.terms, [&](const auto& item) { return !all.contains(item.first); });
  for (const auto& [owner, override_] : all)
    if (Term& term = end.terms[owner]; term.version != override_.version) term = {override_.version, until(override_)};
  list_as_absent(slot, !slot.live);
  set_due(slot, end, until(slot, end));
}

void Overrides::list_as_absent(Slot& slot, bool is_absent) {
  const Key key = slot.key();
  const bool is_host = DrainedMachine::of(key).has_value();
  std::map<Key, Slot*>& slots = is_host ? of_hosts_ : orphaned_;
  if (is_absent)
    slots[key] = &slot;
  else if (slots.erase(key) == 0)
    return;
  ++(is_host ? hosts_revision_ : orphaned_revision_);
}

/// Returns the end that the operator set, in monotonic time.
Monotonic Overrides::until(const Override& override_) const {
  if (override_.until_ms == 0) return none;
  const WallMs now = is_own(override_) ? time_.wall_ms() : time_.trusted().ms();
  const WallMs latest = now + std::chrono::milliseconds(model::override_ttl_max).count();
  return time_.monotonic() + std::chrono::milliseconds(std::clamp(override_.until_ms, now, latest) - now);
}

/// Returns the time at which the override of the slot ends. A pause does not count as absence of the instance, which
/// may have returned at another node meanwhile.
Monotonic Overrides::until(const Slot& slot, const End& end) const {
  const Monotonic first = end.first().second.until;
  if (slot.live || (first != none && of_hosts_.contains(slot.key()))) return first;
  const Monotonic absence = time_.awake() - time_.awake_at(slot.ended());
  return std::min<Monotonic>(first, time_.monotonic() - absence + orphaned_memory);
}

std::vector<Slot*> Overrides::with_end() const {
  std::vector<Slot*> out;
  for (const auto& [due, slot] : dues_)
    if (ends_.at(slot).first().second.until != none) out.push_back(slot);
  return out;
}

void Overrides::follow_clock() {
  if (const std::uint64_t corrections = time_.trusted().corrections(); corrections != corrections_) {
    corrections_ = corrections;
    correct_at_ = time_.awake() + correction_delay;
    for (Slot* slot : with_end()) {
      End& end = ends_.at(slot);
      for (const auto& [owner, override_] : overrides_by_owner(slot->entry->record))
        if (!is_own(override_)) end.terms[owner].until = until(override_);
      set_due(*slot, end, until(*slot, end));
    }
  }
  if (time_.awake() < correct_at_ || time_.trusted().in_doubt()) return;
  correct_at_ = none;
  for (Slot* slot : with_end())
    for (const auto& [owner, override_] : overrides_by_owner(slot->entry->record))
      if (override_.until_ms != 0) correct_end(*slot, owner, override_);
}

/// Only this node knows how long its drain has left. Others, and its own next boot, go by the end in the record.
void Overrides::correct_end(Slot& slot, const std::string& owner, const Override& before) {
  const WallMs left_ms = (ends_.at(&slot).terms.at(owner).until - time_.monotonic()).count() / 1000;
  const WallMs until_ms = time_.wall_ms() + left_ms;
  if (!is_own(before) || before.ends_with_cancel || left_ms <= 0) return;
  if (!owner.empty() && is_drain_from_host(before)) return;  // it follows the drain of its host
  if (std::abs(until_ms - before.until_ms) <= TrustedClock::step_max_ms) return;
  Override corrected = before;
  corrected.until_ms = until_ms;
  put(slot, corrected, owner);
}

void Overrides::set_due(Slot& slot, End& end, Monotonic due) {
  if (end.due == due) return;
  if (end.due != none) dues_.erase({end.due, slot.key()});
  end.due = due;
  if (due != none) dues_.emplace(std::pair(due, slot.key()), &slot);
}

Slot* Overrides::next_due() {
  const Monotonic now = time_.monotonic();
  while (!dues_.empty() && dues_.begin()->first.first <= now) {
    Slot& slot = *dues_.begin()->second;
    End& end = ends_.at(&slot);
    if (const Monotonic after_pause = until(slot, end); after_pause > now) {
      set_due(slot, end, after_pause);
      continue;
    }
    const auto home = membership_.members().find(end.first().second.version.origin.node);
    const bool others_end_it = home != membership_.members().end() &&
                               time_.running() - home->second.last_message <= home_silence_max &&
                               until(slot, end) >= now - overdue;
    if (!others_end_it) return &slot;
    set_due(slot, end, now + end_check_period);
  }
  return nullptr;
}

}  // namespace muster::core
