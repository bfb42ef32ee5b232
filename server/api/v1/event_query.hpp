#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "proto/model/ip_address.hpp"
#include "server/api/v1/event_causes.hpp"
#include "server/api/v1/single_parameters.hpp"

namespace muster::api::v1 {

inline constexpr std::size_t event_limit_max = 1000;
/// The largest event number. Some JSON readers round larger integers.
inline constexpr std::uint64_t event_number_max = (std::uint64_t{1} << 53) - 1;

/// What a change can alter in an instance that stays listed.
enum class Aspect : std::uint8_t { status, weight, metadata, endpoint, incarnation, drain, check, other };
inline constexpr std::array<std::string_view, 8> aspect_names{"status",      "weight", "metadata", "endpoint",
                                                              "incarnation", "drain",  "check",    "other"};

/// Selects the events that match all conditions: the first ones after a number, or the newest. An empty set of choices
/// is no condition.
struct EventQuery {
  std::optional<std::uint64_t> after;
  std::optional<std::uint64_t> before;
  std::size_t limit = 100;
  bool newest_first = false;
  bool with_absent = false;            ///< also the drains of instances that were not registered
  bool with_outages = false;           ///< also their beginnings and ends, even if `causes` is empty
  std::optional<std::string> service;  ///< canonical
  std::optional<std::string> id;
  std::optional<model::IpNetwork> address;
  std::optional<std::string> host;               ///< an address or a host name
  std::optional<model::IpAddress> host_address;  ///< `host`, if it is an address
  std::optional<std::string> by;
  Choices causes;  ///< by EventCause::number
  Choices changed;
  Choices kinds;
  std::optional<core::WallMs> since_ms;  ///< included
  std::optional<core::WallMs> until_ms;  ///< not included
  ServiceFilter readable;
  std::string reader;  ///< who asks; readers take turns at the file
};

std::optional<Problem> read_event_query(const Query& query, EventQuery& out);
std::optional<Problem> read_event_parameter(const std::string& name, const std::string& value, EventQuery& out);

using EventsDone = std::function<void(std::string document)>;
/// Writes the document of GET /v1/events. Calls `done` once, before or after it returns.
using EventsJson = std::function<void(const EventQuery&, const EventsDone& done)>;

}  // namespace muster::api::v1
