#include <optional>
#include <utility>

#include "server/core/node_impl.hpp"
#include "server/core/values/status_rules.hpp"

// Sets, removes and corrects overrides of the kind `status`. status_rules.hpp says how they are stored.
namespace muster::core {
namespace {

/// The reported status that another write of the override must repeat, so that it still counts as replaced.
std::optional<Status> replaced_status(const Record& record) {
  return is_reported_status_replaced(record) ? std::optional(record.registration->reported) : std::nullopt;
}

}  // namespace

/// Sets the override of a live instance, or clears it if `override_` has no value. See set_status_override().
void Node::Impl::write_status(Slot& slot, Override override_, std::optional<Status> reported) {
  const Record& before = slot.entry->record;
  Record record = before;
  set_status_override(record, std::move(override_), reported, records.next_version(record));
  if (reported) record.registration->dirty_ms = slot.dirty_ms;  // peers take it from each new registration
  if (hides_crash(record)) uncover_crash(record, records.next_version(record));
  Cause cause = Cause::changed;
  if (override_value(record) != override_value(before))
    cause = override_value(record) ? Cause::drained : Cause::undrained;
  if (same_content(before, record))
    records.replace_quietly(slot, std::move(record));
  else
    records.modify(slot, std::move(record), cause);
  overrides.update(slot);
}

Result Node::Impl::override_status(Slot& slot, const SetOverride& command, Override override_) {
  const Record& record = slot.entry->record;
  if (status_if_reachable(record) == command.value) {
    repeat_status(slot);
    return Result::unchanged;
  }
  // A drain with this value is only hidden by the reported status. It must last longer than this override would.
  if (override_value(record) == command.value && !has_status_override(record)) return Result::unchanged;
  const bool replaces = !can_be_overridden(record.registration->reported) || is_reported_status_replaced(record);
  raise_dirty(slot, command.dirty_ms);
  write_status(slot, std::move(override_), replaces ? std::optional(command.value) : std::nullopt);
  crashes.status_set(slot, caller);
  return Result::ok;
}

/// The status was set to the one that shows here. Another node may have an earlier write that has not arrived yet, and
/// programs do not say their status twice. So this write replaces it. Readers see no change.
void Node::Impl::repeat_status(Slot& slot) {
  if (settings.peers == 0) return;
  const Record& record = slot.entry->record;
  const Status status = status_if_reachable(record);
  if (has_status_override(record) && override_value(record) == status) {
    Override again = *record.override_;
    again.ends = {};
    write_status(slot, std::move(again), replaced_status(record));
  } else if (!override_value(record) && status == Status::up) {
    write_status(slot, {}, replaced_status(record));
  }
}

/// Without a status in the command, the reported one shows again. If that is lost, the status is UNKNOWN: the next
/// heartbeat then makes the client register again.
void Node::Impl::clear_status_override(Slot& slot, const ClearOverride& command) {
  const Record& record = slot.entry->record;
  std::optional<Status> reported = command.status;
  if (!is_reported_status_replaced(record)) {
    if (reported == record.registration->reported) reported.reset();
  } else if (!reported) {
    // A deployment ends its drain after the new process has said that it is UP. That must not take it out of service.
    const bool stays_up = command.kind == OverrideKind::drain && override_value(record) == Status::up;
    reported = stays_up ? Status::up : Status::unknown;
    if (is_checked(record)) reported = model::reported_by(checks_of(record));  // nobody registers it again
  }
  Override cleared;
  cleared.by = records.by();
  write_status(slot, std::move(cleared), reported);
}

/// A drain is about to replace the override. If that had also set the reported status to OUT_OF_SERVICE, the instance
/// would stay so after the drain, with no override left to remove.
void Node::Impl::prepare_drain(Slot& slot) {
  const Record& before = slot.entry->record;
  if (!slot.live || !has_status_override(before) || replaced_status(before) != Status::out_of_service) return;
  Record record = before;
  record.registration->version = records.next_version(record);
  record.registration->reported = Status::up;
  record.registration->dirty_ms = slot.dirty_ms;
  records.modify(slot, std::move(record), Cause::changed);
}

/// The instance itself has reported the status that is stored. So that no longer counts as replaced.
void Node::Impl::confirm_reported_status(Slot& slot) {
  if (!is_reported_status_replaced(slot.entry->record)) return;
  Record record = slot.entry->record;
  record.registration->version = records.next_version(record);
  records.replace_quietly(slot, std::move(record));
}

/// Applies the rules to a live record with writes of other nodes. Those may have written at the same time, or run an
/// earlier version.
void Node::Impl::correct_override(const Slot& slot, Record& record) {
  const Record& before = slot.entry->record;
  if (lost_override_to_void_eviction(before, record)) {
    Override restored = *before.override_;
    restored.ends = record.override_->ends;  // it takes the place of the end, so that later overrides still win
    const bool same_registration = record.registration->version == before.override_->version;
    set_status_override(record, std::move(restored), same_registration ? replaced_status(before) : std::nullopt,
                        records.next_version(record));
  } else if (before.registration && has_override_of_earlier_life(record) && !has_override_of_earlier_life(before)) {
    // Only as it happens: an upgrade must not put instances back into service.
    clear_override(record, records.next_version(record));
  }
  if (hides_crash(record)) uncover_crash(record, records.next_version(record));
}

}  // namespace muster::core
