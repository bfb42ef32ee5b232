#pragma once

#include <string>
#include <vector>

#include "server/core/values/command.hpp"

// A checked instance registers at node A. A caller removes it, or one of its checks, at node B, which has not heard of
// it and cannot tell its key. So B stores the request: see encoding/stored_requests.hpp. When the registration arrives,
// these commands remove what is older than the request. `requested_ms` is 0 if there was none.
namespace muster::core {

std::vector<Command> late_removal(const Entry& entry, VersionMs requested_ms);
std::optional<Register> late_removal_of_check(const Entry& entry, const std::string& id, VersionMs requested_ms);

}  // namespace muster::core
