#include "server/core/base/timer_wheel.hpp"

#include <algorithm>

namespace muster::core {

TimerWheel::TimerWheel(Monotonic start) : current_(tick_before(start)) {}

std::uint64_t TimerWheel::tick_before(Monotonic time) {
  return static_cast<std::uint64_t>(std::max<Monotonic::rep>(time.count(), 0) / tick.count());
}

void TimerWheel::set(TimerHook& timer, Monotonic due) {
  timer.due_tick = std::max(tick_before(due + tick - Monotonic{1}), current_ + 1);
  timer.unlink();
  place(timer);
}

void TimerWheel::place(TimerHook& timer) {
  for (std::size_t level = 0; level < levels; ++level) {
    const unsigned shift = bits * static_cast<unsigned>(level);
    // A level contains the deadlines within its current turn. The last level also contains all later ones, which stay
    // in their list for as many turns as they need.
    if (level + 1 == levels || timer.due_tick >> (shift + bits) == current_ >> (shift + bits)) {
      wheel_[level][timer.due_tick >> shift & (slots - 1)].push_back(timer);
      return;
    }
  }
}

void TimerWheel::step() {
  ++current_;
  for (std::size_t level = 1; level < levels; ++level) {
    if ((current_ & ((std::uint64_t{1} << (bits * level)) - 1)) != 0) break;
    cascade(level);
  }
  due_.splice(due_.end(), wheel_[0][current_ & (slots - 1)]);
}

void TimerWheel::cascade(std::size_t level) {
  TimerList waiting;
  waiting.swap(wheel_[level][current_ >> (bits * level) & (slots - 1)]);
  while (!waiting.empty()) {
    TimerHook& timer = waiting.front();
    waiting.pop_front();
    place(timer);
  }
}

}  // namespace muster::core
