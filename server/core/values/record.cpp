#include "server/core/values/record.hpp"

#include <algorithm>
#include <string_view>

#include "server/core/encoding/patch_log.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::core {

std::optional<std::string_view> registered_value(const model::PayloadView& payload, std::string_view key) {
  for (const auto& [name, value] : payload.metadata)
    if (name == key) return value;
  return std::nullopt;
}

const MetadataOverride* find_patch(const Record& record, std::string_view key) {
  if (!record.metadata_overrides) return nullptr;
  const auto place = record.metadata_overrides->find(key);
  return place == record.metadata_overrides->end() || is_undone(record, key, place->second) ? nullptr : &place->second;
}

std::optional<std::string> patched_value(const Record& record, std::string_view key) {
  const auto* const patch = find_patch(record, key);
  return patch != nullptr ? patch->value : std::nullopt;
}

bool is_zone_restored(const Record& record) {
  if (!record.metadata_overrides || !record.extensions) return false;
  const auto zone = record.metadata_overrides->find("zone");
  if (zone == record.metadata_overrides->end() || !zone->second.value || !is_undone(record, zone->first, zone->second))
    return false;
  const model::PayloadView payload = model::unpacked(*record.registration->payload);
  return model::effective_zone(payload) != *zone->second.value;
}

std::string_view zone_of(const Record& record, const model::PayloadView& payload) {
  const MetadataOverride* patch = find_patch(record, "zone");
  if (patch == nullptr) return model::effective_zone(payload);
  if (patch->value) return *patch->value;
  model::PayloadView rest = payload;
  rest.metadata.clear();
  return model::effective_zone(rest);
}

bool same_content(const Record& a, const Record& b) {
  const Registration& left = *a.registration;
  const Registration& right = *b.registration;
  if (left.incarnation != right.incarnation || left.reported != right.reported || !(left.lease == right.lease) ||
      *left.payload != *right.payload)
    return false;
  static const MetadataOverrides nothing;
  const MetadataOverrides& metadata_a = a.metadata_overrides ? *a.metadata_overrides : nothing;
  const MetadataOverrides& metadata_b = b.metadata_overrides ? *b.metadata_overrides : nothing;
  if (!std::equal(metadata_a.begin(), metadata_a.end(), metadata_b.begin(), metadata_b.end(),
                  [](const auto& one, const auto& other) {
                    return one.first == other.first && one.second.value == other.second.value;
                  }))
    return false;
  if (is_zone_restored(a) != is_zone_restored(b) || is_unreachable(a) != is_unreachable(b)) return false;
  if (is_unreachable(a) && a.unreachable->version != b.unreachable->version) return false;
  return same_override(a, b);
}

bool same_override(const Record& a, const Record& b) {
  if (override_value(a) != override_value(b)) return false;
  if (!override_value(a)) return true;
  const Override& set_a = *a.override_;
  const Override& set_b = *b.override_;
  return set_a.reason == set_b.reason && set_a.by == set_b.by && set_a.until_ms == set_b.until_ms;
}

Status visible_status(const Record& record) {
  const Status reported = record.registration->reported;
  if (!can_be_overridden(reported)) return reported;
  if (!is_unreachable(record)) return override_value(record).value_or(reported);
  return override_value(record).value_or(awaits_first_check(record) ? Status::starting : Status::down);
}

}  // namespace muster::core
