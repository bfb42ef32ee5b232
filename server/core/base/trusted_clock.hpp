#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "server/core/base/time.hpp"

namespace muster::core {

/// Decides whether to believe the wall clock. People always see the wall clock, but what outlasts a mistake, such as a
/// version, uses ms().
///
/// * A step of more than a minute is doubted. The earlier time then counts on with the monotonic clock.
/// * A node cannot see a step before its start. So until a peer has agreed with it, it takes the time of a peer whose
///   clock is earlier. A time that is too early does no lasting harm.
/// * The doubt ends when the clock returns, when a peer agrees with it, or after ten minutes in which no peer has
///   agreed with the other time.
class TrustedClock {
 public:
  static constexpr WallMs step_max_ms = 60'000;
  static constexpr Monotonic doubt_max{std::chrono::minutes(10)};

  explicit TrustedClock(Now now) : wall_ms_(bounded(now.wall_ms)), now_(now.monotonic) { follow_wall(); }

  void advance(Now now) {
    wall_ms_ = bounded(now.wall_ms);
    now_ = now.monotonic;
    if (doubted_since_ || !agree(wall_ms_, counted_ms()))
      doubt();
    else
      follow_wall();
  }
  /// Call it with the result of a peer's report_s().
  void hear(std::uint64_t wall_s);

  /// The wall clock. During a doubt, the earlier of the two times.
  WallMs ms() const { return std::min(wall_ms_, counted_ms()); }
  /// What to tell peers: the wall clock in seconds, or 0 if it has stepped and is in doubt.
  std::uint64_t report_s() const { return stepped_ ? 0 : static_cast<std::uint64_t>(wall_ms_ / 1000); }
  bool in_doubt() const { return doubted_since_.has_value(); }
  /// Grows whenever a doubt ends or a peer's time is taken. What was computed from ms() may then be wrong.
  std::uint64_t corrections() const { return corrections_; }

 private:
  /// Within this range no difference overflows.
  static WallMs bounded(WallMs ms) { return std::clamp<WallMs>(ms, 0, WallMs{1} << 59); }
  static bool agree(WallMs a, WallMs b) { return a - b <= step_max_ms && b - a <= step_max_ms; }
  WallMs counted_ms() const { return offset_ms_ + now_.count() / 1000; }
  void follow_wall() { offset_ms_ = wall_ms_ - now_.count() / 1000; }
  void doubt();
  void end_doubt();

  WallMs wall_ms_;
  Monotonic now_;
  WallMs offset_ms_ = 0;  ///< from the monotonic clock to the time that counts on
  std::optional<Monotonic> doubted_since_;
  bool stepped_ = false;    ///< the doubt comes from a step, not from a peer
  bool confirmed_ = false;  ///< a peer has agreed with the wall clock since the start
  std::uint64_t corrections_ = 0;
};

}  // namespace muster::core
