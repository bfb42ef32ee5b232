#pragma once

#include <chrono>
#include <cstdint>

namespace muster::net {

/// Notices that the loop has stood still, and tells which connections got input meanwhile. Use it on the loop.
class Pauses {
 public:
  using Time = std::chrono::steady_clock::time_point;

  /// Call it at each tick, and before requests are executed.
  void note_running(Time now) {
    if (now - last_running_ >= pause_min) {
      ++count_;
      woke_at_ = now;
    }
    last_running_ = now;
  }
  /// A server without connections has no ticks. Until its first tick, the wait of each new connection
  /// shows whether it stood still.
  void note_first_connection(int socket, Time now);

  std::uint32_t count() const { return count_; }
  /// Whether the last input of this socket arrived before the last pause ended.
  bool has_delayed(int socket) const;

 private:
  static constexpr std::chrono::seconds pause_min{1};  ///< four ticks

  Time last_running_, woke_at_;
  std::uint32_t count_ = 0;
};

}  // namespace muster::net
