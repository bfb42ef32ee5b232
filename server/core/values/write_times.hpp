#pragma once

#include <cstdint>

#include "server/core/values/view.hpp"

// When each part of a record was written, by the wall clock of the writing node. That is usually the time in its
// version. But versions follow the fastest clock of the cluster, and are a minute ahead after a node was killed. Then
// an extension carries the time, so that all nodes show the same.
//
// When an instance registered and when it came up is read from its record, too. For most instances both are the time of
// the registration. The others, such as those that have set their status since, have an extension. It counts until a
// registration with a later version is written.
namespace muster::core {

/// Returns the time of the write of this record that has this version.
WallMs time_of_write(const Record& record, const Version& version);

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
