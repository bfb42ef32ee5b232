#pragma once

#include <string>

#include "client/cli/document.hpp"
#include "client/cli/failure.hpp"

// Nodes up to 0.5.0 state some facts only in their wording. This is the one place that reads it. The functions for a
// field return it if the node has sent it, and otherwise derive it.
namespace muster::cli {

std::string finding_of(const Document& event);
/// `remark`: why the program has ended, if the event deregisters an instance whose program has failed.
std::string failure_remark(const Document& event);
bool is_forwarded(const Document& event_or_override);
std::string limit_of_alert(const Document& alert);
std::string missing_role(const Error& error);

/// Whether the error shows that the nodes lack a route or a parameter that the command needs.
bool is_of_earlier_release(const Error& error);
/// Whether a node of 0.3.0 has refused a drain because it does not know the field `owner`.
bool lacks_owners_of_drains(const Error& error);

}  // namespace muster::cli
