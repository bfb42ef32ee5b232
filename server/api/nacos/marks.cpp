#include "server/api/nacos/marks.hpp"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "server/api/http/content.hpp"
#include "server/api/http/uri.hpp"
#include "server/core/values/checked_record.hpp"
#include "server/core/values/drains/owned_drains.hpp"
#include "server/core/values/metadata_undo.hpp"
#include "server/core/values/status_rules.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::api::nacos {
namespace {

using MarkedKeys = std::set<std::string>;

std::optional<std::string> overridden_value(const core::Record& record, std::string_view key) {
  const auto* const patch = core::find_patch(record, key);
  return patch != nullptr ? patch->value : std::nullopt;
}

MarkedKeys marked_keys(const core::Record& record) {
  MarkedKeys out;
  const std::string text = overridden_value(record, wire::marked_keys_key).value_or("");
  for (std::string_view rest = text; !rest.empty();)
    if (auto key = percent_decode(split_off(rest, ','), /*plus_is_space=*/false)) out.insert(std::move(*key));
  return out;
}

std::string marked_keys_text(const MarkedKeys& keys) {
  std::string out;
  for (const std::string& key : keys) {
    if (!out.empty()) out.push_back(',');
    for (const char c : key) out += c == ',' ? "%2C" : c == '%' ? "%25" : c == ' ' ? "%20" : std::string(1, c);
  }
  return out;
}

/// Not if another API has changed the weight since.
bool has_marked_weight(const core::Record& record) {
  const auto exact = overridden_value(record, wire::exact_weight_key);
  return exact && overridden_value(record, wire::weight_key) == wire::scaled_weight(wire::exact_weight(*exact));
}

bool has_override_ended_with_instance(const core::Record& record) {
  if (!record.override_ || !record.override_->ends_with_cancel || !record.tombstone) return false;
  const core::Override& last = *record.override_;
  const core::Version removal = record.tombstone->version();
  if (last.version <= removal) return last.version == removal;
  // That end is written again when the last drain with an owner ends. A node that has missed all this may have taken
  // a new registration meanwhile.
  const auto* const ledger = core::find_extension(record, core::ledger_extension);
  return ledger != nullptr && !last.value && last.ends &&
         (!core::is_live(record) || (ledger->version == last.version && last.ends < removal));
}

/// Otherwise a peer has ended it for a restart that has not arrived here yet, and that will inherit the mark.
bool has_caller_ended_override(core::Record record) {
  if (!record.override_->ends) return true;
  auto as_set = std::make_shared<core::Override>(*record.override_);
  as_set->value = core::Status::out_of_service;
  record.override_ = std::move(as_set);
  return core::has_ended_override(record);
}

constexpr const char* disabled_reason = "disabled through Nacos's API";

core::SetOverride disabling(const core::Entry& entry) {
  return {.key = entry.key(), .reason = disabled_reason, .kind = core::OverrideKind::status};
}

/// Nobody registers a checked instance again, so its reported status must not get lost under an override. And an
/// override to UP would hide a failure of its check.
void add_status_command_of_checked(const core::Entry& entry, bool enabled, std::vector<core::Command>& commands) {
  using core::Status;
  constexpr core::OverrideKind kind = core::OverrideKind::status;
  const core::Registration& registration = *entry.record.registration;
  if (!enabled && registration.reported == Status::down)
    commands.emplace_back(core::Register{.key = entry.key(),
                                         .payload = registration.payload,
                                         .reported = Status::down,
                                         .override_ = Status::out_of_service});
  else if (!enabled && registration.reported == Status::out_of_service)  // another node may have enabled it
    commands.insert(commands.end(), {core::SetStatus{entry.key(), Status::out_of_service}, disabling(entry)});
  else if (!enabled)
    commands.emplace_back(disabling(entry));
  if (!enabled) return;
  if (core::override_value(core::without_owned_drains(entry.record)) == Status::out_of_service)
    commands.emplace_back(core::ClearOverride{.key = entry.key(), .kind = kind});
  if (registration.reported == Status::out_of_service) commands.emplace_back(core::SetStatus{entry.key()});
}

/// A drain would also keep out a process that takes this address hours later, so the override is of the kind `status`.
/// Only a request that says `enabled=true` ends overrides that are no part of the mark.
void add_status_command(const core::Entry& entry, bool of_nacos, std::optional<bool> enabled,
                        std::vector<core::Command>& commands) {
  using core::Status;
  constexpr core::OverrideKind kind = core::OverrideKind::status;
  const core::Record record = core::without_owned_drains(entry.record);
  const auto overridden = core::override_value(record);
  const bool is_marked = core::has_status_override(record) && overridden_value(record, wire::enabled_key) == "false";
  // Another node may have disabled it.
  if (!overridden && enabled != false)
    commands.emplace_back(
        core::ClearOverride{.key = entry.key(), .kind = kind, .reason_prefix = enabled ? "" : disabled_reason});
  if (!enabled && !is_marked && (overridden || !of_nacos)) return;
  if (core::is_checked(record)) return add_status_command_of_checked(entry, enabled.value_or(true), commands);
  if (enabled == false)
    commands.emplace_back(disabling(entry));
  else if (record.registration->reported == Status::out_of_service && !core::is_reported_status_replaced(record))
    commands.emplace_back(core::SetOverride{.key = entry.key(), .value = Status::up, .kind = kind});
  else if (overridden && overridden != Status::up && overridden != Status::down)
    commands.emplace_back(core::ClearOverride{.key = entry.key(), .kind = kind});
}

/// The instance without any override. The result points into the entry.
wire::HostOut as_registered(const core::Entry& entry, bool of_nacos) {
  model::PayloadView payload;
  model::unpack(*entry.record.registration->payload, payload);
  wire::HostOut out;
  wire::to_host(payload, nullptr, of_nacos, {}, out);
  return out;
}

bool has_metadata_entry(const wire::HostOut& host, std::string_view key, std::string_view value) {
  return std::ranges::count(host.metadata, std::pair(key, value)) > 0;
}

/// The writes that make a mark. To change one field, tools send back the whole instance. So a value that the instance
/// has registered itself is not overridden: its next release may register another.
struct MarkWrites {
  const core::Record& record;
  const wire::HostOut &shown, &registered;
  const MarkUpdate& update;
  core::PatchMetadata patch;
  core::UndoMetadata undo;

