#pragma once

#include <cstddef>
#include <iosfwd>
#include <vector>

#include "tests/sim/cluster/callers/site.hpp"

namespace muster::sim::callers {

/// What callers have suffered, in seconds. The times of all callers and instances add up.
struct Harm {
  double missing = 0;  ///< an instance serves and the caller can reach it, but it is not UP in the caller's list
  double dead = 0;     ///< an instance does not serve, but it is UP
  double empty = 0;    ///< the caller can reach instances of a service that serve, but none of them is UP

  Harm& operator+=(const Harm& other);
  bool operator==(const Harm&) const = default;
};

/// Compares the list of each caller with the truth, four times a second. An instance that serves where the caller
/// cannot reach it does not count, whether it is listed or not.
class Judge {
 public:
  /// Writes each change of a caller's harm to `story`, unless that is null.
  explicit Judge(Site& site, std::ostream* story = nullptr);

  /// Runs the site, and returns the harm of this time for each service.
  std::vector<Harm> watch(Time span);

 private:
  void look(std::vector<Harm>& harms);
  void tell(const Caller& caller, std::size_t service, const Instances& missing, const Instances& dead);

  Site& site_;
  std::ostream* story_;
  std::vector<Instances> told_;  ///< the wrong instances of each caller and service
};

/// The time as a story shows it.
double in_seconds(Time time);

}  // namespace muster::sim::callers
