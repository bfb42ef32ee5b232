#pragma once

#include <functional>

#include "server/core/base/record.hpp"

// When each part of a record was written, by the wall clock of the writing node. That is usually the time in its
// version. But versions follow the fastest clock of the cluster, and are a minute ahead after a node was killed. Then
// the record stores the time, so that all nodes show the same.
namespace muster::core {

/// Returns the time of the write of this record that has this version.
WallMs time_of_write(const Record& record, const Version& version);

/// Stores `now_ms` as the time of each part whose version `is_new`. `record` replaces `before`.
void set_times_of_writes(Record& record, const Record& before, const std::function<bool(const Version&)>& is_new,
                         WallMs now_ms);
/// Stores the time of an earlier write of the override, with a write of this version.
void set_time_of_override(Record& record, WallMs time_ms, const Version& version);

}  // namespace muster::core
