#include "server/app/events/events_document.hpp"

#include <algorithm>
#include <array>

#include "proto/v1/json_writer.hpp"
#include "server/core/encoding/author.hpp"
#include "server/core/encoding/override_texts.hpp"

namespace muster::app {
namespace {

constexpr auto finding_names =
    std::to_array<std::string_view>({"", "crashed", "check_refused", "no_response", "cause_unknown", "restarted",
                                     "restored", "starting", "deregistered", "drained", "reported_down", "preserved",
                                     "evicted", "failed", "too_few", "no_own", "reserve_lost", "retired", "forgotten"});
static_assert(finding_names.size() == static_cast<std::size_t>(Finding::forgotten) + 1);

void write_instance_details(v1::JsonWriter& out, const Event& event) {
  if (event.other_ms && !event.has_unknown_cause())
    out.text_or_null("reason", event.reason).time_or_null("until", *event.other_ms);
  else if (!event.reason.empty() || event.is(core::Cause::unreachable))
    out.text("reason", event.reason);
  out.text_or_null("old_status", event.old_status ? model::to_string(*event.old_status) : "");
  out.text_or_null("new_status", event.new_status ? model::to_string(*event.new_status) : "");
  out.text_or_null("address", event.address ? model::to_string(*event.address) : "");
  out.text_or_null("host_name", event.host_name).key("changed").open_array();
  for (std::size_t aspect = 0; aspect < api::v1::aspect_names.size(); ++aspect)
    if (event.changed.has(aspect)) out.text(api::v1::aspect_names.at(aspect));
  out.close_array();
  if (event.changed.has(api::v1::Aspect::weight))
    out.text_or_null("old_weight", event.old_weight).text_or_null("new_weight", event.new_weight);
  if (event.has_unknown_cause()) return;  // a later release may use these texts differently
  if (event.is_of_reserve) out.boolean("reserve", true);
  if (!event.version.empty()) out.text("version", event.version);
  if (!event.previous_version.empty()) out.text("previous_version", event.previous_version);
}

void write_event(v1::JsonWriter& out, const Event& event, const AddressOfNode& address_of) {
  const std::string node = event.node == 0 ? std::string() : address_of(event.node);
  out.open_object().count("number", event.number);
  out.time("at", event.at_ms).text("cause", api::v1::event_cause(event.cause).name);
  if (!event.is_of_instance()) {
    out.text("kind", core::to_string(event.scope));
    out.text("name", event.cause == cause_number("node_started") ? std::string_view(node) : event.name);
    out.text("reason", event.reason);
  } else if (event.is_drain_of_absent()) {
    // The client libraries take the last event with an `id` for the cause of that instance's removal.
    out.text("service", event.name).text("absent_id", event.id);
  } else {
    out.text("service", event.name).text("id", event.id);
  }
  out.text_or_null("by", core::author_as_written(event.by)).text_or_null("node_address", node);
  if (event.is_of_instance()) write_instance_details(out, event);
  if (event.is_of_node()) out.time_or_null("away_since", event.other_ms.value_or(0));
  if (event.subject() == EventSubject::service && event.other_ms) out.time("began_at", *event.other_ms);
  if (event.cause == cause_number("failover_began")) out.text("served_by", event.host_name);
  if (const Finding finding = event.finding(); finding != Finding::none) out.text("finding", to_string(finding));
  if (const auto remark = core::remark_of_author(event.by); !remark.empty() && event.is(core::Cause::cancelled))
    out.text("remark", remark);
  if (event.is_of_instance() && core::is_author_via(event.by)) out.boolean("forwarded", true);
  out.close_object();
}

void write_gaps(v1::JsonWriter& out, const EventCoverage& coverage, const api::v1::EventQuery& query) {
  out.key("gaps").open_array();
  for (const store::EventGap& gap : coverage.gaps) {
    if (gap.until_ms < std::max(query.since_ms.value_or(0), coverage.reach.since_ms)) continue;
    if (query.until_ms && gap.from_ms >= *query.until_ms) continue;
    out.open_object().time("from", gap.from_ms).time("until", gap.until_ms);
    out.text("reason", to_string(gap.reason)).close_object();
  }
  out.close_array();
}

/// A search also finds an event for the sake of the one that is attached to it.
std::vector<Event> with_attached_events(const std::vector<Event>& found, const EventSearch& search) {
  std::vector<Event> out;
  for (const Event& event : found) {
    if (event.attached.empty() || search.matches(event)) out.push_back(event);
    if (event.attached.empty()) continue;
    if (const Event attached = decode_attached(event.attached, event.number); search.matches(attached))
      out.push_back(attached);
  }
  return out;
}

/// Whether a reader that continues up to `next` passes numbers whose events are gone.
bool skips_events(const EventSearch& search, const EventCoverage& coverage, std::uint64_t next) {
  const std::uint64_t first = search.range().first;
  return search.is_of_other_numbering() || first < coverage.reach.first ||
         std::ranges::any_of(coverage.lost, [&](std::uint64_t last) { return first <= last && last <= next; });
}

/// The value for `before` that goes on with a search backwards; 0 if there is none. A search that got nowhere has none,
/// since a reader might repeat it for ever.
std::uint64_t previous_of(const EventSearch& search, const EventCoverage& coverage, std::uint64_t cut_at) {
  if (!coverage.partial) return cut_at;
  return search.unread().last < search.range().last ? search.unread().last + 1 : 0;
}

}  // namespace

std::string_view to_string(Finding finding) {
  return finding_names.at(static_cast<std::size_t>(finding));
}

std::string_view to_string(store::EventGap::Reason reason) {
  constexpr std::array<std::string_view, 6> reasons{"stopped", "ended", "not_stored", "paused", "", "isolated"};
  return reasons.at(static_cast<std::size_t>(reason));
}

std::string events_document(const EventSearch& search, const EventCoverage& coverage, const model::Origin& self,
                            const AddressOfNode& address_of) {
  const api::v1::EventQuery& query = search.query();
  const store::EventFile::Range& range = search.range();
  std::vector<Event> events;
  for (const std::string& bytes : search.found())
    if (events.size() < query.limit) events.push_back(decode_event(bytes));
  const std::uint64_t cut_at = search.is_done() ? events.back().number : 0;
  std::uint64_t next = range.last;
  const std::uint64_t read_until = coverage.partial ? search.unread().first - 1 : range.last;
  if (!range.backwards) next = cut_at != 0 ? cut_at : std::max({read_until, range.first - 1, coverage.reach.first - 1});
  if (range.backwards) std::ranges::reverse(events);
  events = with_attached_events(events, search);
  if (query.newest_first) std::ranges::reverse(events);

  std::string text;
  v1::JsonWriter out(text);
  out.open_object().key("events").open_array();
  for (const Event& event : events) write_event(out, event, address_of);
  out.close_array().count("next", next).boolean("dropped", !range.backwards && skips_events(search, coverage, next));
  out.key("previous");
  const std::uint64_t previous = range.backwards ? previous_of(search, coverage, cut_at) : 0;
  previous != 0 ? out.count(previous) : out.null();
  out.time("kept_since", coverage.reach.since_ms).text("node", model::node_name(self.node)).count("boot", self.boot);
  write_gaps(out, coverage, query);
  out.boolean("partial", coverage.partial).close_object();
  return text;
}

}  // namespace muster::app
