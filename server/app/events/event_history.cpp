#include "server/app/events/event_history.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>

#include <boost/asio/post.hpp>

#include "server/app/events/event_archive.hpp"
#include "server/app/process/clock.hpp"
#include "server/app/process/file_reports.hpp"
#include "server/core/values/copies.hpp"
#include "server/store/restore.hpp"

namespace muster::app {
namespace {

/// Peers that connect this soon after a start were there before: it is this node that has joined them.
constexpr core::WallMs first_links_ms = 30'000;
/// With the default lease, a node has found every lasting failure again this long after its start.
constexpr std::uint64_t failures_found_s = 180;
constexpr std::size_t waiting_bytes_per_event = 400, waiting_event_bytes_min = std::size_t{1} << 20;

std::string_view reason_of_start(const std::string& data_directory, const store::EventGap& gap) {
  if (std::error_code ignored; std::filesystem::exists(store::restore_mark_path(data_directory), ignored))
    return reason_of_restore;
  return gap.reason == store::EventGap::Reason::stopped ? "it has started again after a shutdown"
                                                        : "it has started again, and no shutdown was recorded";
}

/// Returns null if events are kept only in memory.
std::unique_ptr<EventArchive> archive_for(boost::asio::io_context& loop, Log& log, const HistorySettings& settings,
                                          Timeline& timeline) {
  if (settings.data_directory.empty() || settings.file_bytes_max == 0) return nullptr;
  return std::make_unique<EventArchive>(loop, log, timeline, settings.data_directory, settings.file_bytes_max,
                                        settings.started_ms);
}

}  // namespace

EventHistory::EventHistory(boost::asio::io_context& loop, Log& log, std::size_t events_max, HistorySettings settings)
    : settings_(std::move(settings)),
      outages_(settings_.self.node),
      ring_(events_max, settings_.started_ms),
      timeline_(Clock::now()),
      archive_(archive_for(loop, log, settings_, timeline_)),
      queries_(loop, ring_, archive_.get(), settings_.registry),
      timer_(loop) {
  if (archive_) {
    resize(events_max);
    resume();
  }
  // No event is written before the loop runs, so a start that fails leaves no trace. The delay is not 0, since
  // libfaketime makes Asio lose all timers if the first one is already due.
  timer_.expires_after(std::chrono::milliseconds(20));
  each_second();
  if (settings_.data_directory.empty()) return;
  // A start that fails does not run the loop, and so leaves the mark to the next one.
  boost::asio::post(loop, [mark = store::restore_mark_path(settings_.data_directory)] {
    std::error_code ignored;
    std::filesystem::remove(mark, ignored);
  });
  if (!archive_) store::EventFile(settings_.data_directory, 0, 0).remove();
}

EventHistory::~EventHistory() = default;

void EventHistory::resume() {
  auto earlier = archive_->load(settings_.started_ms, [this](const Event& event) { outages_.remember(event); });
  if (!earlier) {
    last_ = last_of_earlier_runs_ = archive_->last();
    ring_.begin_at({last_ + 1, settings_.started_ms}, last_ == 0 ? 0 : settings_.started_ms);
    return;
  }
  ring_.begin_at(earlier->reach, earlier->latest_older_ms);
  ring_.note_set_back(timeline_.last_before_set_back());
  told_.begin({.older_clocks = std::move(earlier->older_clocks),
               .dropped_until_ms = archive_->reach().first > 1 ? timeline_.kept_since(archive_->reach()) : 0,
               .until_ms = earlier->gap.from_ms});
  for (const store::EventBlock& block : earlier->latest) {
    for (const std::string_view bytes : split_events(block.bytes)) {
      const Event event = decode_event(bytes);
      ring_.add(event);
      told_.remember(event);
      maker_.remember(event);
      flapping_.observe(event);
      outages_.remember(event);
    }
  }
  last_ = last_of_earlier_runs_ = archive_->last();
  if (earlier->gap.reason != store::EventGap::Reason::stopped) outages_.doubt_restored_outages(settings_.started_ms);
  Event started{.at_ms = settings_.started_ms,
                .node = settings_.self.node,
                .cause = cause_number("node_started"),
                .scope = core::ScopeKind::home,
                .other_ms = earlier->gap.from_ms,
                .reason = reason_of_start(settings_.data_directory, earlier->gap)};
  record(started, ToldEvents::Source::own_write);
}

void EventHistory::resize(std::size_t events_max) {
  ring_.resize(events_max);
  if (archive_)
    archive_->set_waiting_bytes_max(std::max(events_max * waiting_bytes_per_event, waiting_event_bytes_min));
}

void EventHistory::add(const core::Change& change) {
  // The nodes have now recorded a failure for which this one has hidden the instance already.
  if (change.cause == core::Cause::unreachable && change.earlier && change.earlier->presumed_dead()) return;
  // There may be thousands of copies, and ServiceOutages makes one event for all of them.
  const bool switches_reserve = change.circumstance == core::Circumstance::reserve_needed ||
                                change.circumstance == core::Circumstance::reserve_idle;
  if (switches_reserve && core::is_id_of_copy(change.entry->id)) return;
  // In a service with a reserve, the core ends its doubt in a second step of the recovery.
  if (change.circumstance == core::Circumstance::undoubted && change.earlier.get() == just_recovered_) return;
  const bool recovers = change.old_status == core::Status::down && change.circumstance == core::Circumstance::none;
  just_recovered_ = recovers ? change.entry.get() : nullptr;
  using Source = ToldEvents::Source;
  const bool is_own = change.node == settings_.self.node && change.boot == settings_.self.boot;
  Event event = maker_.of(change);
  record(event, change.past ? Source::past : is_own ? Source::own_write : Source::other, change.earlier.get());
}

void EventHistory::add(const core::PreservationChange& change, core::WallMs at_ms) {
  Event event = EventMaker::of(change, at_ms);
  record(event, ToldEvents::Source::other);
}

void EventHistory::add(const core::NodeChange& change, core::WallMs at_ms) {
  core::NodeChange seen = change;
  if (change.reach == core::Reach::left || change.reach == core::Reach::unreachable)
    present_nodes_.erase(change.node);
  else if (!present_nodes_.insert(change.node).second)
    seen.known = true;  // a node that restarts without its data has another id
  first_links_.erase(change.node);
  Event event = EventMaker::of(seen, at_ms);
  event.node = settings_.self.node;
  if (event.cause == cause_number("node_joined")) {
    if (told_.is_away(event)) {
      event.cause = cause_number("node_back");
    } else if (!has_missed_a_node_ && at_ms - settings_.started_ms < first_links_ms) {
      if (told_.until_ms() != 0) first_links_.insert(change.node);
      return;
    }
  } else {
    has_missed_a_node_ = true;
  }
  record(event, ToldEvents::Source::other);
}

/// A boot number is the time of the start, unless a clock was wrong.
void EventHistory::note_starts(std::span<const core::PeerView> peers, core::WallMs now_ms) {
  for (const core::PeerView& peer : peers) {
    if (!peer.reachable || first_links_.erase(peer.address) == 0) continue;
    if (std::cmp_less_equal(peer.origin.boot, told_.until_ms()) || std::cmp_greater(peer.origin.boot, now_ms)) continue;
    Event back{.at_ms = now_ms,
               .node = settings_.self.node,
               .cause = cause_number("node_back"),
               .scope = core::ScopeKind::home,
               .other_ms = told_.until_ms(),
               .name = peer.address,
               .reason = "it was down together with this node"};
    record(back, ToldEvents::Source::other);
  }
}

void EventHistory::record(Event& event, ToldEvents::Source source, const core::Entry* before) {
  if (!told_.admit(event, source, before)) return;
  flapping_.observe(event);
  event.number = ++last_;
  std::string attached;
  if (outages_.has_events() && event.is_of_instance() && !event.is_drain_of_absent())
    event.attached = attached = outages_.take_event_of(event.name);
  const std::string_view bytes = ring_.add(event);
  if (!archive_) return;
  archive_->add(event.number, bytes);
  recent_nodes_.insert(event.node);
}

void EventHistory::record_events_of_services() {
  if (!outages_.has_events()) return;
  for (const std::string& bytes : outages_.take_events()) {
    Event event = decode_attached(bytes, 0);
    record(event, ToldEvents::Source::own_write);
  }
}

void EventHistory::each_second() {
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    if (++seconds_ == failures_found_s) told_.settle();
    note_time();
    if (archive_) {
      store_addresses();
      archive_->write_if_due();
    }
    timer_.expires_after(std::chrono::seconds(1));
    each_second();
  });
}

