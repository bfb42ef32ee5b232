#pragma once

#include <cstdint>
#include <string>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/app/events/change_details.hpp"
#include "server/app/events/event.hpp"
#include "server/core/values/events.hpp"
#include "server/core/values/portions.hpp"

namespace muster::app {

/// Differs from the cause that watchers get where that would mislead an operator.
std::uint8_t event_cause_of(const core::Change& change);

struct SplitNews {
  std::uint8_t cause = 0;
  std::string reason;
};
/// None if the fact is not about the present split of its service, or its end.
std::optional<SplitNews> split_news(const core::Fact& fact, const std::optional<core::ServiceSplit>& split);

/// Turns the reports of the core into events. An event is valid as long as its report, and until the next call.
class EventMaker {
 public:
  Event of(const core::Change& change);
  static Event of(const core::PreservationChange& change, core::WallMs at_ms);
  static Event of(const core::NodeChange& change, core::WallMs at_ms);
  /// Call it for the events of earlier runs, the oldest first.
  void remember(Event event) { link_versions(event); }

 private:
  void link_versions(Event& event);

  ChangeReader reader_;
  std::string reason_, old_weight_, new_weight_, version_, previous_version_;  ///< for texts that were cut
  /// The versions of the instances that have left lately, by a hash of service and id. When `left_` is full, it takes
  /// the place of `left_earlier_`.
  boost::unordered_flat_map<std::uint64_t, std::string> left_, left_earlier_;
};

}  // namespace muster::app
