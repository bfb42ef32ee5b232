#include "server/app/events/event_archive.hpp"

#include <algorithm>
#include <utility>

#include "server/app/process/clock.hpp"

namespace muster::app {
namespace {

using GapReason = store::EventGap::Reason;

constexpr std::size_t event_addresses_max = 256;
/// Without events, the node looks this often whether the disk needs the file's space, or works again.
constexpr unsigned event_check_period_s = 4;
constexpr std::size_t event_jobs_max = 2;  ///< a write and a search

}  // namespace

EventArchive::EventArchive(boost::asio::io_context& loop, Log& log, Timeline& timeline,
                           const std::string& data_directory, std::uint64_t bytes_max, core::WallMs started_ms)
    : log_(log),
      timeline_(timeline),
      file_(data_directory, bytes_max, started_ms),
      reach_{.since_ms = started_ms},
      worker_(loop, log, event_jobs_max) {}

std::optional<EventArchive::Earlier> EventArchive::load(core::WallMs started_ms,
                                                        const StoredEvents::OnOlder& on_older) {
  StoredEvents::Loaded loaded = file_.load(waiting_bytes_max_, on_older);
  if (loaded.report.problem)
    log_->warn("earlier events {} missing: {}", loaded.found ? "may be" : "are", *loaded.report.problem);
  if (!loaded.found) {
    if (loaded.report.problem)
      timeline_.add_loss({started_ms - store::event_retention.count(), started_ms, GapReason::not_stored});
    if (file_.is_unread()) {
      last_ = number_above_earlier_runs(started_ms);
      reach_.first = last_ + 1;
      unread_ = Unread{started_ms, last_};
      write_problem_ = loaded.report.problem;
    }
    return std::nullopt;
  }
  const store::EventMark mark = loaded.found->mark;
  edit_context() = std::move(loaded.found->context);
  timeline_.resume(context_->gaps, loaded.interruptions);
  follow(loaded.report);
  last_ = mark.stopped ? mark.last : mark.last + numbers_lost_by_a_kill;
  return Earlier{std::move(loaded.latest), timeline_.note_start(mark, started_ms, last_)};
}

/// A repair that fails can take seconds each time, so a slow attempt is repeated seldom.
void EventArchive::load_again() {
  static constexpr int pause_factor = 100;
  const core::Monotonic began = Clock::monotonic();
  if (began < unread_->next_try) return;
  writing_ = worker_.submit([this] { return std::pair{file_.load(0), file_.is_unread()}; },
                            [this, began](const std::optional<std::pair<StoredEvents::Loaded, bool>>& result) {
                              writing_ = false;
                              unread_->next_try = began + (Clock::monotonic() - began) * pause_factor;
                              if (result && !result->second) on_loaded_again(result->first);
                            });
}

void EventArchive::on_loaded_again(const StoredEvents::Loaded& loaded) {
  if (const auto& found = loaded.found) {
    if (found->mark.last > unread_->last_before) {
      write_problem_ = "the clock was wrong, so their numbers do not follow those in events.db; restart the node";
      unread_->next_try = core::Monotonic::max();
      return;
    }
    edit_context().addresses.insert(found->context.addresses.begin(), found->context.addresses.end());
    Timeline earlier({Clock::monotonic(), unread_->started_ms});
    earlier.resume(found->context.gaps, loaded.interruptions);
    earlier.note_start(found->mark, unread_->started_ms, unread_->last_before);
    timeline_.insert_earlier_runs(earlier.entries(), unread_->started_ms);
    follow(loaded.report);
  }
  unread_.reset();
  write();
}

void EventArchive::follow(const StoredEvents::Report& report) {
  reach_ = report.reach;
  if (report.repair) log_->warn("the file of events was damaged, and has been repaired: {}", *report.repair);
  for (const store::EventGap& gap : report.lost) timeline_.add_loss(gap);
}

/// Makes a copy, since the worker may be reading the present context.
store::EventContext& EventArchive::edit_context() {
  const auto copy = std::make_shared<store::EventContext>(*context_);
  context_ = copy;
  return *copy;
}

void EventArchive::set_address(std::uint64_t node, const std::string& address) {
  const auto known = context_->addresses.find(node);
  if (known != context_->addresses.end() && known->second == address) return;
  auto& addresses = edit_context().addresses;
  if (addresses.size() >= event_addresses_max) addresses.erase(addresses.begin());
  addresses[node] = address;
}

void EventArchive::add(std::uint64_t number, std::string_view event) {
  if (open_.bytes.size() + event.size() > store::event_block_bytes) {
    close_block();
    if (!write_problem_ && waiting_bytes_ >= waiting_bytes_max_ / 8) write();
  }
  if (open_.bytes.empty()) open_.span = {.first = number, .from_ms = Clock::wall_ms()};
  open_.span.last = last_ = number;
  open_.bytes.append(event);
}

void EventArchive::close_block() {
  if (open_.bytes.empty()) return;
  open_.span.until_ms = std::max(open_.span.from_ms, Clock::wall_ms());
  waiting_.push_back(std::make_shared<const store::EventBlock>(open_));
  waiting_bytes_ += open_.bytes.size();
  open_.bytes.clear();
  if (waiting_bytes_ <= waiting_bytes_max_) return;
  auto oldest =
      std::ranges::partition_point(waiting_, [&](const auto& one) { return one->span.last <= writing_until_; });
  for (; waiting_bytes_ > waiting_bytes_max_ && oldest != waiting_.end(); oldest = waiting_.erase(oldest)) {
    waiting_bytes_ -= (*oldest)->bytes.size();
    timeline_.add_lost_block((*oldest)->span);
  }
}

void EventArchive::note_time() {
  // The times of one block must not lie on both sides of a step back.
  if (timeline_.advance(Clock::now(), last_)) close_block();
}

void EventArchive::write_if_due() {
  if (seconds_until_check_ > 0) --seconds_until_check_;
  const bool has_news = !open_.bytes.empty() || !waiting_.empty() || context_->gaps != timeline_.entries();
  if (seconds_until_check_ == 0 || (!write_problem_ && has_news)) write();
}

store::EventMark EventArchive::prepare_write() {
  close_block();
  note_time();
  if (context_->gaps != timeline_.entries()) edit_context().gaps = timeline_.entries();
  return {.last = last_, .at_ms = timeline_.now_ms()};
}

void EventArchive::write() {
  if (writing_) return;
  seconds_until_check_ = event_check_period_s;
  if (unread_) return load_again();
  const store::EventMark mark = prepare_write();
  writing_ = worker_.submit([this, blocks = waiting_, mark, context = context_,
                             expiry = timeline_.expiry()] { return file_.write(blocks, mark, context, expiry); },
                            [this, last = last_](const std::optional<StoredEvents::Report>& report) {
                              if (report) follow(*report);
                              on_written(last, report ? report->problem : store::Problem(job_failure_text));
                            });
  if (writing_) writing_until_ = last_;
}

void EventArchive::on_written(std::uint64_t last, const store::Problem& problem) {
  writing_ = false;
  writing_until_ = 0;
  if (problem && !write_problem_)
    log_->warn("new events are kept only in memory, until their file works: {}", *problem);
  if (!problem && write_problem_) log_->info("events are stored again");
  write_problem_ = problem;
  if (problem) return;
  std::erase_if(waiting_, [last](const auto& block) { return block->span.last <= last; });
  waiting_bytes_ = 0;
  for (const auto& block : waiting_) waiting_bytes_ += block->bytes.size();
}

void EventArchive::finish() {
  worker_.stop();
  if (unread_) return log_->warn("the events of this run are lost: {}", write_problem_.value_or(""));
  store::EventMark mark = prepare_write();
  mark.stopped = true;
  if (const store::Problem problem = file_.write(waiting_, mark, context_, timeline_.expiry()).problem)
    log_->warn("the last events are lost: {}", *problem);
}

void EventArchive::search(EventSearch search, core::RegistryViewPtr registry, SearchDone done) {
  using Searched = std::pair<StoredEvents::Report, EventSearch>;
  if (search.needs_hosts() || open_.span.first <= search.unread().last) close_block();
  worker_.submit(
      [this, waiting = waiting_, begun = std::move(search), view = std::move(registry)] {
        Searched out({}, begun);
        out.first = file_.search(out.second, waiting, view.get());
        return out;
      },
      [this, finish = std::move(done)](std::optional<Searched> searched) {
        if (!searched) return finish(std::nullopt);
        follow(searched->first);
        const store::Problem& problem = searched->first.problem;
        if (problem && !unreadable_) log_->warn("older events are not shown: {}", *problem);
        unreadable_ = problem.has_value();
        finish(problem ? std::nullopt : std::optional(std::move(searched->second)));
      });
}

}  // namespace muster::app
