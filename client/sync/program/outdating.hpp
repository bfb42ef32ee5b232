#pragma once

#include <chrono>
#include <optional>

#include "client/sync/program/news.hpp"
#include "client/sync/program/port_trials.hpp"

namespace muster::sync {

/// Decides when the imports of a link become stale, while their source cannot be read. All do at the limit, if
/// there is one. With `Link::tries_ports_after`, those whose ports fail do so earlier.
///
/// Both are repeated, because a process that has removed the marks may have ended since.
class Outdating {
 public:
  /// The references outlive this object.
  Outdating(const Link& link, std::optional<std::chrono::milliseconds> limit, News& news)
      : link_(link), limit_(limit), news_(news) {}

  /// Tells the mirror what is outdated. Returns when to call it again, unless news comes.
  Time pass_time(Time now);

 private:
  Time outdate_all(std::chrono::milliseconds limit, Time lost, Time now);
  Time outdate_by_ports(Time lost, Time now);

  const Link& link_;
  std::optional<std::chrono::milliseconds> limit_;
  News& news_;
  Time outdated_at_ = Time::min();
  Time tried_at_ = Time::min();
  std::optional<PortTrials> trials_;
};

}  // namespace muster::sync
