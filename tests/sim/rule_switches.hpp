#pragma once

#include "server/core/base/rules.hpp"

namespace muster::sim {

/// While this is true, no node of the program applies the rule.
bool& switched_off(core::Rule rule);

}  // namespace muster::sim
