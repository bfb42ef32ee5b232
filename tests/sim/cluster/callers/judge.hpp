#pragma once

#include <array>
#include <cstddef>
#include <deque>
#include <iosfwd>
#include <vector>

#include "tests/sim/cluster/callers/site.hpp"

namespace muster::sim::callers {

/// What callers have suffered, in seconds. The times of all callers and instances add up.
struct Harm {
  double missing = 0;  ///< an instance serves and the caller can reach it, but it is not UP in the caller's list
  double dead = 0;     ///< an instance does not serve, but it is UP
  double empty = 0;    ///< the caller can reach instances of a service that serve, but none of them is UP
  /// The part of `missing` in the first interval after an instance began to serve, or could be reached again. A core
  /// that never hides the dead has none of it when they return.
  double returning = 0;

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
  /// The instances that any caller has missed so far.
  const Instances& missed() const { return missed_; }

 private:
  using Usable = std::array<Instances, zones>;  ///< for the callers of each zone, which no fault separates

  Usable usable() const;
  void look(std::vector<Harm>& harms);
  void tell(const Caller& caller, std::size_t service, const Instances& missing, const Instances& dead);

  Site& site_;
  std::ostream* story_;
  std::deque<Usable> recent_;    ///< at each look of the last interval
  std::vector<Instances> told_;  ///< the wrong instances of each caller and service
  Instances missed_;
};

/// The time as a story shows it.
double in_seconds(Time time);

/// Writes what has happened to instances at each node, from `since` until now.
void tell_changes(Site& site, Time since, std::ostream& story);

}  // namespace muster::sim::callers
