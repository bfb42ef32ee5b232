#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

#include "server/api/eureka/eureka_api.hpp"
#include "server/core/base/time.hpp"

namespace muster::api::eureka {

/// Keeps the repairs of one node within Settings::repair_bytes_per_second. Lives on the loop.
class RepairBudget {
 public:
  /// The most that a burst may use in advance.
  static constexpr core::Monotonic advance_max = std::chrono::seconds(30);

  /// `settings` must outlive this object.
  explicit RepairBudget(const Settings& settings) : settings_(settings) {}

  /// Call it for each delta, with the size of the reader's full list, and the time between its reads.
  void note_reader(std::size_t list_bytes, core::Monotonic interval, core::Monotonic now);
  /// The period of the settings, or a longer one if the budget is too small for that. 0 if regular repairs are off.
  core::Monotonic period(core::Monotonic now) const;
  /// Pays for a repair, unless earlier ones have used the budget for longer than `advance` from now. So the repairs
  /// with the largest advance come first. `overload_rate` is SendBudget::bytes_per_second(), of which they get a share.
  bool take(std::size_t bytes, core::Monotonic advance, std::optional<double> overload_rate, core::Monotonic now);

 private:
  core::Monotonic sample_length() const;

  const Settings& settings_;
  double owed_bytes_ = 0;  ///< what earlier repairs had used in advance at `settled_at_`
  core::Monotonic settled_at_{0};
  core::Monotonic sample_began_{0};
  double byte_seconds_ = 0;        ///< the sum of list size times interval, over the reads in this sample
  double bytes_of_all_lists_ = 0;  ///< that sum of the last sample, divided by its length
};

}  // namespace muster::api::eureka
