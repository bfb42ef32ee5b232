#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "proto/v1/gaps.hpp"
#include "server/app/events/events_document.hpp"
#include "server/app/events/present_outage.hpp"
#include "server/store/event_file.hpp"

// What the rules for episodes know beside the events.
namespace muster::app::history {

using Moment = std::chrono::sys_time<std::chrono::milliseconds>;

inline Moment moment_of(core::WallMs wall_ms) {
  return Moment(std::chrono::milliseconds(wall_ms));
}

/// A time of which the node has no record.
struct Gap {
  using Reason = store::EventGap::Reason;

  Moment from = {};
  Moment until = {};
  Reason reason = Reason::stopped;

  bool is_notable() const { return v1::is_notable_gap(until - from, app::to_string(reason)); }
};
using Gaps = std::vector<Gap>;

inline bool lies_in(const Gaps& gaps, Moment time) {
  return std::ranges::any_of(gaps, [&](const Gap& gap) { return gap.from <= time && time <= gap.until; });
}

/// Whether a notable gap overlaps this period.
inline bool is_interrupted(const Gaps& gaps, Moment from, Moment until) {
  return std::ranges::any_of(
      gaps, [&](const Gap& gap) { return gap.from <= until && gap.until >= from && gap.is_notable(); });
}

/// An outage that a node finds this soon after a gap may have begun in the gap.
inline constexpr std::chrono::seconds time_to_find_failures{10};

struct Coverage {
  /// Why `since` is later than what was asked for.
  enum class Shortfall : std::uint8_t { none, not_kept, unreadable, too_many };

  Moment now = {};
  Moment since = {};
  std::optional<Moment> until = {};
  Shortfall shortfall = Shortfall::none;
  bool has_joined_late = false;  ///< the node has learned of changes in the period that precede its own record
  Gaps of_node = {};             ///< all of them
  Gaps gaps = {};                ///< the parts in the period in which events may be missing
  /// What the registry shows at `now`. It decides which outages are open. None while the node is not ready.
  std::optional<std::vector<PresentOutage>> present = {};

  Moment end() const { return std::min(until.value_or(now), now); }
};

}  // namespace muster::app::history
