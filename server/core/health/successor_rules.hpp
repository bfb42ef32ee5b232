#pragma once

#include <optional>

#include "server/core/catalog/port_index.hpp"
#include "server/core/records/tombstones.hpp"
#include "server/core/values/failure_facts.hpp"

// Guesses whether a newer instance, a *successor*, has taken the address and port of an older one. The guess reads only
// records, so all nodes agree on it. It requires that both instances call from that address, which those behind an
// ingress do not.
//
// * The successor of a lease has first appeared there after the last heartbeat.
// * The successor of a checked instance has the same check, and has first appeared there during the last failure, or
//   within two minutes after it. If it is of another service, that service must be new at the port too. So a process
//   with two names does not succeed itself when it restarts with a new id.
//
// Precondition of all functions: the instances are live.
namespace muster::core {

/// Precondition: they have an endpoint in common.
bool is_successor(const Entry& newer, const Entry& older);
/// The newest successor, or null.
const Slot* find_successor(const PortIndex& ports, const Slot& slot);

/// The value of field::service_appeared for an instance that is about to register at these endpoints. Returns none if
/// its service has not shared them with the present neighbours. The slot need not be live.
std::optional<WallMs> service_appeared_ms(const PortIndex& ports, const Tombstones& tombstones, const Slot& slot,
                                          const Endpoints& endpoints);

/// The failure to note for a checked instance that has just been found failing.
Failure new_failure_of(const PortIndex& ports, const Slot& slot);

}  // namespace muster::core
