#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "server/app/history/rules.hpp"

// The nodes say when an outage or a failover of a service begins and ends. These rules pair the events. The events may
// lack a beginning or an end, so the registry has the last word on what lasts.
namespace muster::app::history {

/// What a beginning, or a repetition of it, has said.
struct Phase {
  Moment from = {};
  Finding cause = Finding::none;
};

/// One outage, one stop, or one failover.
struct Interval {
  enum class Kind : std::uint8_t { outage, failover, stop };

  Moment from = {};
  Moment until = {};      ///< the end of the period, if it is open
  Moment confirmed = {};  ///< when it was last said to have begun
  Kind kind = Kind::outage;
  bool is_open = true;
  bool has_ended_unseen = false;   ///< at `until` or earlier
  bool is_unconfirmed = false;     ///< see PresentOutage
  bool may_be_hidden = false;      ///< see PresentOutage
  std::vector<Phase> phases = {};  ///< none if only its end is known
  std::vector<std::string_view> reserves = {};
  Finding ending = Finding::none;       ///< the finding of its end, unless that is the usual return
  std::optional<Moment> returned = {};  ///< of an abandoned failover: when own instances took over after all

  bool is_failover() const { return kind == Kind::failover; }
  bool is_partial() const { return !phases.empty() && phases.back().cause == Finding::too_few; }
};

/// In the order of their beginnings. See add_outages() for the parameters.
std::vector<Interval> intervals_of(const ServiceEvents& service, std::span<const OutageEvent> events,
                                   const PresentOutage* present, const Coverage& coverage);

}  // namespace muster::app::history
