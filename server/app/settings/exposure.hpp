#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/settings.hpp"

// Finds settings that leave a node open. `loopback` says whether the node listens on loopback alone.
namespace muster::app {

/// Returns why the node must not run with these settings, or an empty text. `exposed_by` is the key of an address that
/// is not loopback, or empty.
std::string exposure_problem(const config::Settings& settings, std::string_view exposed_by);

/// Returns what is allowed, but unsafe: for the log and for GET /v1/node.
std::vector<std::string> exposure_warnings(const config::Settings& settings, bool loopback);

}  // namespace muster::app
