#pragma once

#include <cstdint>
#include <functional>

namespace muster::sim {

/// Calls `run` for many seeds, and returns their number. MUSTER_SIM_SEED=n runs seed n alone; MUSTER_SIM_SEEDS=n runs n
/// seeds. If neither is set, it runs `usual` seeds. They begin at MUSTER_SIM_FIRST_SEED, or else at 1. A failure prints
/// the seed and the command that repeats it.
std::uint64_t for_seeds(std::uint64_t usual, const std::function<void(std::uint64_t)>& run);

}  // namespace muster::sim
