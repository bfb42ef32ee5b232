#pragma once

#include <cstddef>

#include "server/api/eureka/eureka_api.hpp"
#include "server/core/base/time.hpp"

namespace muster::api::eureka {

/// Estimates how often a node can repair each reader within Settings::repair_bytes_per_second. Lives on the loop.
class RepairPeriod {
 public:
  /// `settings` must outlive this object.
  explicit RepairPeriod(const Settings& settings) : settings_(settings) {}

  /// Call it for each delta, with the size of the reader's full list, and the time between its reads.
  void note_reader(std::size_t list_bytes, core::Monotonic interval, core::Monotonic now);
  /// The period of the settings, or a longer one if the budget is too small for that. 0 if regular repairs are off.
  core::Monotonic value(core::Monotonic now) const;

 private:
  core::Monotonic sample_length() const;

  const Settings& settings_;
  core::Monotonic sample_began_{0};
  double byte_seconds_ = 0;        ///< the sum of list size times interval, over the reads in this sample
  double bytes_of_all_lists_ = 0;  ///< that sum of the last sample, divided by its length
};

}  // namespace muster::api::eureka
