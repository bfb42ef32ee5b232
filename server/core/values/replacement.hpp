#pragma once

#include "server/core/values/command.hpp"
#include "server/core/values/record.hpp"

// Tells a process that has lost its id to a later one whether it may have the id back.
//
// A cancel that names an incarnation is the process's own: it has *left*. Any other cancel may be an operator's, and
// *bars* all incarnations up to its own. Earlier releases do not note the difference, so all their cancels bar.
namespace muster::core {

/// Notes that the record's latest end bars no more incarnations than were barred `before` it.
void note_end_without_bar(Record& record, const Record& before);

/// What has become of the registration that replaced this incarnation.
Replacement replacement_of(const Record& record, Incarnation replaced);

/// An incarnation above those that have ended. It is only just above them, so it loses against a later start that
/// another node has accepted meanwhile.
Incarnation incarnation_after_end(const Record& record, Incarnation asking);

/// The incarnation with which a replaced process returns. An evicted replacement may still run, and must get the id
/// back when it registers again. So after an eviction, this is below the evicted one if cancels have left room there.
Incarnation incarnation_for_return(const Record& record, Incarnation replaced);

/// Whether the registered process has only returned in place of this later incarnation, which was evicted.
/// Precondition: there is a registration.
bool stands_in_for(const Record& record, Incarnation evicted);

}  // namespace muster::core
