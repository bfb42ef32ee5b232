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

/// The incarnation with which a replaced process returns. It is only just above those that have ended, so it loses
/// against a later start that another node has accepted meanwhile.
Incarnation incarnation_for_return(const Record& record, Incarnation replaced);

}  // namespace muster::core
