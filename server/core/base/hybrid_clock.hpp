#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "proto/model/version.hpp"
#include "server/core/base/time.hpp"

namespace muster::core {

/// Hybrid logical clock (Kulkarni et al., "Logical Physical Clocks", 2014). It follows the wall clock while that moves
/// forward. If the wall clock stands still or is set back, it counts up from its last value. So every new version wins
/// over all earlier ones.
///
/// It also follows the clocks of other nodes, even far into the future: a node that has made versions with a wrong
/// clock cannot take them back, and refusing them would split it off. Only a century ahead of this node's own clock is
/// too far. Otherwise one wrong clock near the end of the range would spread to all nodes for ever. The own clock is
/// the latest time that the wall clock has shown or the disk has stored.
class HybridClock {
 public:
  explicit HybridClock(model::Origin origin) : origin_(origin) {}

  /// Returns a version greater than `stored` and than all versions that this clock has created or received.
  model::Version next(WallMs wall_ms, model::Version stored = {}) {
    last_ = std::min(std::max({clock_at(wall_ms), last_ + 1, stored.clock + 1}), clock_last);
    return {last_, origin_};
  }

  /// Call it when a version of another node arrives. Precondition: its clock was within the limit at that time.
  void observe(const model::Version& version) { last_ = std::max(last_, version.clock); }

  /// Call it when this node's own clock has reached this value, in this boot or in an earlier one.
  void own(std::uint64_t clock) { own_ = std::max(own_, std::min(clock, clock_last)); }
  /// The limit for clocks of other nodes. Greater ones are refused.
  std::uint64_t limit() const { return std::min(own_ + clock_at(100 * 365 * day_ms), clock_last); }
  static constexpr WallMs day_ms = 86'400'000;

  /// Ahead of the wall clock, this clock runs at half speed. So later writes still win over earlier ones on the other
  /// side of a split, and the wall clock catches up in the end.
  ///
  /// Call it before each event. If a span were added after a peer's version that already includes it, busy nodes would
  /// drive each other's clocks ahead for ever.
  void pass_time(WallMs wall_ms, Monotonic now) {
    const Now before = std::exchange(passed_, Now{now, wall_ms}).value_or(Now{now, wall_ms});
    if (static_cast<WallMs>(last_ >> counter_bits) <= before.wall_ms) return;
    const auto span_us = static_cast<std::uint64_t>((now - before.monotonic).count());
    last_ = std::min(last_ + span_us * clock_at(1) / 2000, clock_last);
  }

  /// The greatest clock that was created or received.
  std::uint64_t last() const { return last_; }

  /// The time that a new version would have.
  WallMs now_ms(WallMs wall_ms) const { return std::max(wall_ms, static_cast<WallMs>(last_ >> counter_bits)); }

  /// Returns the smallest clock value of this wall-clock time. Times beyond the range all give the same value, which
  /// leaves room to count up.
  static constexpr std::uint64_t clock_at(WallMs wall_ms) {
    return static_cast<std::uint64_t>(std::clamp<WallMs>(wall_ms, 0, wall_ms_max)) << counter_bits;
  }

  /// Returns the time at which a node created this version. Later versions of the same node never have an earlier time.
  static std::uint64_t physical_ms(const model::Version& version) { return version.clock >> counter_bits; }

 private:
  static constexpr unsigned counter_bits = 16;
  static constexpr std::uint64_t clock_last = model::clock_max - 1;
  static constexpr WallMs wall_ms_max = static_cast<WallMs>(model::clock_max >> counter_bits) - 365 * day_ms;

  model::Origin origin_;
  std::uint64_t last_ = 0;
  std::uint64_t own_ = 0;
  std::optional<Now> passed_;
};

}  // namespace muster::core
