#include "server/app/events/event.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <numeric>
#include <type_traits>

#include "server/core/encoding/failure_reason.hpp"

namespace muster::app {
namespace {

constexpr std::array event_texts{&Event::name,      &Event::id,         &Event::by,        &Event::reason,
                                 &Event::host_name, &Event::old_weight, &Event::new_weight};
constexpr std::size_t event_text_bytes_max = 0xffff;

/// The stored form of an event. Its texts follow.
struct EventHead {
  std::uint64_t number;
  core::WallMs at_ms;
  std::uint64_t node, clock;
  core::WallMs other_ms;
  std::array<std::uint8_t, 16> address;
  std::uint32_t changed;
  std::uint8_t cause, scope;
  std::uint8_t old_status, new_status;  ///< plus one; 0 for none
  std::uint8_t has_other_ms, has_address;
  std::array<std::uint16_t, event_texts.size()> sizes;
};
static_assert(sizeof(EventHead) == 80 && std::has_unique_object_representations_v<EventHead> &&
              std::endian::native == std::endian::little);

std::uint8_t status_byte(std::optional<core::Status> status) {
  return static_cast<std::uint8_t>(status ? static_cast<int>(*status) + 1 : 0);
}

EventHead head_of_event(std::string_view bytes) {
  EventHead head{};
  std::memcpy(&head, bytes.data(), sizeof head);
  return head;
}

}  // namespace

Finding Event::finding() const {
  if (reason.empty()) return Finding::none;
  if (is(core::Cause::unreachable)) {
    const core::FailureKind kind = core::failure_kind(reason);
    if (kind == core::FailureKind::crash) return Finding::crashed;
    if (kind == core::FailureKind::check_refused) return Finding::check_refused;
  }
  // These two causes are stored with a reason in only one case each, apart from a drain's, which comes with other_ms.
  if (is(core::Cause::changed) && !other_ms) return Finding::no_response;
  if (is(core::Cause::expired)) return Finding::cause_unknown;
  if (cause == cause_number("node_back") && reason == reason_of_restart) return Finding::restarted;
  if (cause == cause_number("node_started") && reason == reason_of_restore) return Finding::restored;
  return Finding::none;
}

std::size_t encoded_size(const Event& event) {
  std::size_t size = sizeof(EventHead);
  for (const auto text : event_texts) size += std::min((event.*text).size(), event_text_bytes_max);
  return size;
}

void encode_event(const Event& event, char* out) {
  EventHead head{.number = event.number,
                 .at_ms = event.at_ms,
                 .node = event.node,
                 .clock = event.clock,
                 .other_ms = event.other_ms.value_or(0),
                 .address = event.address.value_or(model::IpAddress{}).bytes,
                 .changed = event.changed.bits(),
                 .cause = event.cause,
                 .scope = static_cast<std::uint8_t>(event.scope),
                 .old_status = status_byte(event.old_status),
                 .new_status = status_byte(event.new_status),
                 .has_other_ms = static_cast<std::uint8_t>(event.other_ms.has_value()),
                 .has_address = static_cast<std::uint8_t>(event.address.has_value()),
                 .sizes = {}};
  char* next = out + sizeof head;
  for (std::size_t i = 0; i < event_texts.size(); ++i) {
    head.sizes.at(i) = static_cast<std::uint16_t>((event.*event_texts.at(i)).copy(next, event_text_bytes_max));
    next += head.sizes.at(i);
  }
  std::memcpy(out, &head, sizeof head);
}

Event decode_event(std::string_view bytes) {
  const EventHead head = head_of_event(bytes);
  Event event{.number = head.number,
              .at_ms = head.at_ms,
              .node = head.node,
              .clock = head.clock,
              .cause = head.cause,
              .scope = static_cast<core::ScopeKind>(head.scope),
              .changed = api::v1::Choices(head.changed)};
  if (head.has_other_ms != 0) event.other_ms = head.other_ms;
  if (head.has_address != 0) event.address = model::IpAddress{head.address};
  if (head.old_status != 0) event.old_status = static_cast<core::Status>(head.old_status - 1);
  if (head.new_status != 0) event.new_status = static_cast<core::Status>(head.new_status - 1);
  const char* next = bytes.data() + sizeof head;
  for (std::size_t i = 0; i < event_texts.size(); next += head.sizes.at(i++))
    event.*event_texts.at(i) = std::string_view(next, head.sizes.at(i));
  return event;
}

std::vector<std::string_view> split_events(std::string_view block) {
  std::vector<std::string_view> out;
  while (block.size() >= sizeof(EventHead)) {
    const EventHead head = head_of_event(block);
    const std::size_t size = std::accumulate(head.sizes.begin(), head.sizes.end(), sizeof head);
    if (size > block.size()) break;
    if (head.scope < model::scope_kinds.size() && std::max(head.old_status, head.new_status) <= model::status_count)
      out.push_back(block.substr(0, size));
    block.remove_prefix(size);
  }
  return out;
}

}  // namespace muster::app
