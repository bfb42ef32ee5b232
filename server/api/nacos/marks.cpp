#include "server/api/nacos/marks.hpp"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "proto/model/percent.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/uri.hpp"
#include "server/core/values/record.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::api::nacos {
namespace {

using MarkedKeys = std::set<std::string>;

constexpr core::Disabling disabling{wire::enabled_key, wire::was_enabled_key};

MarkedKeys marked_keys(const core::Record& record) {
  MarkedKeys out;
  const std::string text = core::patched_value(record, wire::marked_keys_key).value_or("");
  for (std::string_view rest = text; !rest.empty();)
    if (auto key = percent_decode(split_off(rest, ','), /*plus_is_space=*/false)) out.insert(std::move(*key));
  return out;
}

std::string marked_keys_text(const MarkedKeys& keys) {
  std::string out;
  for (const std::string& key : keys) {
    if (!out.empty()) out.push_back(',');
    out += model::percent_encode(key, [](char c) { return c != ',' && c != '%' && c != ' '; });
  }
  return out;
}

/// Not if another API has changed the weight since.
bool has_marked_weight(const core::Record& record) {
  const auto exact = core::patched_value(record, wire::exact_weight_key);
  return exact && core::patched_value(record, wire::weight_key) == wire::scaled_weight(wire::exact_weight(*exact));
}

/// The instance without any override. The result points into the entry.
wire::HostOut as_registered(const core::Entry& entry, bool of_nacos) {
  const model::PayloadView payload = model::unpacked(*entry.record.registration->payload);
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
  const bool has_other_weight = core::patched_value(record, key) && !has_marked_weight(record) && !is_marked_key;
  const bool sets = update.weight || (replaces && shown.of_nacos && !has_other_weight);
  const double weight = update.weight.value_or(1);
  if (sets && (weight != registered.weight || !shown.of_nacos || is_marked_key || patch.changes.contains(key)))
    wire::add_weight_changes(weight, shown, patch.changes);
  else if (sets || (replaces && has_marked_weight(record)))
    undo.keys.insert({key, std::string(wire::exact_weight_key)});
}

void MarkWrites::add_enabled() {
  const bool is_marked = core::patched_value(record, wire::enabled_key).has_value();
  if (update.enabled != false && !shown.of_nacos && !is_marked) return;
  patch.changes.emplace(wire::enabled_key, update.enabled == false ? "false" : "true");
  if (!shown.of_nacos) return;
  if (record.registration->reported == core::Status::out_of_service && !core::replaced_status(record))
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
  patch.changes.erase(std::string(model::share_key));
  MarkWrites writes{entry.record, shown, registered, update, std::move(patch), {entry.key()}};
  writes.add_metadata();
  // A tool that sends back what it has read does not mean the weight that a split has computed.
  if (!entry.has_share() || update.weight != shown.weight) writes.add_weight();
  const bool sets_enabled = update.enabled || update.kind == MarkUpdate::Kind::replace;
  if (sets_enabled) writes.add_enabled();
  if (!writes.undo.keys.empty()) commands.emplace_back(std::move(writes.undo));
  if (!writes.patch.changes.empty()) commands.emplace_back(std::move(writes.patch));
  if (sets_enabled) disabling.set_enabled(entry, update.enabled, shown.of_nacos, commands);
  return std::nullopt;
}

Corrector::Rule marks_after_removals() {
  const auto selects = [](const core::Entry& entry, std::optional<core::Cause> cause) {
    return cause && entry.record.metadata_overrides && entry.record.tombstone;
  };
  return {selects, [](const core::Entry& entry) { return disabling.after_unseen_removal(entry); }};
}

Corrector::Rule marks_after_drains() {
  const auto selects = [](const core::Entry& entry, std::optional<core::Cause> cause) {
    return cause == core::Cause::undrained && entry.record.metadata_overrides;
  };
  return {selects, [](const core::Entry& entry) { return disabling.after_end_of_override(entry); }};
}

void keep_mark(const core::Entry& entry, core::Register& registration) {
  if (registration.reported != core::Status::out_of_service ||
      core::patched_value(entry.record, wire::enabled_key) != "true" ||
      core::patched_value(entry.record, wire::was_enabled_key))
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
  const bool disables_itself =
      registration.reported == core::Status::out_of_service && core::patched_value(ended, wire::was_enabled_key);
  if (core::patched_value(ended, wire::enabled_key) == "true"
          ? !disables_itself
          : core::has_override_ended_with_instance(ended) || core::has_status_override(ended))
    keys.insert({std::string(wire::enabled_key), std::string(wire::was_enabled_key)});
  registration.inheritance =
      std::make_shared<const core::Inheritance>(core::Inheritance{std::move(keys), std::string(wire::enabled_key)});
}

}  // namespace muster::api::nacos
