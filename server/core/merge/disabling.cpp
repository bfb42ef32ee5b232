#include "server/core/merge/disabling.hpp"

#include "server/core/encoding/wall_times.hpp"
#include "server/core/merge/patches.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::core {
namespace {

SetOverride disabling_override(const Entry& entry) {
  constexpr Purpose purpose = Purpose::disabling;
  return {.key = entry.key(), .reason = stored_reason(purpose), .kind = OverrideKind::status, .purpose = purpose};
}

/// Nobody registers a checked instance again, so its reported status must not get lost under an override. And an
/// override to UP would hide a failure of its check.
void set_enabled_of_checked(const Entry& entry, bool enabled, std::vector<Command>& commands) {
  constexpr OverrideKind kind = OverrideKind::status;
  const Registration& registration = *entry.record.registration;
  if (!enabled && registration.reported == Status::down)
    commands.emplace_back(Register{.key = entry.key(),
                                   .payload = registration.payload,
                                   .reported = Status::down,
                                   .override_ = Status::out_of_service});
  else if (!enabled && registration.reported == Status::out_of_service)  // another node may have enabled it
    commands.insert(commands.end(), {SetStatus{entry.key(), Status::out_of_service}, disabling_override(entry)});
  else if (!enabled)
    commands.emplace_back(disabling_override(entry));
  if (!enabled) return;
  if (unowned_value(entry.record) == Status::out_of_service)
    commands.emplace_back(ClearOverride{.key = entry.key(), .kind = kind});
  if (registration.reported == Status::out_of_service) commands.emplace_back(SetStatus{entry.key()});
}

}  // namespace

void Disabling::set_enabled(const Entry& entry, std::optional<bool> enabled, bool enables_by_default,
                            std::vector<Command>& commands) const {
  constexpr OverrideKind kind = OverrideKind::status;
  const Record& record = entry.record;
  const auto overridden = unowned_value(record);
  const bool is_disabled = has_status_override(record) && patched_value(record, enabled_key) == "false";
  // Another node may have disabled it.
  if (!overridden && enabled != false)
    commands.emplace_back(ClearOverride{.key = entry.key(),
                                        .kind = kind,
                                        .unseen_purpose = enabled ? std::nullopt : std::optional(Purpose::disabling)});
  if (!enabled && !is_disabled && (overridden || !enables_by_default)) return;
  if (is_checked(record)) return set_enabled_of_checked(entry, enabled.value_or(true), commands);
  if (enabled == false)
    commands.emplace_back(disabling_override(entry));
  else if (record.registration->reported == Status::out_of_service && !replaced_status(record))
    commands.emplace_back(SetOverride{.key = entry.key(), .value = Status::up, .kind = kind});
  else if (overridden && overridden != Status::up && overridden != Status::down)
    commands.emplace_back(ClearOverride{.key = entry.key(), .kind = kind});
}

std::vector<Command> Disabling::after_end_of_override(const Entry& entry) const {
  const auto end = unowned_override(entry.record);
  std::vector<Command> out;
  if (!end || end->value || patched_value(entry.record, enabled_key) != "false") return out;
  const bool has_run_out = end->ends && !end->ends_with_cancel;
  if (has_run_out || has_override_ended_with_instance(entry.record))
    set_enabled(entry, false, /*enables_by_default=*/true, out);
  else if (!end->ends || is_ended_by_request(entry.record, *end))
    out.emplace_back(UndoMetadata{entry.key(), {std::string(enabled_key), std::string(was_enabled_key)}});
  // Otherwise the instance has restarted at a peer. That registration is on its way, and will inherit the patch.
  return out;
}

std::vector<Command> Disabling::after_unseen_removal(const Entry& entry) const {
  const Record& record = entry.record;
  const auto* const enabled = find_patch(record, enabled_key);
  if (!record.tombstone || enabled == nullptr) return {};
  const Version removal = record.tombstone->version();
  // An operator enables it at node B. Then node A makes the correction below, before it has heard of that.
  if (enabled->value == "true" && enabled->version > removal && has_status_override(record) &&
      !has_caller(*unowned_override(record)) && purpose_of(*unowned_override(record)) == Purpose::disabling)
    return {ClearOverride{.key = entry.key(), .kind = OverrideKind::status}};
  if (removal <= end_of_last_life(record)) return {};
  std::set<std::string> keys = heritable_keys(record);
  std::erase_if(keys, [&](const std::string& key) { return record.metadata_overrides->at(key).version > removal; });
  const bool has_lost_override = !unowned_value(record) && has_override_ended_with_instance(record);
  if (!has_lost_override || !keys.contains(std::string(enabled_key))) return {};
  const auto removed_ms = time_of_write(record, removal);
  if (entry.times.registered_ms < removed_ms + memory_ms) return after_end_of_override(entry);
  return {UndoMetadata{entry.key(), std::move(keys)}};
}

bool has_override_ended_with_instance(const Record& record) {
  const auto end = unowned_override(record);
  if (!end || !end->ends_with_cancel || !record.tombstone) return false;
  const Version removal = record.tombstone->version();
  if (end->version <= removal) return end->version == removal;
  // That end is written again when the last drain with an owner ends. A node that has missed all this may have taken
  // a new registration meanwhile.
  return has_drain_ledger(record) && !end->value && end->ends &&
         (!is_live(record) || (DrainLedger::version_in(record) == end->version && end->ends < removal));
}

}  // namespace muster::core
