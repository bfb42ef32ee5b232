#pragma once

#include "config/keys.hpp"

namespace muster::parts {

/// The general keys, and those of all optional parts, whether these are configured or not. Defined in parts.cpp.
config::Keys all_keys();

}  // namespace muster::parts
