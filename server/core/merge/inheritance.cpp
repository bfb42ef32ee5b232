#include "server/core/merge/inheritance.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "server/core/merge/check_parts.hpp"
#include "server/core/merge/patches.hpp"

namespace muster::core {
namespace {

bool has_inherited_override(const Draft& record) {
  return has_status_override(record) && record.override_->ends && purpose_of(*record.override_) == Purpose::inherited;
}

/// The new override takes the place of the present one in the order of writes, so that later ones still win.
void replace_override_in_place(Draft& record, Override override_, const Version& version) {
  override_.ends = std::max(end_of_last_life(record), record.override_ ? first_set(*record.override_) : Version{});
  record.set_override(std::move(override_), version);
}

void set_inherited_override(Draft& record, std::optional<Status> value, const Version& version) {
  const std::string by = record.override_ ? record.override_->by : std::string();
  replace_override_in_place(
      record, {.value = value, .reason = stored_reason(Purpose::inherited), .by = by, .ends_with_cancel = true},
      version);
}

/// Whether the override counts for more than a patch of this version: it is a drain or belongs to the present life, or
/// a caller has ended it since.
bool override_outranks(const Draft& record, const Version& patched) {
  if (!record.override_ || has_inherited_override(record)) return false;
  if (override_value(record)) return !has_override_of_earlier_life(record);
  return !record.override_->ends && record.override_->version > patched;
}

/// Makes the status agree with the inherited patch of the enabling key.
void follow_enabling_key(Draft& record, const std::string& key, const Version& version) {
  const auto patch = inherited_patch(record, key);
  // The instance inherits at node A, and then restarts once more at node B. To end the override with that life would
  // beat all that operators have written until now, so it is inherited again.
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

void inherit(Draft& record, const Record& ended, const Inheritance& inheritance) {
  const Version version = record.next_version();
  const auto earlier_heir = field::heir.in(ended).value;
  const Heir heir{earlier_heir ? earlier_heir->after_clock : end_of_last_life(ended).clock, inheritance.enabling_key};
  field::heir.set(record, version, heir);
  inherit_patches(record, ended, inheritance.keys, heir.after_clock, version);
  follow_enabling_key(record, heir.enabling_key, version);
}

void inherit_at_merge(Draft& record, const Record& before) {
  const auto heir = field::heir.in(record).value;
  if (!heir || !is_live(record)) return;
  const Version version = record.next_version();
  // An operator disables the instance, and later drains it at node A. Then it restarts at node B, and inherits an
  // override that would replace the drain.
  if (has_inherited_override(record) && unowned_value(before) && !has_status_override(before)) {
    const Override drain = *unowned_override(before);
    if (const auto patch = inherited_patch(record, heir->enabling_key); patch && patch->version < drain.version)
      replace_override_in_place(record, drain, version);
  }
  inherit_patches(record, before, heritable_keys(before), heir->after_clock, version);
  follow_enabling_key(record, heir->enabling_key, version);
}

}  // namespace muster::core
