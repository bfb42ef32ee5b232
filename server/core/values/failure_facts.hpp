#pragma once

#include <optional>

#include "server/core/encoding/fields.hpp"

// What every node must know of an instance to judge its failure, whenever that node has started. Times are by the wall
// clock of the node that wrote them. Precondition of all functions: there is a registration.
namespace muster::core {

/// Whether the instance is known to call from the address that it has registered.
bool has_own_address(const Record& record);
void set_own_address(Record& record, bool is_own, const Version& version);

/// When the instance first registered at its present address and port.
WallMs appeared_ms(const Record& record);
void set_appeared(Record& record, WallMs at_ms, const Version& version);

/// The last registration, heartbeat or report that the record shows. Later ones are stored only where they matter.
WallMs last_heard_ms(const Record& record);
/// Also makes the last failure void, whatever the clocks say.
void set_heard(Record& record, WallMs at_ms, const Version& version);

/// The last failure, unless the instance was heard after it began. That of a lease lasts from when its port was found
/// closed, and ends when a successor has taken the port. Both times are then that of the successor's appearance.
std::optional<Failure> last_failure(const Record& record);

}  // namespace muster::core
