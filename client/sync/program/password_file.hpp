#pragma once

#include <string>

#include "muster/error.hpp"

namespace muster::sync {

/// Returns the only line of a file, however an editor has saved it.
Result<std::string> read_password(const std::string& file);

}  // namespace muster::sync
