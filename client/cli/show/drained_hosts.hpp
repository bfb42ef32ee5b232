#pragma once

#include <vector>

#include "client/cli/session.hpp"
#include "client/cli/show/troubles.hpp"

namespace muster::cli {

/// Returns a line for each of the first hosts in `drains`, from the document of `muster status --json`. Those that seem
/// forgotten are warnings, and the others notes.
std::vector<Trouble> drains_in(Session& session, const Document& status);

}  // namespace muster::cli
