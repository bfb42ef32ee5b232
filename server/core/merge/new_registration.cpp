#include "server/core/merge/new_registration.hpp"

#include <memory>
#include <utility>

#include "server/core/base/rules.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/core/merge/check_parts.hpp"
#include "server/core/merge/inheritance.hpp"
#include "server/core/merge/patches.hpp"
#include "server/core/values/replacement.hpp"

namespace muster::core {
namespace {

/// Requests the patches of `ended` again, since merge() drops all that are older than its cancel.
void repeat_patches(Record& record, const Record& ended) {
  if (!ended.metadata_overrides) return;
  const Version& version = record.registration->version;
  MetadataOverrides entries = record.metadata_overrides ? *record.metadata_overrides : MetadataOverrides{};
  for (const auto& [key, patch] : *ended.metadata_overrides)
    if (find_patch(ended, key) != nullptr) entries.try_emplace(key, version, patch.value);
  if (entries.empty()) return;
  record.metadata_overrides = std::make_shared<const MetadataOverrides>(std::move(entries));
  log_patches(record, version, /*heritable=*/false);
}

}  // namespace

void settle_status_override(Draft& record, const Record& before, const Register& command, const std::string& by) {
  // The node that ended the instance may not have known this override.
  if (record.override_ && !is_live(before) && has_status_override(record)) record.end_override(record.next_version());
  // A Eureka server repeats the drain that it was told of. That must not outlast the drain.
  if (command.override_ && !override_value(record) && (command.override_ == Status::up || !has_owned_drains(before)))
    record.set_status({.value = command.override_, .by = by}, std::nullopt);
}

void date_and_log_checks(Record& record, const Record& before, const Register& command) {
  if (!command.incarnation) date_registration(record);
  if (!is_checked(record)) return;
  // A node of 0.3.0 has changed the checks and kept no log, so the old log must not bring back others.
  const bool has_old_log =
      is_live(before) && !is_dated(before) && (has_logged_checks(before) || before.superseded || before.tombstone);
  log_checks(record, has_old_log ? nullptr : command.check_edit.get());
}

void set_restart(Record& record, const Register& command) {
  if (!command.rules.registers_after_cancel || command.reported != Status::down)
    field::restart.set(record, record.registration->version);
}

void adapt_patches(Record& record, const Record& before, const Register& command) {
  if (!record.metadata_overrides || !is_live(before)) return;
  correct_patches(record, record.registration->version);
  if (command.rules.replaces_patches) follow_changed_metadata(record, *before.registration->payload);
}

void begin_new_life(Draft& record, const Record& before, const Register& command) {
  // The tombstone stays, since it must still end late copies of earlier registrations.
  if (before.tombstone && (!is_live(before) || !is_live(record)) && applies(Rule::old_metadata_ends))
    supersede_end(record, record.registration->version);
  if (!record.superseded) return;
  drop_ended_metadata(record);
  keep_ends_of_drains(record, before, record.registration->version);
  if (replacement_of(before, fenced(before)) == Replacement::restored) repeat_patches(record, before);
  if (command.inheritance && !is_live(before)) inherit(record, before, *command.inheritance);
}

}  // namespace muster::core
