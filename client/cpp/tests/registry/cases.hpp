#pragma once

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "muster/settings.hpp"

namespace muster::registry::testing {

using Case = nlohmann::json;

/// Calls `check` for each case of a file in client/testdata, with the random number of the case.
void each_case(const std::string& file, const std::function<void(const Case& one, double random)>& check);

/// Applies the settings of a case, by their names in docs/clients.md.
void apply(const Case& one, Settings& settings);

}  // namespace muster::registry::testing
