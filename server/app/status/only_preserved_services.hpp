#pragma once

#include <string>
#include <vector>

#include "server/core/node.hpp"

namespace muster::app {

/// Returns the ordered names of the services that have instances that are UP, all of which are preserved. An isolated
/// node returns none: their instances may renew at the other nodes. api::v1::ServiceRow has the same rule.
std::vector<std::string> only_preserved_services(const core::Node& node);

}  // namespace muster::app
