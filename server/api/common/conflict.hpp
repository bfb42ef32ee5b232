#pragma once

#include <string>

#include "server/api/http/http.hpp"
#include "server/core/values/command.hpp"

namespace muster::api {

/// The warning for a client when another host uses the same instance id. Precondition: `outcome.other_host` is set.
/// It names that host only if the client may read.
std::string conflict_text(const core::Outcome& outcome, bool may_read);

/// Adds the warning as the header `Muster-Warning`, if there is a conflict.
void warn_of_conflict(Response& response, const core::Outcome& outcome, bool may_read);

}  // namespace muster::api
