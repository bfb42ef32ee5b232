#include "server/app/events/event_search.hpp"

#include <algorithm>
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
             .since_ms = query_.since_ms.value_or(0),
             .backwards = !query_.after} {}

/// The rule is that of api/v1/search/hosts.hpp.
void EventSearch::learn_host(const Event& event) {
  if (!query_.host || !event.address || !query_.readable.shows(event.name)) return;
  const std::size_t colon = event.id.find(':');
  if (model::equal_ignoring_case(event.host_name, *query_.host) ||
      (colon != std::string_view::npos && model::equal_ignoring_case(event.id.substr(0, colon), *query_.host)))
    of_host_.insert(event.address->bytes);
}

bool EventSearch::is_on_host(const Event& event, const std::string& host) const {
  if (model::equal_ignoring_case(event.host_name, host)) return true;
  if (!event.address) return false;
  return event.address == query_.host_address ||
         (of_host_.contains(event.address->bytes) &&
          (event.host_name.empty() || model::parse_ip_address(event.host_name)));
}

bool EventSearch::passes(const Event& event) const {
  const api::v1::EventQuery& query = query_;
  if (event.number < range_.first || event.number > range_.last || !query.causes.passes(event.cause)) return false;
  if ((query.since_ms && event.at_ms < *query.since_ms) || (query.until_ms && event.at_ms >= *query.until_ms))
    return false;
  if (event.is_drain_of_absent() && !query.with_absent) return false;  // readers may rely on the `id` of a drain
  if (query.by && !core::is_author_named(core::as_written(event.by), *query.by)) return false;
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

EventSearch EventSearch::older_than(std::uint64_t number) const {
  EventSearch older = *this;
  older.range_.last = std::min(range_.last, number - 1);
  if (!range_.backwards) older.found_.clear();
  return older;
}

void EventSearch::join_older(EventSearch older) {
  if (!range_.backwards)
    for (std::string& newer : found_)
      if (!older.is_done()) older.found_.push_back(std::move(newer));
  found_ = std::move(older.found_);
}

}  // namespace muster::app
