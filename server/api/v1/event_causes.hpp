#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "server/core/values/record.hpp"

namespace muster::api::v1 {

enum class EventSubject : std::uint8_t { instance, preservation, node, service, split, unknown };

struct EventCause {
  std::uint8_t number;  ///< stored in events.db, and equal to the row's index
  std::string_view name;
  EventSubject subject;
  std::optional<core::Cause> change = {};  ///< if the core reports it as the cause of a change
};

/// Add rows only at the end. Each core::Cause needs one, whatever its own value is.
inline constexpr auto event_causes = std::to_array<EventCause>({
    {0, "registered", EventSubject::instance, core::Cause::registered},
    {1, "changed", EventSubject::instance, core::Cause::changed},
    {2, "drained", EventSubject::instance, core::Cause::drained},
    {3, "undrained", EventSubject::instance, core::Cause::undrained},
    {4, "cancelled", EventSubject::instance, core::Cause::cancelled},
    {5, "expired", EventSubject::instance, core::Cause::expired},
    {6, "preservation_expired", EventSubject::instance, core::Cause::preservation_expired},
    {7, "preservation_released", EventSubject::instance, core::Cause::preservation_released},
    {8, "conflict", EventSubject::instance, core::Cause::conflict},
    {9, "unreachable", EventSubject::instance, core::Cause::unreachable},
    {10, "reachable_again", EventSubject::instance, core::Cause::reachable_again},
    {11, "preservation_began", EventSubject::preservation},
    {12, "preservation_ended", EventSubject::preservation},
    {13, "check_failing", EventSubject::instance},
    {14, "check_passing", EventSubject::instance},
    {15, "node_joined", EventSubject::node},
    {16, "node_left", EventSubject::node},
    {17, "node_unreachable", EventSubject::node},
    {18, "node_relayed", EventSubject::node},
    {19, "node_back", EventSubject::node},
    {20, "node_started", EventSubject::node},
    {21, "outage_began", EventSubject::service},
    {22, "outage_ended", EventSubject::service},
    {23, "failover_began", EventSubject::service},
    {24, "failover_ended", EventSubject::service},
    {25, "split_set", EventSubject::split},
    {26, "split_ended", EventSubject::split},
    {27, "version_taken_back", EventSubject::split},
});
static_assert(event_causes.size() <= 32, "EventQuery::causes has one bit for each");

/// Stands for every number that only a later release knows.
inline constexpr EventCause unknown_event_cause{255, "unknown", EventSubject::unknown};

constexpr const EventCause& event_cause(std::uint8_t number) {
  return number < event_causes.size() ? event_causes.at(number) : unknown_event_cause;
}

/// A name that the table lacks does not compile.
consteval std::uint8_t cause_number(std::string_view name) {
  return std::ranges::find(event_causes, name, &EventCause::name)->number;
}

constexpr std::uint8_t cause_number(core::Cause change) {
  const auto* row = std::ranges::find(event_causes, change, &EventCause::change);
  return row == event_causes.end() ? unknown_event_cause.number : row->number;
}

}  // namespace muster::api::v1
