#include "server/core/merge/patches.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

namespace muster::core {
namespace {

void write_undone(Record& record, const std::vector<std::string>& keys, const Version& version) {
  if (keys.empty()) return;
  const model::PayloadView payload = model::unpacked(*record.registration->payload);
  auto entries = std::make_shared<MetadataOverrides>(*record.metadata_overrides);
  PatchLogWrite log(version);
  for (const std::string& key : keys) {
    MetadataOverride& entry = (*entries)[key];
    entry = {version, std::optional<std::string>(registered_value(payload, key))};
    log.set_undone(key, entry);
  }
  record.metadata_overrides = std::move(entries);
  log.add_to(record);
}

/// The patch that should show, with the version of its request. Nothing if the key is undone.
std::optional<MetadataOverride> wanted_patch(const Record& record, std::string_view key,
                                             const MetadataOverride& entry) {
  auto request = own_request(record, key);
  if (!request) request = inherited_request(record, key);
  // Unless the override is a correction, it is a request itself.
  if (!request || (request->version <= entry.version && !is_correction(record, key, entry)))
    request = {entry.version, is_undone(record, key, entry), entry.value};
  if (request->is_undo || undo_of_all(record) > request->version) return std::nullopt;
  return MetadataOverride{request->version, request->value};
}

std::vector<std::string> outdated_keys(const Record& record) {
  std::vector<std::string> keys;
  if (!record.metadata_overrides || !record.extensions) return keys;
  const model::PayloadView payload = model::unpacked(*record.registration->payload);
  for (const auto& [key, entry] : *record.metadata_overrides) {
    const auto patch = wanted_patch(record, key, entry);
    const bool has_value = patch ? entry.value == patch->value : entry.value == registered_value(payload, key);
    if (!has_value || is_undone(record, key, entry) == patch.has_value()) keys.push_back(key);
  }
  return keys;
}

}  // namespace

void log_patches(Record& record, const Version& version, bool heritable) {
  PatchLogWrite log(version);
  for (const auto& [key, entry] : *record.metadata_overrides) {
    if (entry.version != version) continue;
    log.set_own_request(key, {.is_undo = false, .value = entry.value});
    if (heritable) log.set_heritable(key);
  }
  log.add_to(record);
}

bool undo_metadata(Record& record, const std::set<std::string>& keys, const Version& version) {
  if (!record.metadata_overrides) return false;
  const model::PayloadView payload = model::unpacked(*record.registration->payload);
  std::vector<std::string> changing;
  for (const auto& [key, entry] : *record.metadata_overrides) {
    if (!keys.empty() && !keys.contains(key)) continue;
    if (!is_undone(record, key, entry) || entry.value != registered_value(payload, key)) changing.push_back(key);
  }
  write_undone(record, changing, version);
  return !changing.empty();
}

void log_undo(Record& record, const std::set<std::string>& keys, const Version& version) {
  std::vector<std::string> known;
  if (record.metadata_overrides)
    for (const auto& [key, entry] : *record.metadata_overrides)
      if (keys.empty() || keys.contains(key)) known.push_back(key);
  write_undone(record, known, version);
  PatchLogWrite log(version);
  if (keys.empty()) log.set_undo_of_all();
  for (const std::string& key : keys)
    if (log.has_room_in(record)) log.set_own_request(key, {.is_undo = true});
  for (const std::string& key : known) log.set_own_request(key, {.is_undo = true});
  log.add_to(record);
}

void follow_changed_metadata(Record& record, std::string_view before) {
  const model::PayloadView old_payload = model::unpacked(before);
  const model::PayloadView new_payload = model::unpacked(*record.registration->payload);
  auto metadata_overrides = std::make_shared<MetadataOverrides>(*record.metadata_overrides);
  for (auto& [key, entry] : *metadata_overrides) {
    const auto value = registered_value(new_payload, key);
    const auto old_value = registered_value(old_payload, key);
    if (value != old_value && (value || entry.value == old_value))
      entry = {record.registration->version, std::optional<std::string>(value)};
  }
  record.metadata_overrides = std::move(metadata_overrides);
}

bool has_outdated_patches(const Record& record) {
  return !outdated_keys(record).empty();
}

void correct_patches(Record& record, const Version& version) {
  const std::vector<std::string> keys = outdated_keys(record);
  if (keys.empty()) return;
  auto entries = std::make_shared<MetadataOverrides>(*record.metadata_overrides);
  std::vector<std::string> undone;
  PatchLogWrite log(version);
  for (const std::string& key : keys) {
    MetadataOverride& entry = entries->at(key);
    const auto request = own_request(record, key);
    if (request && !request->is_undo && request->version < entry.version && !is_correction(record, key, entry))
      log.set_own_request(key, {.is_undo = true});  // a node of 0.3.0 has written since, and keeps no log
    if (const auto patch = wanted_patch(record, key, entry))
      entry = {version, patch->value};
    else
      undone.push_back(key);
  }
  record.metadata_overrides = std::move(entries);
  write_undone(record, undone, version);
  for (const std::string& key : keys) log.set_correction(key, record.metadata_overrides->at(key));
  log.add_to(record);
}

void keep_times_of_patches(Record& record, const Record& original, const Version& version) {
  if (!original.metadata_overrides) return;
  restore_request_versions(record, original);
  PatchLogWrite log(version);
  for (const auto& [key, entry] : *original.metadata_overrides)
    if (const auto request = own_request(original, key); request && request->version == entry.version)
      log.set_correction(key, entry);
  log.add_to(record);
}

std::set<std::string> heritable_keys(const Record& record) {
  std::set<std::string> keys;
  if (!record.metadata_overrides) return keys;
  for (const auto& [key, entry] : *record.metadata_overrides) {
    const auto patch = wanted_patch(record, key, entry);
    if ((patch && patch->version == heritable_request(record, key)) || inherited_patch(record, key)) keys.insert(key);
  }
  return keys;
}

std::set<std::string> keys_patched_before(const Record& record, const Version& version) {
  std::set<std::string> keys;
  if (!record.metadata_overrides) return keys;
  for (const auto& [key, entry] : *record.metadata_overrides)
    if (const auto patch = wanted_patch(record, key, entry); patch && patch->version < version) keys.insert(key);
  for (const std::string& key : heritable_keys(record)) keys.erase(key);
  return keys;
}

std::optional<MetadataOverride> inherited_patch(const Record& record, std::string_view key) {
  if (!record.metadata_overrides || own_request(record, key)) return std::nullopt;
  const auto place = record.metadata_overrides->find(key);
  if (place == record.metadata_overrides->end() || !is_correction(record, key, place->second)) return std::nullopt;
  return wanted_patch(record, key, place->second);
}

void inherit_patches(Record& record, const Record& earlier, const std::set<std::string>& keys,
                     std::uint64_t after_clock, const Version& version) {
  constexpr std::size_t undos_max = 64;  // they pass from life to life
  auto later = request_clocks(earlier), own = request_clocks(record);
  after_clock = std::max(after_clock, own[KeyHash()]);
  std::erase_if(later, [&](const auto& item) { return item.second <= std::max(after_clock, own[item.first]); });
  if (later.empty()) return;

  // The time of a request that leaves no patch is kept too, so that an earlier patch from another node loses.
  PatchLogWrite log(version);
  for (std::size_t undos = 0; const auto& [hash, clock] : later)
    if (undos++ < undos_max) log.set_inherited_request(hash, {{clock, {}}, /*is_undo=*/true});
  MetadataOverrides entries = record.metadata_overrides ? *record.metadata_overrides : MetadataOverrides{};
  for (const std::string& key : keys) {
    const auto request = later.find(hash_of_key(key));
    if (request == later.end() || !earlier.metadata_overrides || !earlier.metadata_overrides->contains(key)) continue;
    const auto patch = wanted_patch(earlier, key, earlier.metadata_overrides->at(key));
    if (!patch) continue;
    entries[key] = {version, patch->value};
    log.set_correction(key, entries[key]);
    log.set_inherited_request(request->first, {{request->second, {}}, /*is_undo=*/false, patch->value});
  }
  if (!entries.empty()) record.metadata_overrides = std::make_shared<const MetadataOverrides>(std::move(entries));
  log.add_to(record);
  correct_patches(record, version);
}

}  // namespace muster::core
