#include "server/core/values/metadata_undo.hpp"

#include <xxhash.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/core/values/extensions.hpp"

namespace muster::core {
namespace {

// Marks are stored, so their form never changes. They have hashes because keys and values may be as long as an
// extension can be.

std::string mark_name(std::string_view key) {
  return std::string(undone_prefix) + std::to_string(XXH3_64bits(key.data(), key.size()));
}

/// The version alone would not do: written_anew() gives all members the same.
std::string mark_value(const MetadataOverride& entry) {
  return entry.value ? std::to_string(XXH3_64bits(entry.value->data(), entry.value->size())) : "none";
}

/// It has the version of the last request to undo all overrides, also those that were not known yet.
constexpr std::string_view all_undone_mark = undone_prefix;

void write_undone(Record& record, const std::vector<std::string>& keys, const Version& version) {
  if (keys.empty()) return;
  model::PayloadView payload;
  model::unpack(*record.registration->payload, payload);
  auto entries = std::make_shared<MetadataOverrides>(*record.metadata_overrides);
  model::Extensions marks;
  for (const std::string& key : keys) {
    MetadataOverride& entry = (*entries)[key];
    entry = {version, std::optional<std::string>(registered_value(payload, key))};
    marks[mark_name(key)] = {version, mark_value(entry)};
  }
  record.metadata_overrides = std::move(entries);
  set_extensions(record, undone_prefix, std::move(marks));
}

constexpr std::string_view request_suffix = ".request";
/// It has the version of a request whose patch the next life of the instance may inherit.
constexpr std::string_view heritable_suffix = ".heritable";
/// The last request of an earlier life: the clock of its version, followed by its value if the patch is inherited.
constexpr std::string_view inherited_suffix = ".inherited";

/// The last request for a key: "=VALUE" or "-" for a patch, and no value for an undo.
std::string request_name(std::string_view key) {
  return mark_name(key).append(request_suffix);
}

/// Like the mark of an undo, it says that a node has written the override by itself.
std::string correction_name(std::string_view key) {
  return mark_name(key) + ".corrected";
}

bool is_correction(const Record& record, std::string_view key, const MetadataOverride& entry) {
  const MetadataOverride* mark = find_extension(record, correction_name(key));
  return mark != nullptr && mark->version == entry.version && mark->value == mark_value(entry);
}

std::string request_text(const std::optional<std::string>& value) {
  return value ? "=" + *value : "-";
}

MetadataOverride read_inherited(const MetadataOverride& note) {
  const std::string text = note.value.value_or("");
  const char* const end = text.data() + text.size();
  MetadataOverride request;
  if (const char* rest = std::from_chars(text.data(), end, request.version.clock).ptr; rest != end)
    request.value.emplace(rest, end);
  return request;
}

/// `mark` is a mark_name(). Every request of the present life is later than an inherited one.
std::optional<MetadataOverride> last_request(const Record& record, const std::string& mark) {
  if (const MetadataOverride* own = find_extension(record, std::string(mark).append(request_suffix))) return *own;
  const MetadataOverride* note = find_extension(record, std::string(mark).append(inherited_suffix));
  return note != nullptr ? std::optional(read_inherited(*note)) : std::nullopt;
}

/// When each key was last patched or undone, by mark_name(). The undo of all keys is under `all_undone_mark`.
std::map<std::string, std::uint64_t> request_clocks(const Record& record) {
  std::map<std::string, std::uint64_t> out;
  const auto raise = [&](const std::string& mark, const Version& version) {
    out[mark] = std::max(out[mark], version.clock);
  };
  if (record.metadata_overrides)
    for (const auto& [key, entry] : *record.metadata_overrides)  // earlier releases leave no request
      if (!is_correction(record, key, entry)) raise(mark_name(key), entry.version);
  if (!record.extensions) return out;
  for (const auto& [name, note] : *record.extensions) {
    if (!name.starts_with(undone_prefix)) continue;
    if (name == all_undone_mark) raise(name, note.version);
    if (name.ends_with(request_suffix)) raise(name.substr(0, name.rfind('.')), note.version);
    if (name.ends_with(inherited_suffix)) raise(name.substr(0, name.rfind('.')), read_inherited(note).version);
  }
  return out;
}

/// The patch that should show, or nothing if the key is undone. A correction has a new version, so it may have replaced
/// a later patch.
std::optional<MetadataOverride> wanted_patch(const Record& record, std::string_view key,
                                             const MetadataOverride& entry) {
  const auto request = last_request(record, mark_name(key));
  MetadataOverride patch = entry;
  if (request && (request->version > entry.version || is_correction(record, key, entry))) {
    if (!request->value) return std::nullopt;
    patch = {request->version,
             request->value->starts_with('=') ? std::optional(request->value->substr(1)) : std::nullopt};
  } else if (is_undone(record, key, entry)) {
    return std::nullopt;
  }
  const MetadataOverride* all_undone = find_extension(record, all_undone_mark);
  return all_undone != nullptr && all_undone->version > patch.version ? std::nullopt : std::optional(patch);
}

std::vector<std::string> outdated_keys(const Record& record) {
  std::vector<std::string> keys;
  if (!record.metadata_overrides || !record.extensions) return keys;
  model::PayloadView payload;
  model::unpack(*record.registration->payload, payload);
  for (const auto& [key, entry] : *record.metadata_overrides) {
    const auto patch = wanted_patch(record, key, entry);
    const bool has_value = patch ? entry.value == patch->value : entry.value == registered_value(payload, key);
    if (!has_value || is_undone(record, key, entry) == patch.has_value()) keys.push_back(key);
  }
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

const MetadataOverride* find_patch(const Record& record, std::string_view key) {
  if (!record.metadata_overrides) return nullptr;
  const auto place = record.metadata_overrides->find(key);
  return place == record.metadata_overrides->end() || is_undone(record, key, place->second) ? nullptr : &place->second;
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

void undo_unseen_metadata(Record& record, const std::set<std::string>& keys, const Version& version) {
  constexpr std::size_t extensions_max = DeclaredExtension(undone_prefix)->count_max;  // a request may name any keys
  std::vector<std::string> known;
  if (record.metadata_overrides)
    for (const auto& [key, entry] : *record.metadata_overrides)
      if (keys.empty() || keys.contains(key)) known.push_back(key);
  write_undone(record, known, version);
  model::Extensions marks;
  if (keys.empty()) marks[std::string(all_undone_mark)].version = version;
  for (const std::string& key : keys)
    if (marks.size() + (record.extensions ? record.extensions->size() : 0) < extensions_max)
      marks[request_name(key)].version = version;
  for (const std::string& key : known) marks[request_name(key)].version = version;
  set_extensions(record, undone_prefix, std::move(marks));
}

void note_patches(Record& record, const Version& version, bool heritable) {
  model::Extensions marks;
  for (const auto& [key, entry] : *record.metadata_overrides) {
    if (entry.version != version) continue;
    marks[request_name(key)] = {version, request_text(entry.value)};
    if (heritable) marks[mark_name(key).append(heritable_suffix)].version = version;
  }
  set_extensions(record, undone_prefix, std::move(marks));
}

std::optional<MetadataOverride> inherited_patch(const Record& record, std::string_view key) {
  if (!record.metadata_overrides || find_extension(record, request_name(key)) != nullptr) return std::nullopt;
  const auto place = record.metadata_overrides->find(key);
  if (place == record.metadata_overrides->end() || !is_correction(record, key, place->second)) return std::nullopt;
  return wanted_patch(record, key, place->second);
}

std::set<std::string> heritable_keys(const Record& record) {
  std::set<std::string> keys;
  if (!record.metadata_overrides) return keys;
  for (const auto& [key, entry] : *record.metadata_overrides) {
    const auto patch = wanted_patch(record, key, entry);
    const MetadataOverride* mark = find_extension(record, mark_name(key).append(heritable_suffix));
    if ((patch && mark != nullptr && mark->version == patch->version) || inherited_patch(record, key)) keys.insert(key);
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

void inherit_patches(Record& record, const Record& earlier, const std::set<std::string>& keys,
                     std::uint64_t after_clock, const Version& version) {
  constexpr std::size_t bare_notes_max = 64;  // they pass from life to life
  auto later = request_clocks(earlier), own = request_clocks(record);
  after_clock = std::max(after_clock, own[std::string(all_undone_mark)]);
  std::erase_if(later, [&](const auto& item) { return item.second <= std::max(after_clock, own[item.first]); });
  if (later.empty()) return;

  // The time of a request that leaves no patch is kept too, so that an earlier patch from another node loses.
  model::Extensions marks;
  for (const auto& [mark, clock] : later)
    if (marks.size() < bare_notes_max)
      marks[std::string(mark).append(inherited_suffix)] = {version, std::to_string(clock)};
  MetadataOverrides entries = record.metadata_overrides ? *record.metadata_overrides : MetadataOverrides{};
  for (const std::string& key : keys) {
    const auto request = later.find(mark_name(key));
    if (request == later.end() || !earlier.metadata_overrides || !earlier.metadata_overrides->contains(key)) continue;
    const auto patch = wanted_patch(earlier, key, earlier.metadata_overrides->at(key));
    if (!patch) continue;
    entries[key] = {version, patch->value};
    marks[correction_name(key)] = {version, mark_value(entries[key])};
    marks[mark_name(key).append(inherited_suffix)] = {version,
                                                      std::to_string(request->second) + request_text(patch->value)};
  }
  if (!entries.empty()) record.metadata_overrides = std::make_shared<const MetadataOverrides>(std::move(entries));
  set_extensions(record, undone_prefix, std::move(marks));
  correct_patches(record, version);
}

bool has_outdated_patches(const Record& record) {
  return !outdated_keys(record).empty();
}

void correct_patches(Record& record, const Version& version) {
  const std::vector<std::string> keys = outdated_keys(record);
  if (keys.empty()) return;
  auto entries = std::make_shared<MetadataOverrides>(*record.metadata_overrides);
  std::vector<std::string> undone;
  model::Extensions marks;
  for (const std::string& key : keys) {
    MetadataOverride& entry = entries->at(key);
    const MetadataOverride* request = find_extension(record, request_name(key));
    if (request != nullptr && request->value && request->version < entry.version && !is_correction(record, key, entry))
      marks[request_name(key)].version = version;  // an earlier release has written since, and left no request
    if (const auto patch = wanted_patch(record, key, entry))
      entry = {version, patch->value};
    else
      undone.push_back(key);
  }
  record.metadata_overrides = std::move(entries);
  write_undone(record, undone, version);
  for (const std::string& key : keys)
    marks[correction_name(key)] = {version, mark_value(record.metadata_overrides->at(key))};
  set_extensions(record, undone_prefix, std::move(marks));
}

}  // namespace muster::core
