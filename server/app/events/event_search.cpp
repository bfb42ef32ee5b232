#include "server/app/events/event_search.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "proto/model/ascii.hpp"
#include "server/core/encoding/author.hpp"
#include "server/core/encoding/override_texts.hpp"

namespace muster::app {

EventSearch::EventSearch(api::v1::EventQuery query, std::uint64_t last)
    : query_(std::move(query)),
      is_of_other_numbering_(query_.after.value_or(0) > last),
      range_{.first = is_of_other_numbering_ ? 1 : query_.after.value_or(0) + 1,
             .last = std::clamp<std::uint64_t>(query_.before.value_or(last + 1), 1, last + 1) - 1,
             .backwards = !query_.after},
      unread_(range_),
      wanted_(query_.limit + (range_.backwards ? 1 : 0)) {}

void EventSearch::read_through(std::uint64_t number) {
  if (range_.backwards)
    unread_.last = std::min(unread_.last, number - 1);
  else
    unread_.first = std::max(unread_.first, std::min(number, unread_.last) + 1);
}

/// The rule is that of api/v1/search/hosts.hpp.
bool EventSearch::names_host(const Event& event) const {
  if (!query_.host) return false;
  const std::size_t colon = event.id.find(':');
  return (model::equal_ignoring_case(event.host_name, *query_.host) ||
          (colon != std::string_view::npos && model::equal_ignoring_case(event.id.substr(0, colon), *query_.host))) &&
         query_.readable.shows(event.name);
}

void EventSearch::learn_host(const Event& event) {
  if (event.address && names_host(event)) of_host_.insert(event.address->bytes);
}

void EventSearch::learn_last_hosts(const Addresses& addresses) {
  of_host_.insert(addresses.begin(), addresses.end());
  knows_hosts_ = true;
}

bool EventSearch::is_on_host(const Event& event, const std::string& host) const {
  if (model::equal_ignoring_case(event.host_name, host)) return true;
  if (!event.address) return false;
  return event.address == query_.host_address ||
         (of_host_.contains(event.address->bytes) &&
          (event.host_name.empty() || model::parse_ip_address(event.host_name)));
}

bool EventSearch::passes(const Event& event) const {
  if (event.number < unread_.first || event.number > unread_.last) return false;
  return matches(event) || (!event.attached.empty() && matches(decode_attached(event.attached, event.number)));
}

bool EventSearch::matches(const Event& event) const {
  const api::v1::EventQuery& query = query_;
  if (!query.causes.passes(event.cause)) return false;
  if ((query.since_ms && event.at_ms < *query.since_ms) || (query.until_ms && event.at_ms >= *query.until_ms))
    return false;
  if (event.is_drain_of_absent() && !query.with_absent) return false;  // readers may rely on the `id` of a drain
  if (event.is_of_outage() && !query.with_outages && query.causes.empty()) return false;
  if (query.by && !core::is_author_named(core::author_as_written(event.by), *query.by)) return false;
  // A filter by service includes the preservations of that service, but no wider ones.
  const bool is_of_service = event.is_of_instance() || event.scope == core::ScopeKind::service;
  if (query.service && (!is_of_service || event.name != *query.service)) return false;
  if (is_of_service && !query.readable.shows(event.name)) return false;
  // The texts of an unknown cause may name any service.
  if (!is_of_service && event.has_unknown_cause() && !query.readable.shows_all()) return false;
  if (!query.kinds.empty() && !(event.is_preservation() && query.kinds.has(event.scope))) return false;
  if (!event.is_of_instance()) return !query.id && !query.address && !query.host && query.changed.empty();
  return (query.changed.empty() || query.changed.overlaps(event.changed)) && (!query.id || event.id == *query.id) &&
         (!query.address || (event.address && query.address->contains(*event.address))) &&
         (!query.host || is_on_host(event, *query.host));
}

void EventSearch::offer(std::string_view event) {
  if (!is_done() && passes(decode_event(event))) found_.emplace_back(event);
}

void EventSearch::offer_block(std::string_view block) {
  std::vector<std::string_view> events = split_events(block);
  if (range_.backwards) std::ranges::reverse(events);
  for (const std::string_view event : events) offer(event);
}

EventSearch EventSearch::part_below(std::uint64_t number) {
  std::vector<std::string> found = std::exchange(found_, {});  // so that they are not copied
  EventSearch part = *this;
  found_ = std::move(found);
  part.wanted_ -= found_.size();
  part.unread_.last = std::min(unread_.last, number - 1);
  return part;
}

void EventSearch::join(EventSearch part) {
  std::ranges::move(part.found_, std::back_inserter(found_));
  if (needs_hosts()) {  // the part has searched for nothing else
    of_host_ = std::move(part.of_host_);
    knows_hosts_ = part.knows_hosts_;
    return;
  }
  read_through(range_.backwards ? part.unread_.last + 1 : part.unread_.first - 1);
}

}  // namespace muster::app