  void add_metadata();
  void add_weight();
  void add_enabled();
};

void MarkWrites::add_metadata() {
  using Kind = MarkUpdate::Kind;
  const bool replaces = update.kind == Kind::replace || update.kind == Kind::replace_metadata;
  const MarkedKeys before = marked_keys(record);
  MarkedKeys after = replaces ? MarkedKeys() : before;
  for (const auto& [key, value] : update.metadata) {
    const bool is_unpatched = core::find_patch(record, key) == nullptr;  // but another node may have marked it
    if (update.kind == Kind::remove_metadata) {
      after.erase(key);
      if (is_unpatched) undo.keys.insert(key);
    } else if (replaces && has_metadata_entry(registered, key, value)) {
      if (patch.changes.erase(key) > 0 && (is_unpatched || !has_metadata_entry(shown, key, value)))
        undo.keys.insert(key);
    } else if (replaces && !before.contains(key) && has_metadata_entry(shown, key, value)) {
      patch.changes.erase(key);  // it stays an override of another API
    } else if (patch.changes.contains(key) || before.contains(key)) {
      after.insert(key);
    }
  }
  for (const std::string& key : before)
    if (!after.contains(key)) undo.keys.insert(key);
  if (after != before && after.empty()) undo.keys.emplace(wire::marked_keys_key);
  if (after != before && !after.empty()) patch.changes.emplace(wire::marked_keys_key, marked_keys_text(after));
}

/// An instance of another API has not chosen Nacos's default, so it returns to its own weight.
/// A weight from `muster weight` is no part of the mark.
void MarkWrites::add_weight() {
  const std::string key(wire::weight_key);
  const bool replaces = update.kind == MarkUpdate::Kind::replace, is_marked_key = marked_keys(record).contains(key);
  const bool has_other_weight = overridden_value(record, key) && !has_marked_weight(record) && !is_marked_key;
  const bool sets = update.weight || (replaces && shown.of_nacos && !has_other_weight);
  const double weight = update.weight.value_or(1);
  if (sets && (weight != registered.weight || !shown.of_nacos || is_marked_key || patch.changes.contains(key)))
    wire::add_weight_changes(weight, shown, patch.changes);
  else if (sets || (replaces && has_marked_weight(record)))
    undo.keys.insert({key, std::string(wire::exact_weight_key)});
}

void MarkWrites::add_enabled() {
  const bool is_marked = overridden_value(record, wire::enabled_key).has_value();
  if (update.enabled != false && !shown.of_nacos && !is_marked) return;
  patch.changes.emplace(wire::enabled_key, update.enabled == false ? "false" : "true");
  if (!shown.of_nacos) return;
  if (record.registration->reported == core::Status::out_of_service &&
      !core::is_reported_status_replaced(core::without_owned_drains(record)))
    undo.keys.emplace(wire::was_enabled_key);
  else if (!is_marked)  // a mark changes the reported status of a persistent instance
    patch.changes.emplace(wire::was_enabled_key, "true");
}

}  // namespace

