#include "server/net/io/coarse_clock.hpp"

#include <algorithm>
#include <format>

namespace muster::net {

void CoarseClock::start(Duration period) {
  period_ = period;
  last_ = std::chrono::steady_clock::now();
  refresh_date();
}

void CoarseClock::tick() {
  const auto elapsed = std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now() - last_);
  now_ += std::min(elapsed, 2 * period_);
  last_ += elapsed;  // the rest, less than a millisecond, counts for the next tick
  refresh_date();
}

void CoarseClock::refresh_date() {
  const std::time_t second = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
  if (second == second_) return;
  second_ = second;
  std::format_to_n(date_, sizeof date_, "{:%a, %d %b %Y %T} GMT",
                   std::chrono::sys_seconds(std::chrono::seconds(second)));
}

}  // namespace muster::net
