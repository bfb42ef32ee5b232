#include "tests/sim/rule_switches.hpp"

#include <array>
#include <cstddef>

namespace muster {

bool& sim::switched_off(core::Rule rule) {
  static std::array<bool, static_cast<std::size_t>(core::Rule::count)> switches{};
  return switches.at(static_cast<std::size_t>(rule));
}

sim::GuessSwitch& sim::guess_switch() {
  static GuessSwitch state;
  return state;
}

// These replace the definitions in server/core/base/rules.cpp.
bool core::applies(Rule rule) {
  return !sim::switched_off(rule);
}

bool core::applies(Guess guess) {
  sim::guess_switch().asked.set(static_cast<std::size_t>(guess));
  return sim::guess_switch().taken_out != guess;
}

}  // namespace muster