std::optional<wire::Failure> update_mark(const core::Entry& entry, const wire::HostOut& shown, const MarkUpdate& update,
                                         const model::InstanceLimits& limits, std::vector<core::Command>& commands) {
  const bool removes = update.kind == MarkUpdate::Kind::remove_metadata;
  auto read = wire::to_changes(removes ? model::Metadata() : update.metadata, shown, limits);
  if (auto* failure = std::get_if<wire::Failure>(&read)) return std::move(*failure);
  const wire::HostOut registered = as_registered(entry, shown.of_nacos);
  core::PatchMetadata patch{entry.key(), std::get<wire::MetadataChanges>(std::move(read)), /*heritable=*/true};
  MarkWrites writes{entry.record, shown, registered, update, std::move(patch), {entry.key()}};
  writes.add_metadata();
  writes.add_weight();
  const bool sets_enabled = update.enabled || update.kind == MarkUpdate::Kind::replace;
  if (sets_enabled) writes.add_enabled();
  if (!writes.undo.keys.empty()) commands.emplace_back(std::move(writes.undo));
  if (!writes.patch.changes.empty()) commands.emplace_back(std::move(writes.patch));
  if (sets_enabled) add_status_command(entry, shown.of_nacos, update.enabled, commands);
  return std::nullopt;
}

std::vector<core::Command> after_end_of_override(const core::Entry& entry) {
  const core::Record record = core::without_owned_drains(entry.record);
  std::vector<core::Command> out;
  if (!record.override_ || record.override_->value || overridden_value(record, wire::enabled_key) != "false")
    return out;
  const bool has_run_out = record.override_->ends && !record.override_->ends_with_cancel;
  if (has_run_out || has_override_ended_with_instance(record))
    add_status_command(entry, /*of_nacos=*/true, /*enabled=*/false, out);
  else if (has_caller_ended_override(record))
    out.emplace_back(
        core::UndoMetadata{entry.key(), {std::string(wire::enabled_key), std::string(wire::was_enabled_key)}});
  return out;
}

std::vector<core::Command> after_unseen_removal(const core::Entry& entry) {
  const core::Record record = core::without_owned_drains(entry.record);
  const auto* const enabled = core::find_patch(record, wire::enabled_key);
  if (!record.tombstone || enabled == nullptr) return {};
  const core::Version removal = record.tombstone->version();
  // A node has disabled it again, and did not know yet that an operator had enabled it.
  if (enabled->value == "true" && enabled->version > removal && core::has_status_override(record) &&
      record.override_->by.empty() && record.override_->reason == disabled_reason)
    return {core::ClearOverride{.key = entry.key(), .kind = core::OverrideKind::status}};
  if (removal <= core::end_of_last_life(record)) return {};
  MarkedKeys keys = core::heritable_keys(record);
  std::erase_if(keys, [&](const std::string& key) { return record.metadata_overrides->at(key).version > removal; });
  const bool has_lost_override = !core::override_value(record) && has_override_ended_with_instance(record);
  if (!has_lost_override || !keys.contains(std::string(wire::enabled_key))) return {};
  const auto removed_ms = core::time_of_write(record, removal);
  if (entry.times.registered_ms < removed_ms + mark_memory_ms) return after_end_of_override(entry);
  return {core::UndoMetadata{entry.key(), std::move(keys)}};
}

void keep_mark(const core::Entry& entry, core::Register& registration) {
  if (registration.reported != core::Status::out_of_service ||
      overridden_value(entry.record, wire::enabled_key) != "true" ||
      overridden_value(entry.record, wire::was_enabled_key))
    return;
  if (model::has_check(*registration.payload))
    registration.reported = core::Status::up;
  else
    registration.override_ = core::Status::up;
}

void inherit_mark(const core::Record& ended, core::Register& registration) {
  MarkedKeys keys = marked_keys(ended);
  keys.emplace(wire::marked_keys_key);
  if (has_marked_weight(ended)) keys.insert({std::string(wire::weight_key), std::string(wire::exact_weight_key)});
  // `muster undrain` ends only the override. So the instance was disabled if the override has ended with it, or is
  // still set because the node that removed the instance did not know it.
  const core::Record unowned = core::without_owned_drains(ended);
  const bool disables_itself =
      registration.reported == core::Status::out_of_service && overridden_value(ended, wire::was_enabled_key);
  if (overridden_value(ended, wire::enabled_key) == "true"
          ? !disables_itself
          : has_override_ended_with_instance(unowned) || core::has_status_override(unowned))
    keys.insert({std::string(wire::enabled_key), std::string(wire::was_enabled_key)});
  registration.inheritance =
      std::make_shared<const core::Inheritance>(core::Inheritance{std::move(keys), std::string(wire::enabled_key)});
}

}  // namespace muster::api::nacos
