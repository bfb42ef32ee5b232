#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/app/events/event.hpp"

// What the outages and failovers of one line of the history add up to, and the sentences that tell it.
namespace muster::app::history {

struct Downtime {
  using Length = std::chrono::milliseconds;

  std::int64_t outages = 0;
  std::int64_t failovers = 0;
  Length out = {};         ///< without an own instance that worked
  Length on_reserve = {};  ///< the part of `out` in which a reserve got the calls
  Length on_silent = {};   ///< the part in which callers got instances that showed no sign of life
  Length unserved = {};    ///< the part in which callers got nothing
  Length beside_own = {};  ///< in which a reserve got calls although own instances worked
  /// The nodes' findings about the outages, or without any about the failovers. In the order of time.
  std::vector<Finding> causes = {};
  std::vector<std::string_view> reserves = {};
  /// `retired` or `forgotten` if no instance has returned, and `deregistered` if the service was stopped instead.
  Finding ending = Finding::none;
  bool is_out = false;         ///< still
  bool is_on_reserve = false;  ///< still
  bool is_rough = false;       ///< the node was away for a part of the time
  bool may_be_older = false;   ///< a failure was found just after the node was away
  bool has_lost_reserve = false;
  bool has_lost_silent = false;  ///< callers stopped getting a silent instance before the outage ended
  bool is_unconfirmed = false;   ///< see PresentOutage
  bool may_be_hidden = false;    ///< see PresentOutage

  void add_cause(Finding cause);
  /// Takes the `served_by` of an event, which may list several.
  void add_reserves(std::string_view names);
  /// How often and how long it was out, or without an outage, on a reserve.
  std::int64_t times() const { return outages > 0 ? outages : failovers; }
  Length length() const { return outages > 0 ? out : beside_own; }
  /// Whether it was not brought about on purpose, as by a drain or a deregistration.
  bool is_failure() const;
  /// Equal for the downtimes that one sentence can tell together.
  unsigned pattern() const;
};

bool is_planned(Finding cause);
bool is_abandonment(Finding ending);
/// The names of the reserves.
std::string served_by(const Downtime& downtime);
/// `it was out for 40s, because its instances failed; nobody served its callers`.
std::string downtime_text(const Downtime& downtime);
std::string failback_text(const Downtime& downtime);
/// Tells the outages of the downtime as stops.
std::string stop_text(const Downtime& downtime);

struct ServiceDowntime {
  std::string_view service = {};
  const Downtime* downtime = nullptr;
};

/// All must have the same pattern.
Downtime sum_of(const std::vector<ServiceDowntime>& parts);
/// `db (4m), mail (40s) were out, because their instances failed; nobody served their callers`.
std::string downtime_text(const std::vector<ServiceDowntime>& parts);

}  // namespace muster::app::history
