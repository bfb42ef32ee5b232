#pragma once

#include <string>
#include <string_view>

#include "client/sync/registry.hpp"

namespace muster::sync {

/// Returns a name such as `etcd-services-1a2b3c`. It differs between registries, paths and layouts, so that two links
/// do not take each other's copies for their own. The order of the servers does not matter.
std::string default_link_name(const Target& target, const std::string& layout);

bool is_link_name(std::string_view name);

}  // namespace muster::sync
