#pragma once

#include <cstdint>
#include <string>

#include "server/app/events/change_details.hpp"
#include "server/app/events/event.hpp"
#include "server/core/values/events.hpp"

namespace muster::app {

/// Differs from the cause that watchers get where that would mislead an operator.
std::uint8_t event_cause_of(const core::Change& change);

/// Turns the reports of the core into events. An event is valid as long as its report, and until the next call.
class EventMaker {
 public:
  Event of(const core::Change& change);
  static Event of(const core::PreservationChange& change, core::WallMs at_ms);
  static Event of(const core::NodeChange& change, core::WallMs at_ms);

 private:
  ChangeReader reader_;
  std::string reason_, old_weight_, new_weight_;  ///< for texts that were cut
};

}  // namespace muster::app
