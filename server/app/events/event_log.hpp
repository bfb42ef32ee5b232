#pragma once

#include <array>
#include <cstdint>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "server/app/events/empty_services.hpp"
#include "server/app/events/event_history.hpp"
#include "server/app/process/log.hpp"

namespace muster::app {

inline constexpr std::size_t cause_count = api::v1::event_causes.size();  ///< above every core::Cause

/// Logs the events of the registry, and keeps them for GET /v1/events. Logs each preservation at this node and each
/// change of another node. Sums up evictions, crashes, silent checks, other changes of status and id conflicts in one
/// line each, at most once per second. Logs all other events at level debug. Call every member on the registry loop.
class EventLog {
 public:
  /// Keeps the latest `events_max` events in memory.
  EventLog(boost::asio::io_context& loop, Log& log, std::size_t events_max, HistorySettings history = {});

  void add(const core::Change& change);
  void add(const core::PreservationChange& change, core::WallMs at_ms);
  void add(const core::NodeChange& change, core::WallMs at_ms);
  void add(const core::Fact& fact, const core::Node& node);
  /// Call it before this node closes its links, which looks as if its peers had left.
  void ignore_nodes() { ignores_nodes_ = true; }

  /// Logs the pending summary, if any. Call it at the end of the program.
  void flush();

  /// Changes since the start, by core::Cause.
  const std::array<std::uint64_t, cause_count>& counts() const { return counts_; }

  EventHistory& history() { return events_; }
  const EventHistory& history() const { return events_; }
  const EmptyServices& empty_services() const { return empty_services_; }
  EmptyServices& empty_services() { return empty_services_; }
  void set_events_max(std::size_t events_max);
  /// Call it once a second. Whatever the registry has held at once may fail at once, and must then be remembered.
  void note_size(const core::Gauges& gauges);

 private:
  /// Sets `example` for the next summary, unless there is one already.
  void sum_up(std::string& example, std::string text);

  void set_room();

  Log& log_;
  std::size_t events_max_;
  std::size_t most_services_ = 0, most_instances_ = 0;
  EventHistory events_;
  EmptyServices empty_services_;
  boost::asio::steady_timer summary_;
  std::array<std::uint64_t, cause_count> counts_{};
  std::array<std::uint64_t, cause_count> logged_{};  ///< the part of counts_ that summaries have logged
  // One example for each part of the next summary, so that an operator knows where to look. Empty if there is nothing
  // to log.
  std::string evicted_;
  std::string conflict_;
  std::string unreachable_;
  std::string silent_check_;
  std::uint64_t silent_checks_ = 0;  ///< since the last summary
  std::string status_changed_;
  std::uint64_t status_changes_ = 0;  ///< since the last summary, without crashes
  bool ignores_nodes_ = false;
};

}  // namespace muster::app
