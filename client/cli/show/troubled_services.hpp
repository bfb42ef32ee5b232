#pragma once

#include <vector>

#include "client/cli/session.hpp"

// The table of services in `muster status`.
namespace muster::cli {

/// Returns the rows of the services that are worst off, each with a text `why`. Outages come first, and among them the
/// one with the most callers.
std::vector<Document> troubled_services(Session& session, const Document& summary, const Document& flapping);

/// Returns those, from the document of `muster status --json`, and the services that are only on their reserve,
/// flapping or avoided. The node does not call these troubled, but people should see them. All that are out come first.
std::vector<Document> services_to_show(Session& session, const Document& status);

/// Prints the table, whose callers are affected, and how many troubled services it lacks.
void print_services(Session& session, const std::vector<Document>& services, const Document& summary);

}  // namespace muster::cli
