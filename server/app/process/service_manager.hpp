#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <ctime>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include <boost/asio/io_context.hpp>

#include "server/app/process/log.hpp"
#include "server/app/process/notify_socket.hpp"

namespace muster::app {

/// Tells systemd that the node is starting, serving or stopping, and that it does not hang:
///
/// * While the node starts, the manager's timeout is extended as long as the starting thread gets work done.
/// * While it serves, the watchdog is fed as long as the loop takes up new work, however much of it waits.
/// * While it stops, the watchdog is fed in any case. The last snapshot blocks the loop, and Signals has a deadline.
///
/// A thread of its own sends all messages. Without the variable NOTIFY_SOCKET there is none, and nothing is sent.
class ServiceManager {
 public:
  /// Create it after Signals, on the thread that starts the node. It must outlive the loop.
  explicit ServiceManager(Log& log);
  ~ServiceManager();
  ServiceManager(const ServiceManager&) = delete;
  ServiceManager& operator=(const ServiceManager&) = delete;

  /// Call it when all ports are open. The node need not be ready, since that may depend on nodes that start later.
  void serve(boost::asio::io_context& loop);
  /// Asks for `time_needed` to end the process. Call it before the loop is destroyed. Only the first call counts.
  void stop(std::chrono::milliseconds time_needed);

 private:
  enum class Phase { starting, serving, stopping };

  void run();
  std::string announcement() const;
  std::string sign_of_life();
  bool start_has_advanced();
  bool loop_has_answered();

  NotifySocket socket_;
  const std::optional<std::chrono::microseconds> watchdog_;  ///< after this time without a sign, the node is killed
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  clockid_t starter_clock_{};  ///< counts the processor time of the thread that starts the node
  std::chrono::nanoseconds starter_time_{0};
  std::atomic<bool> loop_answered_{true};

  std::mutex mutex_;  ///< guards all members below except the thread
  std::condition_variable changed_;
  Phase phase_ = Phase::starting;
  boost::asio::io_context* loop_ = nullptr;
  std::chrono::milliseconds time_to_stop_{0};
  bool finished_ = false;
  std::thread thread_;
};

}  // namespace muster::app