void EventHistory::note_time() {
  if (archive_)
    archive_->note_time();
  else
    timeline_.advance(Clock::now(), last_);
  ring_.note_set_back(timeline_.last_before_set_back());
}

std::vector<parts::Metric> EventHistory::metrics() const {
  if (!archive_) return {};
  return {file_error_metric("events", archive_->write_problem().has_value())};
}

std::vector<peer::Fault> EventHistory::faults() const {
  if (!archive_ || !archive_->write_problem()) return {};
  return {unusable_file_fault("events", "it stores no events, because " + *archive_->write_problem())};
}

void EventHistory::finish() {
  drop_searches();
  if (!archive_) return;
  store_addresses();
  archive_->finish();
}

/// After a restart, the core no longer knows the nodes that are gone.
void EventHistory::store_addresses() {
  for (const std::uint64_t node : recent_nodes_)
    if (const std::string address = settings_.address_of(node); address != model::node_name(node))
      archive_->set_address(node, address);
  recent_nodes_.clear();
}

std::string EventHistory::address_of(std::uint64_t node) const {
  std::string address = settings_.address_of(node);
  if (!archive_ || address != model::node_name(node)) return address;
  const auto stored = archive_->context().addresses.find(node);
  return stored == archive_->context().addresses.end() ? address : stored->second;
}

api::v1::EventQuery EventHistory::without_stale_removals(api::v1::EventQuery query) const {
  const bool hides_returns =
      query.causes.has(cause_number("cancelled")) && !query.causes.has(cause_number("registered"));
  if (hides_returns && !query.since_ms) query.since_ms = told_.until_ms() + 1;
  return query;
}

void EventHistory::find(const api::v1::EventQuery& query, const api::v1::EventsDone& done) {
  search(query, [this, done](const EventSearch& found, bool partial) { done(document(found, partial)); });
}

EventCoverage EventHistory::coverage() {
  note_time();
  const store::EventReach reach = queries_.reach();
  return {{reach.first, timeline_.kept_since(reach)}, timeline_.gaps(reach)};
}

std::string EventHistory::document(const EventSearch& search, bool partial) {
  EventCoverage coverage = this->coverage();
  coverage.partial = partial;
  // A reader that follows the ring misses nothing of what this run could not store.
  const bool follows_ring = search.range().first >= ring_.reach().first;
  for (const std::uint64_t last : timeline_.lost_numbers())
    if (!follows_ring || last <= last_of_earlier_runs_) coverage.lost.push_back(last);
  return events_document(search, coverage, settings_.self, [this](std::uint64_t node) { return address_of(node); });
}

}  // namespace muster::app
