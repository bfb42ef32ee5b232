#pragma once

#include <bitset>
#include <optional>

#include "server/core/base/guesses.hpp"
#include "server/core/base/rules.hpp"

namespace muster::sim {

/// While this is true, no node of the program applies the rule.
bool& switched_off(core::Rule rule);

struct GuessSwitch {
  std::optional<core::Guess> taken_out;  ///< at all nodes of the program
  std::bitset<64> asked;                 ///< the guesses that nodes have come to, by their numbers
};
GuessSwitch& guess_switch();

}  // namespace muster::sim
