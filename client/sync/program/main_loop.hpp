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
#include "client/sync/program/adoption.hpp"
#include "client/sync/program/news.hpp"
#include "client/sync/program/outdating.hpp"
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
  /// Lets another process adopt the copies. It is the last call.
  void hand_over();
  /// Any thread may call it.
  Status status() const;

 private:
  /// The writes of one service that a side has refused.
  struct Refusals {
    std::set<std::string> keys = {};
    Time last = {};
  };

  /// Returns when the next source is given up.
  Time apply_limit(Time now);
  void compare_next(BySide<std::vector<Task>>& tasks, Time now);
  Outcome write(Side side, std::vector<Task>& tasks);
  /// Adopts some of the copies that were there when both sides had first been read. They may be of a process that has
  /// ended, and would vanish with its session. It rests while a side cannot be read: their owner may still run,
  /// and may be the only process that works. Begins again when a process has abandoned copies, and then needs
  /// only the other registry.
  void adopt_copies(Time now);
  bool adopts_abandoned() const { return for_abandoned_ && adoption_ && adoption_->next_time() != Time::max(); }
  bool must_adopt_abandoned() const;
  void write_notes(Time now);
  /// When `adopt_copies` has work, unless news comes.
  Time next_adoption() const;
  /// Hands the renewer the copies of this turn, without those that muster has not taken.
  void renew_copies(const Outcome& outcome);
  /// Keeps only those refusals whose writes the plan still has.
  void forget_refusals(Side side, const std::string& service, const Plan& plan);
  void log_error_of_write(const std::string& error, Time now);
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
  BySide<std::map<std::string, Refusals>> refused_;           ///< by service
  std::map<std::string, std::vector<std::string>> to_renew_;  ///< ids, by the services of this turn
  std::optional<Adoption> adoption_;                          ///< absent until both sides are read
  bool both_read_ = false;
  bool had_skipped_ = false;
  bool adopted_at_start_ = false;
  bool for_abandoned_ = false;          ///< `adoption_` is for abandoned copies
  std::vector<Record> notes_;           ///< to write
  std::optional<Outdating> outdating_;  ///< for a link whose imports can become stale
  Time next_progress_ = {};
  std::string logged_obstacle_;         ///< from `why_not_in_sync`
  std::map<std::string, Time> logged_;  ///< errors of writes, with the time at which they may be logged again
  Status status_;
  mutable std::mutex mutex_;
  Status published_;
};

}  // namespace muster::sync
