#include "server/core/node/merge_corrections.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "server/core/base/rules.hpp"
#include "server/core/values/failure_notes.hpp"
#include "server/core/values/inheritance.hpp"
#include "server/core/values/metadata_undo.hpp"
#include "server/core/values/owner_writes.hpp"
#include "server/core/values/registration_parts.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::core {

namespace {

/// Whether the instance has registered again at a node that did not know of its cancel, and so still has patches or a
/// status that should have ended with it.
bool has_missed_cancel(const Record& record) {
  if (!record.tombstone || !is_live(record) || !applies(Rule::old_metadata_ends)) return false;
  const Version cancel = record.tombstone->cancelled;
  if (cancel <= end_of_last_life(record) || owners_version(record) < cancel) return false;
  // The cancel was for an older process, if this one had started before it and is not fenced by it.
  const Incarnation started = record.registration->incarnation;
  if (!is_checked(record) && started > record.tombstone->fenced + 1 && started < HybridClock::physical_ms(cancel))
    return false;
  return !keys_patched_before(record, cancel).empty() ||
         (has_status_override(record) && first_set(*record.override_) < cancel);
}

}  // namespace

void MergeCorrections::apply(const Slot& slot, Record& record) {
  if (const Record& before = slot.entry->record;
      before.extensions && end_of_last_life(record) > end_of_last_life(before))
    keep_ends_of_drains(record, before, records_.next_version(record));
  if (has_ended_override(record)) clear_override(record, records_.next_version(record));
  if (!record.registration) return;
  if (record.extensions) end_rewrite_of_removed(slot, record);
  if (record.tombstone) undo_earlier_cancel(record);
  if (slot.live && !is_live(record)) keep_restarted_lease(slot.entry->record, record);
  // Only as it happens: an upgrade must not change weights, or put instances back into service.
  if (const Record& before = slot.entry->record;
      has_missed_cancel(record) && newest(before) && !has_missed_cancel(without_owned_drains(before)))
    end_earlier_life(record);
  if (is_heir(record) && is_live(record))
    inherit_at_merge(record, without_owned_drains(slot.entry->record), records_.next_version(record));
  if (!is_checked(record)) return;
  if (!is_live(record)) undo_automatic_removal(slot, record);
  if (!is_live(record)) return;
  if (apply_parts(record)) set_rewrite_version(record, records_.next_version(record));
  if (const Record merged = record;
      slot.live && is_checked(slot.entry->record) && checks_.apply_later_reports(slot, record))
    rewrite_registration(record, merged, records_.next_version(record));
  if (!is_unreachable(record)) return;
  // No check would ever end the failure of one that was removed at the same time.
  if (!can_be_run(check_target_of(*record.registration->payload)) ||
      (slot.live && is_checked(slot.entry->record) && checks_.fails_only_behind_partition(slot, record)))
    set_check_passed(record, records_.next_version(record));
}

/// A node that has missed a removal may write a status or a result into the registration. If the removal is forgotten,
/// that would register the instance again. It shows in that this node once knew the real registration, and no longer
/// has it.
void MergeCorrections::end_rewrite_of_removed(const Slot& slot, Record& record) {
  const Version base = base_of_rewrite(record);
  if (!base || !is_live(record) || !replication_.known().covers(base) || !applies(Rule::rewrites_do_not_register))
    return;
  Tombstone tombstone;
  Record ended;
  if (is_checked(record)) {
    if (slot.entry->record.registration || is_dated(record) || !replication_.floors().covers(base)) return;
    tombstone.cancelled = records_.next_version(record);
    tombstone.fenced = std::max(record.registration->incarnation, record.registration->rank);
    date_cancel(ended, tombstone.cancelled);
  } else {
    if (record.home.version) return;
    tombstone.evicted = records_.next_version(record);
    tombstone.evicted_home = base;
  }
  ended.tombstone = std::make_shared<const Tombstone>(std::move(tombstone));
  record = merge(record, ended);
}

/// A process deregisters at node A, and then a new process registers at node B, which has not heard of that. B keeps
/// the incarnation, which the cancel fences. So when the cancel arrives, each node that has B's registration writes it
/// again with a higher one.
void MergeCorrections::keep_restarted_lease(const Record& before, Record& record) {
  const Incarnation ended = std::max(fenced(record), record.registration->rank);
  if (is_checked(before) || record.registration->incarnation > fenced(record) || ended == model::incarnation_max ||
      version_of_restart(before) <= record.tombstone->cancelled)
    return;
  const Version version = records_.next_version(record);
  record.registration = before.registration;
  record.registration->incarnation = record.registration->rank = ended + 1;
  set_rewrite_version(record, version);
}

void MergeCorrections::undo_earlier_cancel(Record& record) {
  if (!is_registered_after_cancel(record) || fenced(record) == model::incarnation_max) return;
  record.registration->incarnation = std::max(record.registration->rank, fenced(record) + 1);
  set_rewrite_version(record, records_.next_version(record));
  record.registration->rank = record.registration->incarnation;
}

/// Does what the node that took the registration would have done, had it known of the cancel.
void MergeCorrections::end_earlier_life(Record& record) {
  const Record before = record;
  const Version version = records_.next_version(record);
  const Tombstone& end = *before.tombstone;
  if (!heritable_keys(record).empty()) {  // these stay, and only an API could say how to inherit them
    if (const auto keys = keys_patched_before(record, end.cancelled); !keys.empty())
      undo_metadata(record, keys, version);
    return;
  }
  Record next_life;
  next_life.superseded = std::make_shared<const Superseded>(Superseded{{end.fenced, end.cancelled, version}, {}});
  record = merge(record, next_life);
  keep_ends_of_drains(record, before, version);
  if (has_own_address(before)) note_own_address(record, true, version);
  if (has_override_of_earlier_life(record)) clear_override(record, version);
}

/// An eviction does not end an instance whose `Home` was written since.
void MergeCorrections::undo_automatic_removal(const Slot& slot, Record& record) {
  const Version removal = record.tombstone->evicted;
  if (!removal || !applies(Rule::passes_defend)) return;
  const bool has_passed = slot.live && is_checked(slot.entry->record) && checks_.passed_before_removal(slot, removal);
  if (!has_passed && owners_version(record) < removal) return;
  Record kept = record;
  set_check_passed(kept, records_.next_version(kept));
  const Record& last_seen = has_passed ? slot.entry->record : record;
  if (is_unreachable(last_seen)) set_check_failed(kept, records_.next_version(kept), last_seen.unreachable->reason);
  if (is_live(kept)) record = std::move(kept);
}

}  // namespace muster::core
