#pragma once

#include <string>

#include "muster/error.hpp"

namespace muster::sync {

/// Returns the message of an error of `Admin`, with advice that names this program's variables.
std::string error_text(const Error& error);

}  // namespace muster::sync
