#pragma once

#include <string>
#include <vector>

#include "client/cli/session.hpp"

// The rows in which the nodes describe whole services, and their words. server/console/parts/service_states.js has the
// same words.
namespace muster::cli {

/// Returns the rows of those of these services that exist, each with its `name`.
std::vector<Document> read_service_rows(Session& session, const std::vector<std::string>& names);
/// Null if there is no such service.
Document read_service_row(Session& session, const std::string& name);

/// `failed over`, `not responding`, `on reserve`, or else the service's health.
std::string state_of_service(const Document& service);

/// Lower for a worse state.
std::size_t rank_of_state(const Document& service);

/// Whether none of its own instances works.
bool is_out(const Document& service);

/// Since when the service is in a state that its health does not tell, who serves its callers, and why. Empty in any
/// other state.
std::string state_text(const Document& service);

}  // namespace muster::cli
