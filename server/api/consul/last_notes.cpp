#include "server/api/consul/last_notes.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <vector>

#include "server/core/merge/check_parts.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::api::consul {
namespace {

/// The default of Consul's check_update_interval.
constexpr std::uint64_t passing_note_period_ms = 300'000;
/// Somebody is looking for the reason of a failure, perhaps at another node.
constexpr core::Monotonic failing_note_period = std::chrono::minutes(1);
constexpr int failing_notes_at_once = 5;

}  // namespace

bool LastNotes::may_store(Held& held, model::CheckState state) {
  const core::Monotonic now = registry_.monotonic();
  if (state == model::CheckState::passing)
    return registry_.core().version_ms(now) >= core::time_of(held.of_result) + passing_note_period_ms;
  const core::Monotonic until = std::max(held.paid_until, now) + failing_note_period;
  if (until > now + failing_notes_at_once * failing_note_period) return false;
  held.paid_until = until;
  return true;
}

bool LastNotes::hold_back(const core::Entry& entry, const model::Check& stored, const core::CheckReport& report) {
  if (report.state != stored.state) return false;
  if (report.note == stored.note) {
    if (const auto known = held_.find({entry.key(), stored.id}); known != held_.end()) known->second.note.reset();
    return false;
  }
  if (held_.size() > 2 * size_after_forgetting_) forget_removed();
  Held& held = held_[{entry.key(), stored.id}];
  held.note = report.note;
  held.of_result = core::version_of_result(entry.record, stored.id);
  return !may_store(held, report.state);
}

core::EntryPtr LastNotes::applied_to(core::EntryPtr entry) const {
  const core::Key key = entry->key();
  auto place = held_.lower_bound({key, ""});
  if (place == held_.end() || place->first.first != key) return entry;
  std::vector<model::Check> checks = core::checks_of(entry->record);
  for (model::Check& check : checks) {
    place = held_.find({key, check.id});
    if (place != held_.end() && place->second.of_result == core::version_of_result(entry->record, check.id))
      check.note = place->second.note.value_or(check.note);
  }
  auto copy = std::make_shared<core::Entry>(*entry);
  core::set_checks(copy->record, checks);
  return copy;
}

void LastNotes::forget_removed() {
  std::erase_if(held_, [this](const auto& item) {
    const core::EntryPtr entry = registry_.core().instance(item.first.first).entry;
    return !entry || std::ranges::count(core::checks_of(entry->record), item.first.second, &model::Check::id) == 0;
  });
  size_after_forgetting_ = held_.size();
}

}  // namespace muster::api::consul
