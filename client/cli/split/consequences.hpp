#pragma once

#include <string>

#include "client/cli/session.hpp"
#include "client/cli/split/shares.hpp"

// Tells what a change of a split means, beyond what the user has typed.
namespace muster::cli {

Versions read_versions(Session& session, const std::string& service);

/// `earlier` is null if the service had no split. `versions` were read before the change.
void note_consequences(const Document& earlier, const Document& split, const Shares& named, const Versions& versions);

/// Names the versions that the end of a split lets back in.
void note_end_of_split(const Versions& versions);

}  // namespace muster::cli
