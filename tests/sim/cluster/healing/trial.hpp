#pragma once

#include <cstdint>
#include <iosfwd>

#include "tests/sim/cluster/healing/judge.hpp"

namespace muster::sim::healing {

/// A cluster with disks, whose retentions and preservations are short enough for a trial to outlast them.
ClusterOptions quick_cluster(std::size_t nodes);

/// Draws a site, and runs rounds of writes and faults under the judge. Odd seeds have no regular repair of Eureka's
/// readers. Throws std::runtime_error if something stays wrong.
void run_trial(std::uint64_t seed, Tally& tally, std::ostream* story = nullptr);

}  // namespace muster::sim::healing
