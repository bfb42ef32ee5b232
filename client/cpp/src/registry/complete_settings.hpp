#pragma once

#include "muster/error.hpp"
#include "muster/settings.hpp"

namespace muster::registry {

/// Returns 128 random bits as hex digits.
std::string random_id();

/// Returns the settings with all defaults, and with nodes in the form in which URLs are compared.
Result<Settings> complete(Settings settings);

/// Returns whether one of these nodes is configured. A cache file without a configured node belongs to another cluster.
bool has_configured_node(const Settings& settings, const std::vector<std::string>& nodes);

}  // namespace muster::registry
