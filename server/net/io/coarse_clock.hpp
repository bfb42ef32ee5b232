#pragma once

#include <chrono>
#include <ctime>
#include <string_view>

namespace muster::net {

/// A clock for deadlines and for the Date header. It reads the system's time once per tick, not once per request.
///
/// A tick advances the clock by two periods at most. So if the process was stopped for a while, clients whose bytes
/// waited in the sockets do not time out.
class CoarseClock {
 public:
  using Duration = std::chrono::milliseconds;

  /// Starts or restarts the clock. Call tick() once per `period` from then on.
  void start(Duration period);
  void tick();
  void set_period(Duration period) { period_ = period; }

  Duration period() const { return period_; }
  Duration now() const { return now_; }
  /// Returns a deadline that passes after `timeout`, and at most two periods later.
  Duration deadline(Duration timeout) const { return now_ + period_ + timeout; }
  std::chrono::sys_seconds wall_time() const { return std::chrono::sys_seconds(std::chrono::seconds(second_)); }
  /// The value of a Date header: `Sun, 06 Nov 1994 08:49:37 GMT`.
  std::string_view date() const { return {date_, sizeof date_}; }

 private:
  void refresh_date();

  Duration period_{250};
  Duration now_{0};
  std::chrono::steady_clock::time_point last_{};
  std::time_t second_ = 0;
  char date_[29] = {};
};

}  // namespace muster::net
