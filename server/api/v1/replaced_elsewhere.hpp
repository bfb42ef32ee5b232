#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/api/http/problem.hpp"
#include "server/api/v1/exchange.hpp"
#include "server/api/v1/native_api.hpp"

// Tells a replaced process whether its replacement serves at another address or port. The process sends its own in the
// body of a heartbeat, and the node compares them, since the process may lack the role to read those of another.
//
// Another address alone shows no move. A one-off command, such as a migration, may import the server's code in a
// container of its own, register the same id, and leave.
namespace muster::api::v1 {

/// Where the sender of a heartbeat has registered.
struct OwnPlace {
  std::string address;
  std::uint16_t port = 0;         ///< 0 if it has none
  std::uint16_t secure_port = 0;  ///< 0 if it has none
};

/// Returns none unless the body is a registration with an address. Heartbeats have always accepted any body.
std::optional<OwnPlace> read_own_place(const Exchange& exchange, const Settings& settings);

/// Returns the problem of a refused heartbeat if its replacement is registered, reports UP, and has another address or
/// a port that `own` lacks.
std::optional<Problem> replaced_elsewhere(const core::Outcome& outcome, const OwnPlace& own);

}  // namespace muster::api::v1
