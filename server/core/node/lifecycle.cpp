#include "server/core/node/lifecycle.hpp"

#include <memory>
#include <utility>

#include "server/core/encoding/dated_writes.hpp"
#include "server/core/encoding/fields.hpp"
#include "server/core/values/replacement.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::core {

void Lifecycle::revive(Slot& slot) {
  slot.other_hosts.forget();
  tombstones_.drop(slot);
}

void Lifecycle::follow_write(Slot& slot, const Record* before) {
  const bool checked = is_checked(slot.entry->record), was_checked = before != nullptr && is_checked(*before);
  if (checked && !was_checked) leases_.release(slot);
  if (checked || was_checked) checks_.written(slot);
  leases_.update_scopes(slot, before);
  detector_.written(slot, before);
  budget_.written(slot);
}

void Lifecycle::evict(Slot& slot, Cause cause) {
  Tombstone tombstone;
  tombstone.evicted = records_.next_version(slot.entry->record);
  tombstone.why = cause;
  tombstone.evicted_home = slot.entry->record.home.version;
  remove(slot, tombstone, /*via_gateway=*/false, /*bars=*/false);
}

void Lifecycle::remove(Slot& slot, const Tombstone& tombstone, bool via_gateway, bool bars) {
  Record record = slot.entry->record;
  const Cause cause = tombstone.cause();
  Tombstone named = tombstone;
  (cause == Cause::cancelled ? named.cancelled_by : named.evicted_by) = records_.by();
  Record ended;
  ended.tombstone = std::make_shared<const Tombstone>(std::move(named));
  record = merge(record, ended);
  if (!bars && !is_checked(record)) set_end_without_bar(record, slot.entry->record);
  if (via_gateway) field::cancel_by_gateway.set(record, tombstone.cancelled);
  if (tombstone.cancelled) keep_date_of_cancel(record, slot.entry->record);
  end_and_settle_override(slot, std::move(record), tombstone);
}

void Lifecycle::cancel_by_time(Slot& slot, const Cancel& command) {
  const Record& before = slot.entry->record;
  const Version version = records_.next_version(before);
  const std::string& by = !slot.live && is_cancelled(before) ? before.tombstone->cancelled_by : records_.by();
  Record ended = dated_cancel(before, version, command.as_of_ms.value_or(time_of(version)), by);
  if (command.ends_maintenance) end_unseen_override(ended, Purpose::instance_maintenance, version);
  if (slot.live) return end_and_settle_override(slot, merge(before, ended), *ended.tombstone);
  leases_.forget(slot);
  records_.replace_quietly(slot, merge(before, ended));
  remember_end(slot, settings_.tombstone_retention);
}

bool Lifecycle::undo_cancel(Slot& slot) {
  if (!tombstones_.can_be_restored(*slot.entry) || is_checked(slot.entry->record)) return false;
  records_.set_field(slot, field::restored);
  remember_end(slot, settings_.tombstone_retention);
  return true;
}

/// A status ends with its instance. Drains stay, unless there is no room for further ones without an instance.
void Lifecycle::end_and_settle_override(Slot& slot, Record record, const Tombstone& tombstone) {
  const bool full =
      overrides_.orphaned().size() >= settings_.limits.orphaned_overrides || !budget_.has_room_for_orphans();
  const bool was_out = unowned_value(slot.entry->record).value_or(Status::up) != Status::up;
  record = records_.edited(std::move(record), [&](Draft& ended) {
    if (override_value(ended) && (full || has_status_override(ended) || is_ended_by_request(ended, *ended.override_)))
      ended.end_override(tombstone.version());
    if (full) ended.end_owned_drains_before(tombstone.version());
    if (was_out && !override_value(ended) && tombstone.cancelled) field::was_out.set(ended, tombstone.cancelled);
  });
  end(slot, std::move(record), tombstone.cause());
}

void Lifecycle::end(Slot& slot, Record record, Cause cause) {
  if (is_checked(slot.entry->record)) checks_.end(slot);
  detector_.ended(slot);
  budget_.ending(slot);
  const Monotonic counts_on = leases_.end(slot, cause);
  records_.end(slot, std::move(record), cause);
  remember_end(slot, counts_on.count() ? counts_on : settings_.tombstone_retention);
}

void Lifecycle::remember_end(Slot& slot, Monotonic span) {
  tombstones_.keep(slot, span);
  if (tombstones_.is_only_for_archive(slot, settings_.tombstone_retention)) {
    shrink_for_archive(slot);
    tombstones_.archive(slot);
  }
  overrides_.update(slot);
}

void Lifecycle::keep_end_of_override(Slot& slot) {
  if (slot.live) return;
  tombstones_.has(slot) ? tombstones_.count_again(slot) : remember_end(slot, settings_.tombstone_retention);
}

void Lifecycle::forget(Slot& slot) {
  tombstones_.drop(slot);
  leases_.forget(slot);
  slot.unlink();
  records_.forget(slot);
}

void Lifecycle::shrink_for_archive(Slot& slot) {
  const Record& record = slot.entry->record;
  // A bare removal is small, however large its instance was. But a successor may still inherit the patches.
  if (tombstones_.archive_bytes() >= settings_.limits.memory.whole_archive_bytes && record.registration &&
      removed_ms(record) != 0 && !record.metadata_overrides)
    records_.forget_instance(slot);
}

void Lifecycle::archive_or_forget(Slot& slot) {
  leases_.forget(slot);
  shrink_for_archive(slot);
  if (!tombstones_.archive(slot)) forget(slot);
}

void Lifecycle::trim_tombstones() {
  const CoreLimits& limits = settings_.limits;
  while (tombstones_.size() > limits.tombstones) archive_or_forget(tombstones_.oldest());
  while (Slot* slot = tombstones_.oldest_archived_above(limits.archived_tombstones)) forget(*slot);
  if (tombstones_.bytes() > limits.memory.tombstone_bytes || tombstones_.archive_bytes() > limits.memory.archive_bytes)
      [[unlikely]]
    free_ended_records();
}

/// A removed instance stays in memory with its tombstone, and in the log of changes. A long rollout would fill the
/// memory with those, so both go before their retention ends. Readers that need a dropped change get whole lists.
void Lifecycle::free_ended_records() {
  const MemoryLimits& limits = settings_.limits.memory;
  while (tombstones_.bytes() > limits.tombstone_bytes || tombstones_.archive_bytes() > limits.archive_bytes) {
    Slot& slot = tombstones_.archive_bytes() > limits.archive_bytes ? tombstones_.next_archived_to_forget()
                                                                    : tombstones_.oldest();
    const std::uint64_t change = slot.change;
    archive_or_forget(slot);
    records_.drop_changes_until(change);
  }
}

}  // namespace muster::core
