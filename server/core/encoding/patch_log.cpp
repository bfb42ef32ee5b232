#include "server/core/encoding/patch_log.hpp"

#include <algorithm>
#include <utility>

#include "server/core/encoding/extensions.hpp"

namespace muster::core {
namespace {

// A name is the prefix of the family, the hash of the key, and one of these.
constexpr std::string_view undone_suffix, corrected_suffix = ".corrected";  // the value is hash_of_override()
constexpr std::string_view request_suffix = ".request";                     // the value is text_of_request()
constexpr std::string_view inherited_suffix = ".inherited";                 // the same, after the request's clock
constexpr std::string_view heritable_suffix = ".heritable";                 // no value

std::string name_in_log(std::string_view key, std::string_view suffix) {
  return family::patch_log.name(hash_of_key(key)).append(suffix);
}

/// The version alone would not tell which override is meant: written_anew() gives all members the same.
std::string hash_of_override(const MetadataOverride& entry) {
  return entry.value ? decimal_hash(*entry.value) : "none";
}

bool describes_override(const MetadataOverride* stored, const MetadataOverride& entry) {
  return stored != nullptr && stored->version == entry.version && stored->value == hash_of_override(entry);
}

std::optional<std::string> text_of_request(const PatchRequest& request) {
  return request.is_undo ? std::nullopt : std::optional(request.value ? "=" + *request.value : "-");
}

PatchRequest read_request(const MetadataOverride& stored, bool is_inherited) {
  std::string_view text = stored.value ? std::string_view(*stored.value) : std::string_view();
  PatchRequest out{is_inherited ? Version{take_decimal(text).value_or(0), {}} : stored.version, text.empty()};
  if (text.starts_with('=')) out.value = text.substr(1);
  return out;
}

}  // namespace

KeyHash hash_of_key(std::string_view key) {
  return decimal_hash(key);
}

std::optional<PatchRequest> own_request(const Record& record, std::string_view key) {
  const MetadataOverride* stored = find_extension(record, name_in_log(key, request_suffix));
  return stored != nullptr ? std::optional(read_request(*stored, /*is_inherited=*/false)) : std::nullopt;
}

std::optional<PatchRequest> inherited_request(const Record& record, std::string_view key) {
  const MetadataOverride* stored = find_extension(record, name_in_log(key, inherited_suffix));
  return stored != nullptr ? std::optional(read_request(*stored, /*is_inherited=*/true)) : std::nullopt;
}

Version heritable_request(const Record& record, std::string_view key) {
  return version_of_extension(record, name_in_log(key, heritable_suffix));
}

Version undo_of_all(const Record& record) {
  return version_of_extension(record, family::patch_log.prefix);
}

std::map<KeyHash, std::uint64_t> request_clocks(const Record& record) {
  std::map<KeyHash, std::uint64_t> out;
  if (record.metadata_overrides)
    for (const auto& [key, entry] : *record.metadata_overrides)  // 0.3.0 keeps no log
      if (!is_correction(record, key, entry)) out[hash_of_key(key)] = entry.version.clock;
  if (!record.extensions) return out;
  for (const auto& [name, stored] : *record.extensions) {
    if (!name.starts_with(family::patch_log.prefix)) continue;
    const std::string rest = name.substr(family::patch_log.prefix.size());
    if (!rest.empty() && !rest.ends_with(request_suffix) && !rest.ends_with(inherited_suffix)) continue;
    std::uint64_t& clock = out[rest.substr(0, rest.find('.'))];
    clock = std::max(clock, read_request(stored, rest.ends_with(inherited_suffix)).version.clock);
  }
  return out;
}

bool is_undone(const Record& record, std::string_view key, const MetadataOverride& entry) {
  return record.extensions && describes_override(find_extension(record, name_in_log(key, undone_suffix)), entry);
}

bool is_correction(const Record& record, std::string_view key, const MetadataOverride& entry) {
  return describes_override(find_extension(record, name_in_log(key, corrected_suffix)), entry);
}

void restore_request_versions(Record& record, const Record& original) {
  if (!original.extensions) return;
  model::Extensions requests;
  for (const auto& [name, stored] : *original.extensions)
    if (name == family::patch_log.prefix || (name.starts_with(family::patch_log.prefix) &&
                                             (name.ends_with(request_suffix) || name.ends_with(heritable_suffix))))
      requests.emplace(name, stored);
  set_extensions(record, std::move(requests));
}

void PatchLogWrite::set_own_request(std::string_view key, const PatchRequest& request) {
  entries_[name_in_log(key, request_suffix)] = {version_, text_of_request(request)};
}

void PatchLogWrite::set_inherited_request(const KeyHash& key, const PatchRequest& request) {
  entries_[family::patch_log.name(key).append(inherited_suffix)] = {
      version_, std::to_string(request.version.clock) + text_of_request(request).value_or("")};
}

void PatchLogWrite::set_heritable(std::string_view key) {
  entries_[name_in_log(key, heritable_suffix)].version = version_;
}

void PatchLogWrite::set_undo_of_all() {
  entries_[family::patch_log.name({})].version = version_;
}

void PatchLogWrite::set_undone(std::string_view key, const MetadataOverride& entry) {
  entries_[name_in_log(key, undone_suffix)] = {version_, hash_of_override(entry)};
}

void PatchLogWrite::set_correction(std::string_view key, const MetadataOverride& entry) {
  entries_[name_in_log(key, corrected_suffix)] = {version_, hash_of_override(entry)};
}

bool PatchLogWrite::has_room_in(const Record& record) const {
  return entries_.size() + (record.extensions ? record.extensions->size() : 0) < family::patch_log.count_max;
}

void PatchLogWrite::add_to(Record& record) {
  set_extensions(record, std::exchange(entries_, {}));
}

}  // namespace muster::core
