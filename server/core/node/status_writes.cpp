#include "server/core/node/status_writes.hpp"

#include <utility>

#include "server/core/values/copies.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::core {

Result StatusWrites::override_status(Slot& slot, const SetOverride& command, Override override_, const Caller* caller) {
  const Record& record = slot.entry->record;
  if (status_under(unowned_value(record), record) == command.value) {
    repeat_status(slot);
    return Result::unchanged;
  }
  // A drain with this value is only hidden by the reported status. It must last longer than this override would.
  if (unowned_value(record) == command.value && !has_status_override(record)) return Result::unchanged;
  const bool replaces = !can_be_overridden(record.registration->reported) || replaced_status(record);
  slot.claims.raise_dirty(command.dirty_ms, time_.running());
  write_status(slot, std::move(override_), replaces ? std::optional(command.value) : std::nullopt);
  detector_.status_set(slot, caller);
  return Result::ok;
}

void StatusWrites::clear_status_override(Slot& slot, const ClearOverride& command) {
  const Record& record = slot.entry->record;
  std::optional<Status> reported = command.status;
  if (!replaced_status(record)) {
    if (reported == record.registration->reported) reported.reset();
  } else if (!reported) {
    // A deployment ends its drain after the new process has said that it is UP. That must not take it out of service.
    const bool stays_up = command.kind == OverrideKind::drain && unowned_value(record) == Status::up;
    reported = stays_up ? Status::up : Status::unknown;
    if (is_checked(record)) reported = model::reported_by(checks_of(record));  // nobody registers it again
  }
  if (reported == Status::up && has_original_that_is_not_up(command.key, record)) reported.reset();
  write_status(slot, {.by = records_.by()}, reported);
}

void StatusWrites::prepare_drain(Slot& slot) {
  const Record& before = slot.entry->record;
  if (!slot.live || !has_status_override(before) || replaced_status(before) != Status::out_of_service) return;
  if (is_id_of_copy(slot.entry->id)) return;
  Record record = slot.entry->record;
  record.registration->version = records_.next_version(record);
  record.registration->reported = Status::up;
  record.registration->dirty_ms = slot.claims.dirty_ms();
  records_.modify(slot, std::move(record), Cause::changed);
}

void StatusWrites::confirm_reported_status(Slot& slot) {
  if (!replaced_status(slot.entry->record)) return;
  records_.write_quietly(slot, [](Record& record, const Version& version) { record.registration->version = version; });
}

/// Sets the override of a live instance, or clears it if `override_` has no value. See Draft::set_status().
void StatusWrites::write_status(Slot& slot, Override override_, std::optional<Status> reported) {
  const Record& before = slot.entry->record;
  Record record = records_.edited(before, [&](Draft& draft) {
    draft.set_status(std::move(override_), reported);
    if (reported) draft.registration->dirty_ms = slot.claims.dirty_ms();  // peers take it from each new registration
    draft.uncover_crash();
  });
  Cause cause = Cause::changed;
  if (unowned_value(record) != unowned_value(before)) cause = unowned_value(record) ? Cause::drained : Cause::undrained;
  records_.write(slot, std::move(record), cause);
  overrides_.update(slot);
}

/// The status was set to the one that shows here. Another node may have an earlier write that has not arrived yet, and
/// programs do not say their status twice. So this write replaces it. Readers see no change.
void StatusWrites::repeat_status(Slot& slot) {
  if (settings_.peers == 0 && !settings_.has_disk) return;
  const Record& record = slot.entry->record;
  const Status status = status_under(unowned_value(record), record);
  if (unowned_value(record) == status) {
    Override again = *unowned_override(record);
    again.ends = {};
    if (again.ends_with_cancel)
      write_status(slot, std::move(again), replaced_status(record));
    else
      overrides_.put(slot, again);
  } else if (!unowned_value(record) && can_be_overridden(status)) {
    // A removal, which ends an earlier status or drain without an owner that another node may have.
    write_status(slot, {.value = std::nullopt}, replaced_status(record));
  }
}

}  // namespace muster::core
