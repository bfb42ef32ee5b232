#pragma once

#include <cstddef>
#include <cstdint>
#include <iosfwd>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster/callers/set_ups.hpp"

namespace muster::sim::callers {

/// A live instance that a caller lacked after the settling time.
struct Miss {
  std::size_t instance = 0;
  std::optional<SetUp> set_up = {};    ///< empty if it has a port of its own
  std::set<std::string> reasons = {};  ///< what the nodes said that hid it then
  /// Its process gained a name around an outage, and the nodes took that for a successor. They see just the same when
  /// another program gets the address, so this is the known error of that guess.
  bool looks_like_reuse = false;
};

struct SharedPortsResult {
  std::vector<SetUp> set_ups;     ///< those that the seed has drawn
  std::vector<Miss> misses;       ///< without those that look like a reused address
  bool looks_like_reuse = false;  ///< whether there were such

  /// A line for each miss.
  std::string describe() const;
};

/// Draws a site with some of the set-ups, and up to five faults that may overlap. When the last has ended, nodes and
/// callers get a settling time. Then every caller must have every live instance, for six leases. Writes what happens to
/// `story`, unless that is null.
SharedPortsResult run_shared_ports(std::uint64_t seed, std::ostream* story = nullptr);

/// Runs the seeds from 1 to `seeds`. Prints each miss, and how many seeds fail for each set-up and for each reason.
/// Returns whether no seed fails.
bool print_shared_ports(std::ostream& out, std::uint64_t seeds);

}  // namespace muster::sim::callers
