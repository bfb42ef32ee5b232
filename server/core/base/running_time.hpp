#pragma once

#include <cstdint>

#include "server/core/base/time.hpp"
#include "server/core/base/trusted_clock.hpp"

namespace muster::core {

/// The time of a node, which comes with every event.
///
/// | clock     | leaves out                                  | used for                                          |
/// |-----------|---------------------------------------------|---------------------------------------------------|
/// | monotonic | nothing                                     | wake-ups, and the ends of drains                  |
/// | awake     | pauses                                      | what must go on under overload: beacons, checks   |
/// | running   | pauses, and the time in which it is behind  | what concludes something from silence: leases     |
///
/// A node was stopped if it is called more than 100 ms after the wake-up that it asked for. A stop of a second or more
/// is a pause. Shorter ones count as time: clients wait that long, and a node under a CPU limit has them all the time.
/// So do stops under `stutter_max` that follow such a long one within `stutter_gap`, or the dead would stay for long.
///
/// None of these clocks goes back. Wall-clock time may.
class RunningTime {
 public:
  /// The time between wake-ups; an eviction is late by this much at most.
  static constexpr Monotonic wake_period{100'000};
  static constexpr Monotonic lateness{100'000};  ///< a call that is later than this shows that the node was stopped
  static constexpr Monotonic pause_min{1'000'000};
  static constexpr Monotonic stutter_max{4'000'000}, stutter_gap{2'000'000};
  /// A node needs this long to notice that it is behind. To make up for that, running time stands this much longer.
  static constexpr Monotonic backlog_notice{1'000'000};
  /// Eureka's Java client doubles its interval after each time-out. By default, this is the maximum interval.
  static constexpr Monotonic client_backoff_max{300'000'000};

  struct Pause {
    Monotonic length{0};
    Monotonic end{0};  ///< running time
  };

  explicit RunningTime(Now now);

  /// Call it first at every event.
  void advance(Now now);
  /// Asks for the next wake-up. Call it at every wake-up.
  void sleep() { wake_up_ = monotonic_ + wake_period; }
  /// Running time stands while the node is behind, for `stand_max` at most. Time in which it keeps up earns that back.
  void set_behind(bool behind, Monotonic stand_max);

  /// Whether requests or messages of peers wait too long, or are dropped. Silence then proves nothing.
  bool behind() const { return behind_; }
  Monotonic running() const { return monotonic_ - paused_ - stood_; }
  Monotonic awake() const { return monotonic_ - paused_; }
  /// The caller's clock.
  Monotonic monotonic() const { return monotonic_; }
  WallMs wall_ms() const { return wall_ms_; }
  /// The wall clock without its mistakes.
  TrustedClock& trusted() { return trusted_; }
  const TrustedClock& trusted() const { return trusted_; }
  /// Running time and wall-clock time.
  Now now() const { return {running(), wall_ms_}; }
  /// Converts a time of the caller's clock to running time.
  Monotonic running_at(Monotonic monotonic) const { return monotonic - paused_ - stood_; }
  /// Converts running time to awake time, so that it is equally far from now.
  Monotonic awake_at(Monotonic running) const { return running + stood_; }

  /// When the next call is due at the latest, by the caller's clock.
  Monotonic wake_up() const { return wake_up_; }
  /// False for a moment after a stop, since renewals that waited may still arrive. If the node is stopped again within
  /// that moment, it is true, or nothing would ever expire.
  bool leases_may_expire() const { return monotonic_ >= reading_until_ || stutters_; }
  /// The running time up to which leases may expire: what arrived before it has been read.
  Monotonic read_until() const { return monotonic_ >= reading_until_ ? running() : resumed_before_; }
  std::uint64_t pauses() const { return pauses_; }
  Pause last_pause() const { return last_pause_; }
  /// The last pause that clients may have noticed. A shorter one replaces it only after `client_backoff_max`.
  Pause last_long_pause() const { return last_long_pause_; }

 private:
  void stand(Monotonic span);
  void note_pause(Monotonic length);
  void resume(Monotonic stop, bool was_reading);

  Monotonic monotonic_;
  WallMs wall_ms_;
  TrustedClock trusted_;
  Monotonic wake_up_;

  Monotonic paused_{0};  ///< the sum of all pauses
  std::uint64_t pauses_ = 0;
  Pause last_pause_, last_long_pause_;
  Monotonic stutter_until_ = Monotonic::min();  ///< a stop that begins before then follows a long one
  Monotonic reading_until_{0};   ///< until then the node reads what waited during its last stop; the caller's clock
  bool stutters_ = false;        ///< the last stop began while it was still reading
  Monotonic resumed_{0};         ///< the end of the last stop, in running time
  Monotonic resumed_before_{0};  ///< the end of the stop before that

  bool behind_ = false;
  Monotonic stood_{0};         ///< the sum of all spans in which running time stood
  Monotonic stood_lately_{0};  ///< the part of it that has not been earned back
  Monotonic stand_max_{0};
  Monotonic to_make_up_{0};  ///< what is left of backlog_notice
};

}  // namespace muster::core
