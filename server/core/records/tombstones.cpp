#include "server/core/records/tombstones.hpp"

#include <algorithm>

#include "server/core/base/rules.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/core/values/replacement.hpp"

namespace muster::core {
namespace {

constexpr Monotonic check_period{60'000'000};  ///< how often a node checks whether all peers know of a delete

std::uint32_t memory_of_ended(const Slot& slot) {
  constexpr std::size_t tombstone_bytes = 250;
  const std::size_t name_bytes = slot.service->name->size();
  const std::size_t of_service = slot.service->slots == 1 ? service_overhead_bytes + 2 * name_bytes : 0;
  return static_cast<std::uint32_t>(memory_of(*slot.entry) + tombstone_bytes + slot.entry->id.size() + name_bytes +
                                    of_service);
}

/// A bare removal has lost its registration, but still names the home.
bool was_ever_registered(const Record& record) {
  return record.registration || record.home.version;
}

}  // namespace

void Tombstones::keep(Slot& slot, Monotonic span) {
  drop(slot);
  slot.ended_ = time_.running();
  slots_.emplace_hint(slots_.end(), place_of(slot), &slot);
  by_service_[*slot.service->name].insert(&slot);
  slot.ended_bytes_ = memory_of_ended(slot);
  bytes_ += slot.ended_bytes_;
  schedule(slot, span);
}

void Tombstones::count_again(Slot& slot) {
  std::size_t& sum = slot.archived ? archive_bytes_ : bytes_;
  sum -= std::exchange(slot.ended_bytes_, memory_of_ended(slot));
  sum += slot.ended_bytes_;
}

void Tombstones::drop(Slot& slot) {
  if (!has(slot)) return;
  const Place place = place_of(slot);
  (slot.archived ? archive_bytes_ : bytes_) -= std::exchange(slot.ended_bytes_, 0);
  if (!std::exchange(slot.archived, false))
    slots_.erase(place);
  else if (archived_.erase(place) == 0)
    archived_unknown_.erase(place);
  const auto of_service = by_service_.find(*slot.service->name);
  of_service->second.erase(&slot);
  if (of_service->second.empty()) by_service_.erase(of_service);
}

bool Tombstones::archive(Slot& slot) {
  const Record& record = slot.entry->record;
  const bool was_checked = (record.registration && is_checked(record)) || removed_ms(record) != 0;
  if (slot.archived || !was_checked || age(slot) >= absence_max || !applies(Rule::removals_are_archived)) return false;
  slots_.erase(place_of(slot));
  slot.archived = true;
  bytes_ -= std::exchange(slot.ended_bytes_, memory_of_ended(slot));
  archive_bytes_ += slot.ended_bytes_;
  if (!override_value(record)) slot.ended_ = time_.running() - age(slot);  // so a restart keeps the order
  (was_ever_registered(record) ? archived_ : archived_unknown_).emplace(place_of(slot), &slot);
  wheel_.set(slot, time_.running() + absence_max - age(slot));
  return true;
}

Slot& Tombstones::next_archived_to_forget() const {
  return *(archived_unknown_.size() >= archived_.size() ? archived_unknown_ : archived_).begin()->second;
}

bool Tombstones::is_only_for_archive(const Slot& slot, Monotonic retention) const {
  const Record& record = slot.entry->record;
  return is_removal_of_unknown(record) || (record.registration && is_checked(record) && age(slot) > retention);
}

bool Tombstones::can_be_restored(const Entry& entry) const {
  return age(entry.record) < restore_time && needs_restore(entry.key(), entry.record);
}

Monotonic Tombstones::age(const Record& record) const {
  const Version end = record.tombstone ? record.tombstone->version() : newest(record);
  return std::chrono::milliseconds(std::max<WallMs>(time_.trusted().ms() - static_cast<WallMs>(time_of(end)), 0));
}

bool Tombstones::may_forget(Slot& slot, std::size_t peers) {
  // A peer that still does not know of the delete after this time is faulty.
  const bool long_dead = time_.running() - slot.ended_ > Membership::member_memory;
  const bool may_return = can_be_restored(*slot.entry) && !is_checked(slot.entry->record);  // those are archived
  if (long_dead || (!may_return && replication_.may_forget(slot.entry->record, peers, time_.running()))) return true;
  wheel_.set(slot, time_.running() + check_period);
  return false;
}

std::vector<EntryPtr> Tombstones::entries() const {
  std::vector<EntryPtr> out;
  out.reserve(slots_.size());
  for (const auto& [place, slot] : slots_) out.push_back(slot->entry);
  return out;
}

std::vector<EntryPtr> Tombstones::with_registration(const std::string& service, std::size_t count_max) const {
  std::vector<EntryPtr> out;
  const auto found = by_service_.find(service);
  if (found == by_service_.end()) return out;
  for (auto place = found->second.begin(); place != found->second.end() && out.size() < count_max; ++place)
    if (const EntryPtr& entry = (*place)->entry; entry->record.registration) out.push_back(entry);
  return out;
}

}  // namespace muster::core
