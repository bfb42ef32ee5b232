#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/v1/event_query.hpp"
#include "server/core/values/view.hpp"

namespace muster::app {

using api::v1::cause_number;
using api::v1::EventSubject;

/// Refines the cause of an event. See docs/reference/events.md. The numbers are stored, so add only at the end.
enum class Finding : std::uint8_t {
  none,
  crashed,
  check_refused,
  no_response,
  cause_unknown,
  restarted,
  restored,
  // Of outages and failovers:
  starting,
  deregistered,
  drained,
  reported_down,
  preserved,
  evicted,
  failed,
  too_few,
  no_own,
  reserve_lost,
  retired,
  forgotten,
};

// Only the events of services store their finding. For the others, Event::finding() reads it from the reason. So these
// texts must not change.
inline constexpr std::string_view reason_of_restart = "it has restarted";
inline constexpr std::string_view reason_of_restore = "it has started from a backup, which undid all later changes";

/// One entry of GET /v1/events. It does not own its texts. Events are kept as bytes, alike in memory and on disk.
struct Event {
  std::uint64_t number = 0;
  core::WallMs at_ms = 0;
  std::uint64_t node = 0;                        ///< the node at which the event happened; 0 if not known
  std::uint64_t clock = 0;                       ///< see core::Change::clock
  std::uint8_t cause = 0;                        ///< see api::v1::event_causes
  core::ScopeKind scope = core::ScopeKind::all;  ///< unless the event is of an instance
  /// The end of a drain that the event has set or altered, since when a node was away, or when an outage or a
  /// failover began. 0 if there is no such time.
  std::optional<core::WallMs> other_ms = {};
  std::string_view name = {};  ///< of the service, of the scope of a preservation, or of a node
  std::string_view by = {}, reason = {};
  Finding noted_finding = Finding::none;  ///< only if the event is of a service

  // Only if the event is of an instance. But `host_name` also says who serves the callers in a failover.
  bool is_of_reserve = false;
  std::optional<core::Status> old_status = {}, new_status = {};
  std::optional<model::IpAddress> address = {};
  api::v1::Choices changed = {};
  std::string_view id = {}, host_name = {}, old_weight = {}, new_weight = {};
  std::string_view version = {}, previous_version = {};  ///< the latter only if it differs
  /// The beginning or end of an outage that this event has caused, from encode_attached(). It has no number of its own,
  /// so readers who do not ask for outages see no hole.
  std::string_view attached = {};

  Finding finding() const;
  bool is(core::Cause other) const { return api::v1::event_cause(cause).change == other; }
  EventSubject subject() const { return api::v1::event_cause(cause).subject; }
  bool is_preservation() const { return subject() == EventSubject::preservation; }
  bool is_of_node() const { return subject() == EventSubject::node; }
  bool is_of_outage() const { return cause == cause_number("outage_began") || cause == cause_number("outage_ended"); }
  bool has_unknown_cause() const { return subject() == EventSubject::unknown; }
  bool is_of_instance() const { return has_unknown_cause() ? !id.empty() : subject() == EventSubject::instance; }
  bool is_drain_of_absent() const { return !new_status && (is(core::Cause::drained) || is(core::Cause::undrained)); }
};

std::size_t encoded_size(const Event& event);
/// Writes encoded_size() bytes.
void encode_event(const Event& event, char* out);
/// Precondition: `bytes` comes from encode_event() or split_events().
Event decode_event(std::string_view bytes);
/// For an event of a service. Earlier releases skip these bytes.
std::string encode_attached(const Event& event);
/// Precondition: `bytes` comes from encode_attached().
Event decode_attached(std::string_view bytes, std::uint64_t number);
/// Returns the events of a stored block, also those of unknown causes, but none with an unknown scope or status.
std::vector<std::string_view> split_events(std::string_view block);

/// Nothing if the block is too short to have an event.
std::optional<std::uint64_t> first_number_in(std::string_view block);

/// What an index needs of an event.
struct EventKeys {
  core::WallMs at_ms = 0;
  std::uint8_t cause = 0;
  std::string_view name;
};
/// Much cheaper than decoding the events of the block.
void visit_event_keys(std::string_view block, const std::function<void(const EventKeys&)>& visit);

}  // namespace muster::app
