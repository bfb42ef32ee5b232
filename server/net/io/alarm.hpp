#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace muster::net {

/// A timer whose action is never called after the alarm is set again or destroyed. Asio's own timer cannot take back a
/// wait that has just ended.
class Alarm {
 public:
  using Clock = std::chrono::steady_clock;

  explicit Alarm(boost::asio::io_context& loop) : timer_(loop) {}

  void set(Clock::time_point time, std::function<void()> action) {
    action_ = std::make_shared<std::function<void()>>(std::move(action));
    timer_.expires_at(time);
    timer_.async_wait([wanted = std::weak_ptr(action_)](const boost::system::error_code& error) {
      if (const auto current = wanted.lock(); current && !error) (*current)();
    });
  }
  void set(Clock::duration after, std::function<void()> action) { set(Clock::now() + after, std::move(action)); }
  void cancel() { action_.reset(); }

 private:
  boost::asio::steady_timer timer_;
  std::shared_ptr<std::function<void()>> action_;
};

}  // namespace muster::net
