#pragma once

#include <chrono>

#include "server/core/values/command.hpp"

// Tells a process that has lost its id to a later one whether it may have the id back.
//
// A cancel that names an incarnation is the process's own: it has *left*. Any other cancel may be an operator's, and
// *bars* all incarnations up to its own. Earlier releases do not store the difference, so all their cancels bar.
//
// An operator can *restore* the incarnation that such a cancel has ended. Its process may then return too.
//
// A process that returns keeps its place in the order of the starts, so its incarnation may be below a cancelled one.
// It only *stands in*: each later process that still runs can take the id from it.
namespace muster::core {

/// Stores that the record's latest end bars no more incarnations than were barred `before` it.
void set_end_without_bar(Record& record, const Record& before);

/// For how long a deregistration can be undone.
inline constexpr std::chrono::hours restore_time{1};
/// Whether the instance was deregistered, and would not return by itself even if it still runs. Its age is not judged.
bool needs_restore(const Key& key, const Record& record);

/// What has become of the registration that replaced this incarnation.
Replacement replacement_of(const Record& record, Incarnation replaced);

/// The incarnation with which a new process whose clock is behind replaces all others. It is only just above them, so
/// it loses against a later start that another node has accepted meanwhile.
Incarnation incarnation_for_start(const Record& record, Incarnation asking);

/// The incarnation with which a replaced process returns. Precondition: its replacement has left or was evicted.
Incarnation incarnation_for_return(const Record& record, Incarnation replaced);

/// Whether a process can return with this incarnation now. If the record is live, it would replace a stand-in.
bool may_return_as(const Record& record, Incarnation incarnation);

/// Whether the record's registration has this incarnation, and was accepted in spite of the latest cancel.
bool has_returned_as(const Record& record, Incarnation incarnation);

/// Whether the record's process has only returned in place of this later incarnation, or of a still later one.
bool stands_in_for(const Record& record, Incarnation later);

}  // namespace muster::core
