#pragma once

#include <iosfwd>
#include <optional>

#include "tests/sim/cluster/callers/figures.hpp"

namespace muster::sim::callers {

/// How much harm a kind of fault may do, as multiples of what it did with 0.3.0. A factor above 1 stands for "no more,
/// beyond noise", and also allows one second of one caller for each trial.
struct Limits {
  double dead = 1.1;
  /// Leaves out Harm::returning, unless the factor is 0. If it is empty, the loss is accepted, and only measured.
  std::optional<double> missing = noise;
  double empty = noise;
  double empty_s = 0;  ///< further seconds, in all trials together
};

/// Prints the totals of each kind side by side, and for each exceeded limit the seed that exceeds it most. Returns
/// whether all limits hold. Throws std::runtime_error if `now` is empty, or `release` lacks one of its trials.
bool print_verdicts(std::ostream& out, const Figures& release, const Figures& now);

}  // namespace muster::sim::callers
