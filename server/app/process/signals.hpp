#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <thread>

#include <boost/asio/io_context.hpp>

#include "server/app/process/exit_code.hpp"

namespace muster::app {

/// Turns signals into calls on the loop: SIGTERM and SIGINT stop the node, SIGHUP reloads the configuration. SIGPIPE is
/// ignored, since a closed log pipe must not stop the node.
///
/// Also ends the process if stopping takes too long. Other threads can hang in the resolver, on a disk or at a blocked
/// pipe. So signals have their own thread, which never waits for another one.
class Signals {
 public:
  /// Blocks the signals. Create this object before any other thread, so that all threads inherit this.
  Signals();
  ~Signals();
  Signals(const Signals&) = delete;
  Signals& operator=(const Signals&) = delete;

  /// Posts signals to `loop` from now on. Before this call, SIGTERM and SIGINT end the process at once with exit_good.
  /// This is safe, because the node has not served yet.
  void serve(boost::asio::io_context& loop, std::function<void(int signal)> stop, std::function<void()> reload);
  /// Sets how long stopping may take after the first signal. If it takes longer, the process ends with exit_failed.
  /// After a second signal, the process ends within one second.
  void set_deadline(std::chrono::milliseconds span);
  /// Call it when the state is saved. Ends the process with `code` if it still runs after one second.
  void end_soon(ExitCode code);

 private:
  void run();
  void on_stop(int signal);
  void on_reload();

  std::mutex mutex_;  ///< guards all members below except the thread
  boost::asio::io_context* loop_ = nullptr;
  std::function<void(int)> stop_;
  std::function<void()> reload_;
  std::chrono::milliseconds deadline_{0};
  ExitCode code_ = exit_failed;
  bool stopping_ = false;
  bool reload_missed_ = false;
  bool finished_ = false;
  std::thread thread_;
};

}  // namespace muster::app
