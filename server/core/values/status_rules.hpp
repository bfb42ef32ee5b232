#pragma once

#include <optional>

#include "server/core/encoding/drain_ledger.hpp"

// Rules for the override that has no owner. A function ignores drains with an owner, unless its comment mentions them.
//
// It is a drain, or of the kind `status`, as Eureka's `PUT status` sets it. Programs report their own health that way,
// and operators take instances out of service. Where such an override would not show, it replaces the reported status.
namespace muster::core {

inline std::optional<Status> unowned_value(const Record& record) {
  const auto unowned = unowned_override(record);
  return unowned ? unowned->value : std::nullopt;
}

inline bool has_status_override(const Record& record) {
  const auto unowned = unowned_override(record);
  return unowned && unowned->value && unowned->ends_with_cancel;
}

/// Whether the status override was set before the instance last ended and registered again.
inline bool has_override_of_earlier_life(const Record& record) {
  return has_status_override(record) && first_set(*unowned_override(record)) < end_of_last_life(record);
}

/// Whether an override shows instead of this reported status.
inline bool can_be_overridden(Status reported) {
  return reported == Status::up || reported == Status::out_of_service;
}

/// The status with this override, unless the instance is unreachable. Pass override_value() for what readers see.
inline Status status_under(std::optional<Status> override_, const Record& record) {
  const Status reported = record.registration->reported;
  return can_be_overridden(reported) ? override_.value_or(reported) : reported;
}

/// The reported status, if it was set with an override, so that the one of the instance itself is lost. Both the
/// registration and the override then have the version of that write.
inline std::optional<Status> replaced_status(const Record& record) {
  const auto unowned = unowned_override(record);
  if (!unowned || !unowned->ends_with_cancel || !record.registration) return std::nullopt;
  return unowned->version == record.registration->version ? std::optional(record.registration->reported) : std::nullopt;
}

}  // namespace muster::core
