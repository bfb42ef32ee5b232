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
  list_of(timer.due_tick).push_back(timer);
}

}  // namespace muster::core
