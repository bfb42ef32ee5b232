#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <iosfwd>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/cluster/callers/judge.hpp"

namespace muster::sim::callers {

inline constexpr std::array<std::size_t, 5> service_sizes{1, 2, 3, 10, 100};

/// One random site, and one random fault in it. Five seeds in a row aim the fault at a service of each size. Of
/// every 30 seeds, the 16th to the 20th have the default lease, which takes long to simulate; the others have 3/10 s.
struct Trial {
  std::string kind;    ///< the name of a Scene, or of a Kind; that may end in "+checks" or "+ttls", in place of leases
  bool probes = true;  ///< nothing else differs between two trials of the same kind and seed
  std::uint64_t seed = 1;

  auto operator<=>(const Trial&) const = default;
  std::string name() const;  ///< "node-dies probes 3", or "node-dies no-probes 3"
};

/// The seeds from 1 to `seeds` of all scenes and kinds. Only kinds with leases also run without probes.
std::vector<Trial> all_trials(std::uint64_t seeds);
/// The rare scenes, and the kinds with Eureka clients that back off, whose names end in "+spring". The figures of 0.3.0
/// lack them.
std::vector<Trial> further_trials(std::uint64_t seeds);

/// By the size of the service.
using Harms = std::map<std::size_t, Harm>;

/// For a Kind, counts until three leases after the fault has ended. Writes what happens to `story`, unless that is
/// null. Throws std::invalid_argument if the kind is unknown.
Harms run(const Trial& trial, std::ostream* story = nullptr);

}  // namespace muster::sim::callers
