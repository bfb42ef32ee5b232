#pragma once

#include "server/core/base/time.hpp"
#include "tests/sim/schedule.hpp"

namespace muster::sim {

/// The two clocks of one machine, with the errors of real clocks. Both drift. The wall clock can be stepped. The
/// monotonic clock stops while the machine is suspended.
class SimClock {
 public:
  /// 2025-01-01. Any date works; a recent one makes dirty timestamps and incarnations look real.
  static constexpr core::WallMs epoch_ms = 1'735'689'600'000;

  explicit SimClock(std::int64_t drift_ppm = 0) : drift_ppm_(drift_ppm) {}

  core::Monotonic monotonic(Time now) const { return start + drifted(now - suspended_); }
  core::WallMs wall_ms(Time now) const { return epoch_ms + drifted(now).count() / 1000 + step_ms_; }
  core::Now read(Time now) const { return core::Now{monotonic(now), wall_ms(now)}; }

  /// The earliest time at which the monotonic clock shows at least `reading`, unless the machine is suspended before.
  Time when(core::Monotonic reading) const {
    const std::int64_t span = (reading - start).count();
    Time guess{span - span * drift_ppm_ / 1'000'000 + suspended_.count()};
    while (monotonic(guess) < reading) guess += Time{1};
    return guess;
  }

  void step_wall(std::chrono::milliseconds by) { step_ms_ += by.count(); }
  void add_suspended(Time span) { suspended_ += span; }

 private:
  /// The machine was booted some time before the daemon starts, so that tests do not begin at zero.
  static constexpr core::Monotonic start = std::chrono::hours(30);

  Time drifted(Time span) const { return span + Time{span.count() * drift_ppm_ / 1'000'000}; }

  std::int64_t drift_ppm_;
  std::int64_t step_ms_ = 0;
  Time suspended_{0};
};

}  // namespace muster::sim
