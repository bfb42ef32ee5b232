#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/sync/backoff.hpp"
#include "client/sync/muster_side/renewer.hpp"
#include "client/sync/program/news.hpp"
#include "client/sync/program/status.hpp"
#include "client/sync/program/writer.hpp"

namespace muster::sync {

/// The main loop of a running link: takes news, compares the services that changed, and writes.
class MainLoop {
 public:
  /// `limit`: how long copies outlast an unreachable source. The references outlive the loop.
  MainLoop(const Link& link, std::optional<std::chrono::milliseconds> limit, News& news, Writer& writer,
           Connection connection);

  /// Waits for work and does a part of it.
  void turn();
  /// Any thread may call it.
  Status status() const;

 private:
  /// Returns when the next source is given up.
  Time apply_limit(Time now);
  void compare_next(BySide<std::vector<Task>>& tasks, Time now);
  void write(Side side, const std::vector<Task>& tasks);
  /// Keeps only those refusals whose writes the plan still has.
  void forget_refusals(Side side, const std::string& service, const Plan& plan);
  void report(Time now);
  void log_progress(Time now);

  const Link& link_;
  std::optional<std::chrono::milliseconds> limit_;
  News& news_;
  Writer& writer_;
  Renewer renewer_;
  bool renewed_ = false;  ///< since muster was last read
  BySide<Backoff> backoff_;
  BySide<Time> paused_until_;
  BySide<std::map<std::string, std::set<std::string>>> refused_;  ///< keys, by service
  bool both_read_ = false;
  Time next_progress_ = {};
  std::string logged_obstacle_;         ///< from `why_not_in_sync`
  std::map<std::string, Time> logged_;  ///< errors of writes, with the time at which they may be logged again
  Status status_;
  mutable std::mutex mutex_;
  Status published_;
};

}  // namespace muster::sync
