#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "tests/sim/cluster/callers/faults.hpp"
#include "tests/sim/cluster/callers/limits.hpp"

namespace muster::sim::callers {

/// A fault that, unlike a Kind, needs a certain site, never heals, and has limits of its own. It hits the first of two
/// services.
struct Scene {
  std::string_view name;
  SiteOptions (*site)(std::uint64_t seed);
  void (*plan)(const Faults& faults, Random& random);
  Time watched;  ///< from the time at which `plan` returns
  Limits limits;
};

std::span<const Scene> scenes();
/// Those that only show what a guess is worth, and have no limits.
std::span<const Scene> rare_scenes();
/// Returns null if no scene has this name.
const Scene* find_scene(std::string_view name);

}  // namespace muster::sim::callers
