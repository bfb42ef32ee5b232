#include "server/app/history/reading.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "server/app/history/history_document.hpp"

namespace muster::app::history {
namespace {

/// The loop copies a page of this size in about a millisecond.
constexpr std::size_t page_events = 4'000;
constexpr std::chrono::hours usual_period{24};

}  // namespace

Reading::Reading(api::v1::HistoryQuery query, core::WallMs now_ms, std::optional<std::vector<PresentOutage>> present)
    : query_(std::move(query)),
      page_(query_.events),
      events_(query_.with_reserves),
      coverage_{.now = moment_of(now_ms), .present = std::move(present)} {
  if (page_.until_ms) coverage_.until = moment_of(*page_.until_ms);
  coverage_.since =
      page_.since_ms ? moment_of(*page_.since_ms) : coverage_.until.value_or(coverage_.now) - usual_period;
  last_read_ = coverage_.end();
  page_.since_ms = coverage_.since.time_since_epoch().count();
  page_.limit = page_events;
  page_.with_absent = page_.with_outages = true;
  if (!coverage_.present) return;
  std::erase_if(*coverage_.present, [this](const PresentOutage& one) {
    return !is_of_whole_services() || !page_.readable.shows(one.service) ||
           (page_.service && page_.service != one.service);
  });
}

bool Reading::is_of_whole_services() const {
  return !page_.id && !page_.address && !page_.host;
}

void Reading::take(const EventSearch& page, bool is_partial) {
  const bool is_stuck = is_partial && page.unread().last == page.range().last;
  if (is_stuck && !std::exchange(has_failed_once_, true)) return;
  has_failed_once_ = false;
  Event event;
  for (const std::string& bytes : page.found()) {
    event = decode_event(bytes);
    if (!event.attached.empty()) {
      if (const Event attached = decode_attached(event.attached, event.number); page.matches(attached))
        events_.add(attached);
      if (!page.matches(event)) continue;
    }
    events_.add(event);
  }
  if (stage_ == Stage::period && !page.found().empty()) last_read_ = std::min(moment_of(event.at_ms), coverage_.end());
  if (is_stuck) return end_stage(Coverage::Shortfall::unreadable);
  if (!is_partial && !page.is_done()) return end_stage(Coverage::Shortfall::none);
  page_.before = is_partial ? page.unread().last + 1 : event.number;
  if (events_.bytes() >= PackedEvents::bytes_max) end_stage(Coverage::Shortfall::too_many);
}

void Reading::end_stage(Coverage::Shortfall shortfall) {
  const bool was_period = std::exchange(stage_, Stage::done) == Stage::period;
  if (!was_period) return;
  coverage_.shortfall = shortfall;
  if (shortfall != Coverage::Shortfall::none || !is_of_whole_services()) return;
  stage_ = Stage::earlier_outages;
  page_.until_ms = std::exchange(page_.since_ms, std::nullopt);
  page_.before.reset();
  for (const api::v1::EventCause& cause : api::v1::event_causes)
    if (cause.subject == EventSubject::service) page_.causes.add(cause.number);
}

void Reading::finish(const EventCoverage& kept, const AddressOfNode& address_of) {
  kept_since_ = moment_of(kept.reach.since_ms);
  if (coverage_.shortfall != Coverage::Shortfall::none) {
    coverage_.since = std::max(coverage_.since, last_read_);
  } else if (kept_since_ > coverage_.since) {
    coverage_.shortfall = Coverage::Shortfall::not_kept;
    coverage_.since = std::min(kept_since_, coverage_.until.value_or(kept_since_));
  }
  for (const store::EventGap& gap : kept.gaps) {
    const Gap whole{moment_of(gap.from_ms), moment_of(gap.until_ms), gap.reason};
    coverage_.of_node.push_back(whole);
    const Gap part{std::max(whole.from, coverage_.since), std::min(whole.until, coverage_.until.value_or(whole.until)),
                   gap.reason};
    if (part.from < part.until && !std::ranges::contains(query_.complete, gap.from_ms)) coverage_.gaps.push_back(part);
  }
  for (RegistryEvent& event : events_.of_registry)
    if (event.cause == cause_number("node_started")) event.subject = address_of(event.node);
}

/// Of the time before its own record, a node that has started empty knows only each instance's last change, which tells
/// a false story. But an outage that it has learned of may still last.
std::string Reading::document() {
  const auto is_hearsay = [this](const auto& event) { return event.from < kept_since_; };
  coverage_.has_joined_late = std::erase_if(events_.of_instances, is_hearsay) > 0;
  std::erase_if(events_.of_registry, is_hearsay);
  std::ranges::reverse(events_.of_instances);
  std::ranges::reverse(events_.of_outages);
  std::ranges::reverse(events_.of_registry);
  return history_document(events_, coverage_, query_);
}

}  // namespace muster::app::history
