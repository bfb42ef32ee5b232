#include "server/app/events/event.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstring>
#include <numeric>
#include <tuple>
#include <type_traits>

#include "server/core/encoding/failure_reason.hpp"

namespace muster::app {
namespace {

// The stored form is that of 0.5.0, so that a rollback keeps the history. It has seven texts, and 0.5.0 reads the last
// two only if the weight has changed. So they hold the versions of all other events. If an event has both, a supplement
// follows it: a second head with the versions, and with a scope that makes 0.5.0 skip it.
using EventTexts = std::array<std::string_view, 7>;
constexpr std::uint8_t scope_of_supplement = 255;
constexpr std::uint8_t scope_of_attached = 254;  ///< it comes last
constexpr std::size_t event_text_bytes_max = 0xffff;

// EventHead::changed has the aspects in its lowest bits. Earlier releases ignore the bits above them.
constexpr unsigned finding_shift = 24;
constexpr std::uint32_t aspects_mask = (1U << finding_shift) - 1, finding_mask = 0x7f, reserve_bit = 1U << 31;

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
  std::array<std::uint16_t, std::tuple_size_v<EventTexts>> sizes;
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

std::size_t size_with_texts(const EventHead& head) {
  return std::accumulate(head.sizes.begin(), head.sizes.end(), sizeof head);
}

bool has_weights(const Event& event) {
  return event.changed.has(api::v1::Aspect::weight);
}

bool needs_supplement(const Event& event) {
  return has_weights(event) && !(event.version.empty() && event.previous_version.empty());
}

EventTexts texts_of_event(const Event& event) {
  const bool weights = has_weights(event);
  return {event.name,
          event.id,
          event.by,
          event.reason,
          event.host_name,
          weights ? event.old_weight : event.previous_version,
          weights ? event.new_weight : event.version};
}

EventTexts texts_of_supplement(const Event& event) {
  return {"", "", "", "", "", event.previous_version, event.version};
}

std::size_t size_with_head(const EventTexts& texts) {
  std::size_t size = sizeof(EventHead);
  for (const std::string_view& text : texts) size += std::min(text.size(), event_text_bytes_max);
  return size;
}

/// Returns the end of what it has written.
char* write_head_and_texts(EventHead& head, const EventTexts& texts, char* out) {
  char* next = out + sizeof head;
  for (std::size_t i = 0; i < texts.size(); ++i) {
    if (texts.at(i).empty()) continue;
    head.sizes.at(i) = static_cast<std::uint16_t>(texts.at(i).copy(next, event_text_bytes_max));
    next += head.sizes.at(i);
  }
  std::memcpy(out, &head, sizeof head);
  return next;
}

EventTexts texts_after(const EventHead& head, std::string_view bytes) {
  EventTexts texts;
  const char* next = bytes.data() + sizeof head;
  for (std::size_t i = 0; i < texts.size(); next += head.sizes.at(i++)) texts.at(i) = {next, head.sizes.at(i)};
  return texts;
}

}  // namespace

Finding Event::finding() const {
  if (reason.empty()) return Finding::none;
  if (subject() == EventSubject::service) return noted_finding <= Finding::forgotten ? noted_finding : Finding::none;
  if (is(core::Cause::unreachable)) {
    const core::FailureKind kind = core::failure_kind(reason);
    if (kind == core::FailureKind::crash) return Finding::crashed;
    if (kind == core::FailureKind::check_refused) return Finding::check_refused;
  }
  // A drain's reason comes with other_ms, and those about reserves never follow DOWN.
  if (is(core::Cause::changed) && !other_ms && old_status.value_or(core::Status::down) == core::Status::down)
    return Finding::no_response;
  if (is(core::Cause::expired)) return Finding::cause_unknown;
  if (cause == cause_number("node_back") && reason == reason_of_restart) return Finding::restarted;
  if (cause == cause_number("node_started") && reason == reason_of_restore) return Finding::restored;
  return Finding::none;
}

std::size_t encoded_size(const Event& event) {
  return size_with_head(texts_of_event(event)) +
         (needs_supplement(event) ? size_with_head(texts_of_supplement(event)) : 0) + event.attached.size();
}

void encode_event(const Event& event, char* out) {
  EventHead head{.number = event.number,
                 .at_ms = event.at_ms,
                 .node = event.node,
                 .clock = event.clock,
                 .other_ms = event.other_ms.value_or(0),
                 .address = event.address.value_or(model::IpAddress{}).bytes,
                 .changed = event.changed.bits() | static_cast<std::uint32_t>(event.noted_finding) << finding_shift |
                            (event.is_of_reserve ? reserve_bit : 0),
                 .cause = event.cause,
                 .scope = static_cast<std::uint8_t>(event.scope),
                 .old_status = status_byte(event.old_status),
                 .new_status = status_byte(event.new_status),
                 .has_other_ms = static_cast<std::uint8_t>(event.other_ms.has_value()),
                 .has_address = static_cast<std::uint8_t>(event.address.has_value()),
                 .sizes = {}};
  char* end = write_head_and_texts(head, texts_of_event(event), out);
  if (needs_supplement(event)) {
    EventHead supplement{};
    supplement.scope = scope_of_supplement;
    end = write_head_and_texts(supplement, texts_of_supplement(event), end);
  }
  if (!event.attached.empty()) event.attached.copy(end, event.attached.size());
}

std::string encode_attached(const Event& event) {
  std::string bytes(encoded_size(event), '\0');
  encode_event(event, bytes.data());
  bytes[offsetof(EventHead, scope)] = static_cast<char>(scope_of_attached);
  return bytes;
}

Event decode_attached(std::string_view bytes, std::uint64_t number) {
  Event event = decode_event(bytes);
  event.number = number;
  event.scope = core::ScopeKind::service;
  return event;
}

Event decode_event(std::string_view bytes) {
  const EventHead head = head_of_event(bytes);
  Event event{.number = head.number,
              .at_ms = head.at_ms,
              .node = head.node,
              .clock = head.clock,
              .cause = head.cause,
              .scope = static_cast<core::ScopeKind>(head.scope),
              .noted_finding = static_cast<Finding>(head.changed >> finding_shift & finding_mask),
              .is_of_reserve = (head.changed & reserve_bit) != 0,
              .changed = api::v1::Choices(head.changed & aspects_mask)};
  if (head.has_other_ms != 0) event.other_ms = head.other_ms;
  if (head.has_address != 0) event.address = model::IpAddress{head.address};
  if (head.old_status != 0) event.old_status = static_cast<core::Status>(head.old_status - 1);
  if (head.new_status != 0) event.new_status = static_cast<core::Status>(head.new_status - 1);
  EventTexts texts = texts_after(head, bytes);
  std::tie(event.name, event.id, event.by, event.reason, event.host_name) =
      std::tie(texts[0], texts[1], texts[2], texts[3], texts[4]);
  std::string_view supplement = bytes.substr(size_with_texts(head));
  if (!supplement.empty()) {
    const EventHead next = head_of_event(supplement);
    event.attached = supplement.substr(next.scope == scope_of_supplement ? size_with_texts(next) : 0);
    supplement.remove_suffix(event.attached.size());
  }
  if (has_weights(event)) {
    event.old_weight = texts[5];
    event.new_weight = texts[6];
    texts = supplement.empty() ? EventTexts{} : texts_after(head_of_event(supplement), supplement);
  }
  event.previous_version = texts[5];
  event.version = texts[6];
  return event;
}

std::vector<std::string_view> split_events(std::string_view block) {
  std::vector<std::string_view> out;
  bool follows_event = false;
  while (block.size() >= sizeof(EventHead)) {
    const EventHead head = head_of_event(block);
    const std::size_t size = size_with_texts(head);
    if (size > block.size()) break;
    if (follows_event && (head.scope == scope_of_supplement || head.scope == scope_of_attached)) {
      out.back() = {out.back().data(), out.back().size() + size};
    } else {
      follows_event =
          head.scope < model::scope_kinds.size() && std::max(head.old_status, head.new_status) <= model::status_count;
      if (follows_event) out.push_back(block.substr(0, size));
    }
    block.remove_prefix(size);
  }
  return out;
}

std::optional<std::uint64_t> first_number_in(std::string_view block) {
  if (block.size() < sizeof(EventHead)) return std::nullopt;
  return head_of_event(block).number;
}

void visit_event_keys(std::string_view block, const std::function<void(const EventKeys&)>& visit) {
  while (block.size() >= sizeof(EventHead)) {
    const EventHead head = head_of_event(block);
    const std::size_t size = size_with_texts(head);
    if (size > block.size()) break;
    if (head.scope != scope_of_supplement) visit({head.at_ms, head.cause, {block.data() + sizeof head, head.sizes[0]}});
    block.remove_prefix(size);
  }
}

}  // namespace muster::app
