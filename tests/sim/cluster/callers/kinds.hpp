#pragma once

#include <span>
#include <string_view>

#include "tests/sim/cluster/callers/faults.hpp"

namespace muster::sim::callers {

/// A kind of fault. Faults of a single service hit the first one.
struct Kind {
  std::string_view name;
  void (*plan)(const Faults& faults, Random& random);
};

std::span<const Kind> kinds();

}  // namespace muster::sim::callers
