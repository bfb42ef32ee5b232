#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <boost/intrusive/list.hpp>

#include "server/core/base/time.hpp"

namespace muster::core {

/// An object with a timer is in one list at a time: in the timer wheel, or in a list of its owner's. It leaves the list
/// when it is destroyed.
struct TimerHook : boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
  /// The deadline. It is kept because a list of the wheel also has the timers of later turns.
  std::uint64_t due_tick = 0;
};
using TimerList = boost::intrusive::list<TimerHook, boost::intrusive::constant_time_size<false>>;

/// Hashed timing wheel (Varghese and Lauck, 1987). Setting or cancelling a timer costs O(1), and each turn of the wheel
/// visits it once. It has no levels, since moving the timers of a large fleet down a level would hold up the loop.
/// A timer fires at the first advance() at or after its deadline, rounded up to a tick.
class TimerWheel {
 public:
  static constexpr Monotonic tick{20'000};

  /// Nothing is due before `start`.
  explicit TimerWheel(Monotonic start);

  /// Sets or moves a timer. A deadline that has passed fires at the next tick.
  void set(TimerHook& timer, Monotonic due);

  /// Removes every timer that is due at `now`, oldest tick first, and calls `fire(TimerHook&)` for each. `fire` may set
  /// any timer, also the one that it was called for, and may destroy it.
  template <class Fire>
  void advance(Monotonic now, Fire&& fire) {
    const std::uint64_t target = tick_before(now);
    while (current_ < target) {
      due_.splice(due_.end(), list_of(++current_));
      while (!due_.empty()) {
        TimerHook& timer = due_.front();
        due_.pop_front();
        if (timer.due_tick > current_)
          list_of(current_).push_back(timer);
        else
          fire(timer);
      }
    }
  }

 private:
  static constexpr std::size_t ticks_per_turn = 8192;  ///< 164 s, which is longer than a usual lease

  static std::uint64_t tick_before(Monotonic time);
  TimerList& list_of(std::uint64_t due_tick) { return wheel_[due_tick % ticks_per_turn]; }

  std::uint64_t current_;  ///< all timers up to this tick have fired
  std::vector<TimerList> wheel_ = std::vector<TimerList>(ticks_per_turn);
  TimerList due_;
};

}  // namespace muster::core
