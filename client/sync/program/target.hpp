#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/sync/registry.hpp"

namespace muster::sync {

/// Reads `SCHEME://HOST[:PORT],…[/PATH]`. No error repeats a password that the URL has.
Result<Target> read_url(std::string_view url, const std::vector<RegistryKind>& kinds);

/// Returns a name such as `etcd-services-1a2b3c`. It differs between registries, paths and layouts, so that two links
/// do not take each other's copies for their own. The order of the servers does not matter.
std::string default_link_name(const Target& target, const std::string& layout);

bool is_link_name(std::string_view name);

/// Returns the only line of a file, however an editor has saved it.
Result<std::string> read_password(const std::string& file);

}  // namespace muster::sync
