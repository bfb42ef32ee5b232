#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/cli/document.hpp"
#include "client/cli/session.hpp"
#include "client/cli/show/troubles.hpp"

// Who calls whom, from GET /v1/calls. It only adds to other output, so a node that cannot tell fails no command.
namespace muster::cli {

/// The callers of a service, and what it calls. Null if the node does not tell.
Document read_calls(Session& session, const std::string& service);

/// The rows of the services that it calls and that are in trouble.
std::vector<Document> read_troubled_callees(Session& session, const Document& calls);

/// Prints those, and which callers cannot be seen.
void print_calls(const Document& calls, const std::vector<Document>& troubled_callees);

/// How many callers of the service are seen. All guesses for one address count as one.
std::int64_t count_callers(Session& session, const std::string& service);

/// Prints a line with the callers of a service, if some are seen and it has no working instance.
void print_affected_callers(Session& session, const std::string& service);

/// Continues an error about a name without instances: "; it is watched by shop". Empty if no watcher is seen.
std::string watched_by_text(Session& session, const std::string& name);

/// Adds the names that programs watch although no service has them.
void add_unknown_names(Session& session, std::vector<Trouble>& out);

}  // namespace muster::cli
