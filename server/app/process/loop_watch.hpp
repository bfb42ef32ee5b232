#pragma once

#include <chrono>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "server/app/process/recent_maximum.hpp"

namespace muster::app {

/// Measures the delay of a loop, which is how late a periodic timer fires. Call every member on that loop.
class LoopWatch {
 public:
  explicit LoopWatch(boost::asio::io_context& loop);

  /// Returns the largest delay of about the last minute.
  std::chrono::microseconds lag();

 private:
  void wait();

  boost::asio::steady_timer timer_;
  RecentMaximum maximum_;
};

}  // namespace muster::app
