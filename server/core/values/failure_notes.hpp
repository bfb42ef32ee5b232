#pragma once

#include <cstdint>
#include <optional>

#include "server/core/values/record.hpp"

// What every node must know of an instance to judge its failure, whenever that node has started. Each note is an
// extension of the record, whose value is a list of numbers. No note changes how a record is read, so earlier releases
// just pass them on. Times are by the wall clock of the node that wrote them.
//
// Precondition of all functions: there is a registration.
namespace muster::core {

/// Whether the instance is known to call from the address that it has registered.
bool has_own_address(const Record& record);
void note_own_address(Record& record, bool is_own, const Version& version);

/// When the instance first registered at its present address and port.
WallMs appeared_ms(const Record& record);
void note_appearance(Record& record, WallMs at_ms, const Version& version);

/// The last registration, heartbeat or report that the record shows. Later ones are noted only where they matter.
WallMs last_heard_ms(const Record& record);
/// Also makes the noted failure void, whatever the clocks say.
void note_heard(Record& record, WallMs at_ms, const Version& version);

struct Failure {
  WallMs began_ms = 0;
  WallMs ended_ms = 0;  ///< 0 while it lasts
};
/// The last failure, unless the instance was heard after it began. That of a lease lasts from when its port was found
/// closed, and ends when a successor has taken the port. Both times are then that of the successor's appearance.
std::optional<Failure> noted_failure(const Record& record);
void note_failure(Record& record, Failure failure, const Version& version);

/// 0.4.0 names successors in a note, by which it may hide a live instance. Ending the note keeps that instance UP at
/// such a node, and after a rollback. The name of its other note, `companions`, must not be used again either.
bool has_old_successors(const Record& record);
void end_old_successors(Record& record, const Version& version);

/// Whether the instance was hidden because the check with this hash got no response, and it has not passed since.
bool has_noted_silence(const Record& record, std::uint64_t target_hash);
/// Without a hash, it ends the note.
void note_silence(Record& record, std::optional<std::uint64_t> target_hash, const Version& version);

}  // namespace muster::core
