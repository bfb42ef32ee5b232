#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/sync/registry.hpp"

namespace muster::sync {

/// Reads `SCHEME://HOST[:PORT],…[/PATH]`. No error repeats a password that the URL has. A kind with
/// `local_access` needs no server.
Result<Target> read_url(std::string_view url, const std::vector<RegistryKind>& kinds);

}  // namespace muster::sync
