#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace muster::net {

/// Decides how many connections may wait in the kernel for a listener.
///
/// The kernel hands them over oldest first. If that queue is longer than their clients wait, the server sees only
/// clients that have left, and serves nobody. So the limit falls to what the server accepts in a quarter of a second.
/// The kernel then drops the excess, at no cost to the server, and those clients send their SYN again.
class AcceptLimit {
 public:
  static constexpr std::size_t highest = 4096;
  static constexpr std::size_t lowest = 8;

  /// What has happened since the last sample.
  struct Sample {
    std::chrono::milliseconds elapsed{0};
    std::size_t accepted = 0;
    bool emptied = false;     ///< the queue was empty at some time
    bool dropped = false;     ///< the kernel has dropped a packet
    std::size_t queued = 0;   ///< now
    std::size_t allowed = 0;  ///< how many the kernel lets wait
  };

  /// Returns whether connections wait too long or are dropped. That is judged twice a second, and never from a single
  /// sample: the process may have been stopped for all of its time.
  bool add(const Sample& sample);
  std::size_t value() const { return value_; }

 private:
  std::size_t value_ = highest;
  Sample sum_{.emptied = true};
  unsigned samples_ = 0;
};

}  // namespace muster::net
