#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "proto/model/record.hpp"
#include "server/core/base/hybrid_clock.hpp"

// The plain members of a record. A *life* of an instance lasts from a registration until its cancel or eviction.
namespace muster::core {

using model::Cause;
using model::Home;
using model::Incarnation;
using model::Key;
using model::LeaseState;
using model::MetadataOverride;
using model::MetadataOverrides;
using model::NodeChoice;
using model::Override;
using model::Record;
using model::Registration;
using model::Status;
using model::Superseded;
using model::to_string;
using model::Tombstone;
using model::Unreachable;
using model::Version;

/// A time in milliseconds by the clock that versions have. That may be ahead of the wall clock.
using VersionMs = std::uint64_t;
inline VersionMs time_of(const Version& version) {
  return HybridClock::physical_ms(version);
}

/// A record is live if it has a registration that no tombstone ends. A tombstone does not end a registration that was
/// accepted by a node that already knew the tombstone (`superseded`). A cancel does not end a later incarnation. An
/// eviction does not end a lease that has moved to another home node since.
bool is_live(const Record& record);

/// The status of the override that readers see, whoever owns it. Nothing if there is none, or if it has ended.
std::optional<Status> override_value(const Record& record);

/// Precondition: there is a registration.
inline std::vector<model::Check> checks_of(const Record& record) {
  return model::checks_in(*record.registration->payload);
}

/// Whether the home node found that the process of the instance has ended.
bool is_unreachable(const Record& record);

/// Sets the home node. The instance then counts as reachable.
void set_home(Record& record, const Home& home);

/// Whether the record ended with a cancel.
bool is_cancelled(const Record& record);

/// Returns the latest incarnation that a cancel has ended, or 0 if there is none. All earlier ones have ended too.
Incarnation fenced(const Record& record);

/// Returns the latest version in the record, or zero if the record is empty.
Version newest(const Record& record);

/// The version that last ended an earlier life. Zero if there is none.
Version end_of_last_life(const Record& record);

/// The version of the write that first set the override. One that was restored names it in `ends`.
inline Version first_set(const Override& override_) {
  return override_.ends ? override_.ends : override_.version;
}

}  // namespace muster::core
