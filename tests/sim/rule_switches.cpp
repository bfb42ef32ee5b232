#include "tests/sim/rule_switches.hpp"

#include <array>
#include <cstddef>

namespace muster {

bool& sim::switched_off(core::Rule rule) {
  static std::array<bool, static_cast<std::size_t>(core::Rule::count)> switches{};
  return switches.at(static_cast<std::size_t>(rule));
}

// Replaces the definition in server/core/base/rules.cpp.
bool core::applies(Rule rule) {
  return !sim::switched_off(rule);
}

}  // namespace muster
