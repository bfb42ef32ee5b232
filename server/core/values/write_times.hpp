#pragma once

#include <cstdint>

#include "server/core/encoding/wall_times.hpp"
#include "server/core/values/view.hpp"

// The times that all nodes show of an instance. When it registered and when it came up are mostly both the time of the
// registration. Otherwise, as after a change of its status, field::times has them until the next registration.
namespace muster::core {

/// Since when the instance has reported its present status, unless that is UP. Precondition: there is a registration.
WallMs reported_since(const Record& record);

/// Since when the override is set. Precondition: there is one.
WallMs overridden_since(const Record& record);

/// Stores the wall-clock time of each new write in `record`, if its version shows another time. `record` replaces
/// `before`, and this node has just made its newest write. New writes are this node's with a clock above
/// `written_until`.
void date_writes(Record& record, const Record& before, std::uint64_t written_until, WallMs now_ms);

/// Sets `registered_ms` and `up_since_ms` to those of the record. Precondition: there is a registration.
void read_times(const Record& record, Times& times);

/// Makes the record have these two times. If it has others, this is part of the write of this version.
void write_times(Record& record, const Times& times, const Version& version);

/// Returns the time of a version that this node creates now. That is the time in the version, unless this is far ahead
/// of the wall clock, as it is after a restart.
WallMs time_of_own_write(const Version& version, WallMs now_ms);

/// Returns the time of the last write that readers see, and `now_ms` at the latest.
WallMs time_of_content(const Record& record, WallMs now_ms);

}  // namespace muster::core
