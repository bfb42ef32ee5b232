#pragma once

#include <string>

#include "muster/error.hpp"
#include "muster/settings.hpp"

namespace muster::registry {

/// Returns the setting `token`, or the token that `token_file` has now. It is empty if neither is set. An error never
/// contains the token.
Result<std::string> read_token(const Settings& settings);

}  // namespace muster::registry
