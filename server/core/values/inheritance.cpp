#include "server/core/values/inheritance.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/core/values/checked_record.hpp"
#include "server/core/values/extensions.hpp"
#include "server/core/values/metadata_undo.hpp"
#include "server/core/values/registration_parts.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::core {
namespace {

// These are stored, so their form never changes.
constexpr std::string_view heir_extension = "heir";  ///< the value has the members of Heir, with a space between them
/// An extension could not mark the override, since the two merge in different orders.
constexpr const char* inherited_reason = "inherited from its earlier registration";

struct Heir {
  std::uint64_t after_clock = 0;  ///< the end of the last life that left nothing to the next
  std::string enabling_key;
};

Heir heir_of(const Record& record) {
  Heir heir{end_of_last_life(record).clock, {}};
  if (const MetadataOverride* note = find_extension(record, heir_extension); note != nullptr && note->value) {
    const std::string& text = *note->value;
    std::from_chars(text.data(), text.data() + text.size(), heir.after_clock);
    heir.enabling_key = text.substr(text.find(' ') + 1);
  }
  return heir;
}

bool has_inherited_override(const Record& record) {
  return has_status_override(record) && record.override_->ends && record.override_->reason == inherited_reason;
}

/// The new override takes the place of the present one in the order of writes, so that later ones still win.
void replace_override_in_place(Record& record, Override override_, const Version& version) {
  override_.version = version;
  override_.ends = end_of_last_life(record);
  if (const auto& present = record.override_)
    override_.ends = std::max(override_.ends, present->ends ? present->ends : present->version);
  record.override_ = std::make_shared<const Override>(std::move(override_));
}

void set_inherited_override(Record& record, std::optional<Status> value, const Version& version) {
  const std::string by = record.override_ ? record.override_->by : std::string();
  replace_override_in_place(record, {{}, value, inherited_reason, by, 0, /*ends_with_cancel=*/true, {}}, version);
}

/// Whether the override counts for more than a patch of this version: it is a drain or belongs to the present life, or
/// a caller has ended it since.
bool override_outranks(const Record& record, const Version& patched) {
  if (!record.override_ || has_inherited_override(record)) return false;
  if (override_value(record)) return !has_override_of_earlier_life(record);
  return !record.override_->ends && record.override_->version > patched;
}

/// Makes the status agree with the inherited patch of the enabling key.
void follow_enabling_key(Record& record, const std::string& key, const Version& version) {
  const auto patch = inherited_patch(record, key);
  // A later restart has become known. If the override ended for that, its end would win over all writes until now.
  if (has_inherited_override(record) && has_override_of_earlier_life(record))
    set_inherited_override(record, patch ? override_value(record) : std::nullopt, version);
  const bool is_disabled = has_inherited_override(record) && override_value(record) == Status::out_of_service;
  if (patch && patch->value == "false") {
    if (!is_disabled && !override_outranks(record, patch->version))
      set_inherited_override(record, Status::out_of_service, version);
    return;
  }
  if (!record.metadata_overrides || !record.metadata_overrides->contains(key)) return;
  const MetadataOverride entry = record.metadata_overrides->at(key);
  const bool has_just_lost_patch = !entry.value && entry.version == version;
  if ((is_disabled && entry.value == "true") || (has_inherited_override(record) && has_just_lost_patch))
    set_inherited_override(record, std::nullopt, version);

  const bool has_just_enabled = patch && patch->value == "true" && entry.version == version;
  if (!has_just_enabled || record.registration->reported != Status::out_of_service) return;
  if (is_checked(record)) {  // an override to UP would hide a failure of its check
    const Record before = record;
    record.registration->reported = Status::up;
    rewrite_registration(record, before, version);
  } else if (!override_value(record) || has_override_of_earlier_life(record)) {
    set_inherited_override(record, Status::up, version);
  }
}

}  // namespace

void inherit(Record& record, const Record& ended, const Inheritance& inheritance, const Version& version) {
  const std::uint64_t after_clock = heir_of(ended).after_clock;
  set_extension(record, heir_extension, {version, std::to_string(after_clock) + " " + inheritance.enabling_key});
  inherit_patches(record, ended, inheritance.keys, after_clock, version);
  follow_enabling_key(record, inheritance.enabling_key, version);
}

bool is_heir(const Record& record) {
  return find_extension(record, heir_extension) != nullptr;
}

void inherit_at_merge(Record& record, const Record& before, const Version& version) {
  const Heir heir = heir_of(record);
  // An inherited override must not replace a drain that was set after the original.
  if (has_inherited_override(record) && override_value(before) && !has_status_override(before))
    if (const auto patch = inherited_patch(record, heir.enabling_key);
        patch && patch->version < before.override_->version)
      replace_override_in_place(record, *before.override_, version);
  inherit_patches(record, before, heritable_keys(before), heir.after_clock, version);
  follow_enabling_key(record, heir.enabling_key, version);
}

}  // namespace muster::core
