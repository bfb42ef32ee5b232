#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include <boost/intrusive/list.hpp>

#include "server/core/base/time.hpp"

namespace muster::core {

/// An object with a timer is in one list at a time: in the timer wheel, or in a list of its owner's. It leaves the list
/// when it is destroyed.
struct TimerHook : boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
  /// The deadline. It is kept because timers with distant deadlines move down through the levels.
  std::uint64_t due_tick = 0;
};
using TimerList = boost::intrusive::list<TimerHook, boost::intrusive::constant_time_size<false>>;

/// Hierarchical timing wheel (Varghese and Lauck, 1987). Setting or cancelling a timer costs O(1). Expiry costs
/// O(expired timers). A timer fires at the first advance() at or after its deadline, rounded up to a tick.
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
      step();
      while (!due_.empty()) {
        TimerHook& timer = due_.front();
        due_.pop_front();
        fire(timer);
      }
    }
  }

 private:
  static constexpr unsigned bits = 8;
  static constexpr std::size_t slots = std::size_t{1} << bits;
  static constexpr std::size_t levels = 3;

  static std::uint64_t tick_before(Monotonic time);
  void place(TimerHook& timer);
  void step();
  void cascade(std::size_t level);

  std::uint64_t current_;  ///< all timers up to this tick have fired
  std::array<std::array<TimerList, slots>, levels> wheel_;
  TimerList due_;
};

}  // namespace muster::core
