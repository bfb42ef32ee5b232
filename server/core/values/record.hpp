#pragma once

#include <optional>
#include <string_view>

#include "server/core/encoding/lease_terms.hpp"

// What readers see of a record.
namespace muster::core {

/// Returns the reported status if that is DOWN, STARTING or UNKNOWN. Otherwise returns the override. If there is none,
/// returns DOWN if the instance is unreachable, STARTING before its first check, or else the reported status.
/// Precondition: there is a registration.
Status visible_status(const Record& record);

std::optional<std::string_view> registered_value(const model::PayloadView& payload, std::string_view key);

/// The override of this key, or null if there is none or it is undone. It points into the record.
const MetadataOverride* find_patch(const Record& record, std::string_view key);
std::optional<std::string> patched_value(const Record& record, std::string_view key);

/// Whether undoing a patch of `zone` has brought back a registered zone that differs from the one in the metadata.
/// Only then can readers tell an undo from a patch to the registered value. The record must have a registration.
bool is_zone_restored(const Record& record);

/// Returns the zone of an instance, whose unpacked payload is given. A metadata override of `zone` replaces every
/// registered zone. If it removes the key, the other sources of model::effective_zone() are left.
std::string_view zone_of(const Record& record, const model::PayloadView& payload);

/// Whether two live copies of a record look the same to readers: everything that the content hash covers is equal.
bool same_content(const Record& a, const Record& b);
/// The same for only the overrides of two records, which need not be live.
bool same_override(const Record& a, const Record& b);

}  // namespace muster::core
