#include "server/core/values/metadata_undo.hpp"

#include <xxhash.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace muster::core {
namespace {

// Marks are stored, so their form never changes. They have hashes because keys and values may be as long as an
// extension can be.

std::string mark_name(std::string_view key) {
  return "undone." + std::to_string(XXH3_64bits(key.data(), key.size()));
}

/// The version alone would not do: written_anew() gives all members the same.
std::string mark_value(const MetadataOverride& entry) {
  return entry.value ? std::to_string(XXH3_64bits(entry.value->data(), entry.value->size())) : "none";
}

void write_undone(Record& record, const std::vector<std::string>& keys, const Version& version) {
  if (keys.empty()) return;
  model::PayloadView payload;
  model::unpack(*record.registration->payload, payload);
  auto entries = std::make_shared<MetadataOverrides>(*record.metadata_overrides);
  auto marks = std::make_shared<model::Extensions>(record.extensions ? *record.extensions : model::Extensions{});
  for (const std::string& key : keys) {
    MetadataOverride& entry = (*entries)[key];
    entry = {version, std::optional<std::string>(registered_value(payload, key))};
    (*marks)[mark_name(key)] = {version, mark_value(entry)};
  }
  record.metadata_overrides = std::move(entries);
  record.extensions = std::move(marks);
}

std::vector<std::string> outdated_keys(const Record& record) {
  std::vector<std::string> keys;
  if (!record.metadata_overrides || !record.extensions) return keys;
  model::PayloadView payload;
  model::unpack(*record.registration->payload, payload);
  for (const auto& [key, entry] : *record.metadata_overrides)
    if (entry.value != registered_value(payload, key) && is_undone(record, key, entry)) keys.push_back(key);
  return keys;
}

}  // namespace

std::optional<std::string_view> registered_value(const model::PayloadView& payload, std::string_view key) {
  for (const auto& [name, value] : payload.metadata)
    if (name == key) return value;
  return std::nullopt;
}

bool is_undone(const Record& record, std::string_view key, const MetadataOverride& entry) {
  if (!record.extensions) return false;
  const MetadataOverride* mark = find_extension(record, mark_name(key));
  return mark != nullptr && mark->version == entry.version && mark->value == mark_value(entry);
}

bool is_zone_restored(const Record& record) {
  if (!record.metadata_overrides || !record.extensions) return false;
  const auto zone = record.metadata_overrides->find("zone");
  if (zone == record.metadata_overrides->end() || !zone->second.value || !is_undone(record, zone->first, zone->second))
    return false;
  model::PayloadView payload;
  model::unpack(*record.registration->payload, payload);
  return model::effective_zone(payload) != *zone->second.value;
}

bool undo_metadata(Record& record, const std::set<std::string>& keys, const Version& version) {
  if (!record.metadata_overrides) return false;
  model::PayloadView payload;
  model::unpack(*record.registration->payload, payload);
  std::vector<std::string> changing;
  for (const auto& [key, entry] : *record.metadata_overrides) {
    if (!keys.empty() && !keys.contains(key)) continue;
    if (!is_undone(record, key, entry) || entry.value != registered_value(payload, key)) changing.push_back(key);
  }
  write_undone(record, changing, version);
  return !changing.empty();
}

bool has_outdated_undo(const Record& record) {
  return !outdated_keys(record).empty();
}

void update_undone(Record& record, const Version& version) {
  write_undone(record, outdated_keys(record), version);
}

}  // namespace muster::core
