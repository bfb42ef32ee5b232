#pragma once

#include <memory>
#include <string_view>

#include <spdlog/async_logger.h>
#include <spdlog/spdlog.h>

namespace muster::app {

/// The log for operators, on standard error. One line per message: time, level, event and key=value fields.
///
///     error   an operator must act
///     warn    unusual; recovers by itself
///     info    start, stop, totals
///     debug   single registrations and evictions; everything that a client can cause at will
///
/// Each message passes config::printable(), so callers need not escape text or hide the passwords of URLs.
///
/// A separate thread writes, so that a blocked terminal or pipe cannot stop the loop. If the thread falls behind, the
/// oldest lines are dropped. The destructor writes the remaining lines. Thread-safe.
class Log {
 public:
  /// `level` is a value of the setting log.level.
  explicit Log(std::string_view level);
  ~Log();
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  void set_level(std::string_view level);

  spdlog::logger* operator->() { return logger_.get(); }

 private:
  std::shared_ptr<spdlog::details::thread_pool> writer_;
  std::shared_ptr<spdlog::async_logger> logger_;
};

}  // namespace muster::app
