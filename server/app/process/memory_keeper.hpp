#pragma once

#include <cstddef>
#include <functional>
#include <thread>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "server/core/node.hpp"

namespace muster::app {

/// Detects when so many records have gone that it is worthwhile to return their memory to the system.
class RecordPeak {
 public:
  /// Takes the current number of records. Returns true if it is much lower than the peak, and makes it the new peak.
  bool fell_to(std::size_t count);

 private:
  std::size_t peak_ = 0;
};

/// Returns memory to the system after many instances have gone, or caches were dropped. The allocator would not do this
/// by itself, since freed records lie between remaining ones. Use it on the registry loop. A thread of its own returns
/// the memory, because this can take long.
class MemoryKeeper {
 public:
  /// `drop_caches` frees cached documents that were not read for a while, and returns whether there were any.
  MemoryKeeper(boost::asio::io_context& loop, std::function<core::Gauges()> gauges, std::function<bool()> drop_caches);
  ~MemoryKeeper();
  MemoryKeeper(const MemoryKeeper&) = delete;
  MemoryKeeper& operator=(const MemoryKeeper&) = delete;

 private:
  void wait();
  void check();

  std::function<core::Gauges()> gauges_;
  std::function<bool()> drop_caches_;
  boost::asio::steady_timer timer_;
  RecordPeak live_;
  RecordPeak dead_;
  std::thread trimming_;
};

}  // namespace muster::app
