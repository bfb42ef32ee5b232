#include "server/app/events/event_archive.hpp"

#include <algorithm>
#include <utility>

#include "server/app/process/clock.hpp"

namespace muster::app {
namespace {

using GapReason = store::EventGap::Reason;

constexpr std::size_t event_block_bytes = std::size_t{64} << 10;
constexpr std::size_t event_searches_max = 16;
constexpr std::size_t event_gaps_max = 200, event_addresses_max = 256;
/// Without events, the node notes this often that it still runs. So the gap after a kill begins at most that early.
constexpr unsigned event_mark_period_s = 4;
/// A loop that stands still for longer was frozen or suspended, and not only busy.
constexpr core::WallMs event_pause_min_ms = 15'000;
/// Readers may have seen events that a kill has lost. The numbers jump by this, so that none is given twice.
constexpr std::uint64_t numbers_lost_by_a_kill = 1'000'000;

store::EventGap gap_of_block(const store::EventSpan& span) {
  return {span.from_ms, span.until_ms, GapReason::not_stored, span.last};
}

/// Visits the stored blocks and the waiting ones, in the order of the range. A waiting one may be stored by now.
store::Problem read_all_blocks(store::EventFile& file, const store::EventBlocks& waiting, store::EventFile::Range range,
                               const store::EventFile::Visit& visit) {
  if (!waiting.empty()) range.last = std::min(range.last, waiting.front()->span.first - 1);
  const auto goes_on = [&](const auto& block) { return visit(block->span, block->bytes); };
  if (range.backwards && !std::all_of(waiting.rbegin(), waiting.rend(), goes_on)) return std::nullopt;
  store::Problem problem = file.read(range, visit);
  if (!range.backwards)
    for (const auto& block : waiting)
      if (!goes_on(block)) break;
  return problem;
}

EventArchive::Searched search_blocks(store::EventFile& file, const store::EventBlocks& waiting, EventSearch search,
                                     const std::atomic<bool>& abandoned) {
  EventArchive::Searched out{.search = std::move(search)};
  const auto learn = [&](const store::EventSpan&, std::string_view block) {
    for (const std::string_view event : split_events(block)) out.search.learn_host(decode_event(event));
    return !abandoned;
  };
  const auto offer = [&](const store::EventSpan& span, std::string_view block) {
    if (block.empty() && out.damaged.size() < event_gaps_max) out.damaged.push_back(gap_of_block(span));
    out.search.offer_block(block);
    return !out.search.is_done() && !abandoned;
  };
  if (out.search.needs_hosts()) out.problem = read_all_blocks(file, waiting, {}, learn);
  if (!out.problem) out.problem = read_all_blocks(file, waiting, out.search.range(), offer);
  out.reach = file.reach();
  return out;
}

}  // namespace

EventArchive::EventArchive(boost::asio::io_context& loop, Log& log, const std::string& data_directory,
                           std::uint64_t bytes_max, core::WallMs started_ms)
    : log_(log),
      file_(data_directory, bytes_max, started_ms),
      reach_(file_.reach()),
      worker_(loop, log, event_searches_max + 1) {}

std::optional<EventArchive::Earlier> EventArchive::load(core::WallMs started_ms) {
  std::optional<store::EventFile::Found> found;
  if (const store::Problem problem = file_.load(found)) log_->warn("earlier events are missing: {}", *problem);
  if (!found) return std::nullopt;
  const store::EventMark mark = found->mark;
  edit_context() = std::move(found->context);
  ran_until_ms_ = mark.at_ms;
  last_ = mark.stopped ? mark.last : mark.last + numbers_lost_by_a_kill;
  Earlier out{{std::min(mark.at_ms, started_ms), started_ms, mark.stopped ? GapReason::stopped : GapReason::ended,
               mark.stopped ? 0 : last_},
              {},
              found->reach};
  std::size_t size = 0;
  const auto take = [&](const store::EventSpan& span, std::string_view block) {
    if (size >= waiting_bytes_max_ || span.until_ms < started_ms - store::event_retention.count()) {
      out.reach = {span.last + 1, span.until_ms};
      return false;
    }
    if (block.empty()) add_gap(gap_of_block(span));
    out.latest.push_back({span, std::string(block)});
    size += block.size();
    return true;
  };
  if (const store::Problem problem = file_.read({.backwards = true}, take)) {
    log_->warn("earlier events are missing: {}", *problem);
    out.reach = {mark.last + 1, mark.at_ms};
    if (!out.latest.empty()) out.reach = {out.latest.back().span.first, out.latest.back().span.from_ms};
  }
  std::ranges::reverse(out.latest);
  reach_ = file_.reach();
  add_gap(out.gap);
  return out;
}

/// The worker may be reading the present one.
store::EventContext& EventArchive::edit_context() {
  const auto copy = std::make_shared<store::EventContext>(*context_);
  context_ = copy;
  return *copy;
}

void EventArchive::add_gap(const store::EventGap& gap) {
  if (std::ranges::count(context_->gaps, gap) != 0) return;
  std::vector<store::EventGap>& gaps = edit_context().gaps;
  gaps.push_back(gap);
  if (gaps.size() <= event_gaps_max) return;
  // Forgetting a gap would claim that the node ran then.
  gaps[1].from_ms = std::min(gaps[0].from_ms, gaps[1].from_ms);
  gaps[1].last_lost = std::max(gaps[0].last_lost, gaps[1].last_lost);
  gaps.erase(gaps.begin());
}

void EventArchive::set_address(std::uint64_t node, const std::string& address) {
  const auto known = context_->addresses.find(node);
  if (known != context_->addresses.end() && known->second == address) return;
  auto& addresses = edit_context().addresses;
  if (addresses.size() >= event_addresses_max) addresses.erase(addresses.begin());
  addresses[node] = address;
}

void EventArchive::add(std::uint64_t number, std::string_view event) {
  if (open_.bytes.empty()) open_.span = {.first = number, .from_ms = Clock::wall_ms()};
  open_.span.last = last_ = number;
  open_.bytes.append(event);
  if (open_.bytes.size() < event_block_bytes) return;
  close_block();
  if (!failing_ && waiting_bytes_ >= waiting_bytes_max_ / 8) write();
}

void EventArchive::close_block() {
  if (open_.bytes.empty()) return;
  open_.span.until_ms = std::max(open_.span.from_ms, Clock::wall_ms());
  waiting_.push_back(std::make_shared<const store::EventBlock>(open_));
  waiting_bytes_ += open_.bytes.size();
  open_.bytes.clear();
  auto oldest = std::ranges::find_if(waiting_, [this](const auto& one) { return one->span.last > writing_until_; });
  for (; waiting_bytes_ > waiting_bytes_max_ && oldest != waiting_.end(); oldest = waiting_.erase(oldest)) {
    waiting_bytes_ -= (*oldest)->bytes.size();
    store::EventGap gap = gap_of_block((*oldest)->span);
    const auto& gaps = context_->gaps;
    if (!gaps.empty() && gaps.back().reason == gap.reason && gaps.back().last_lost + 1 == (*oldest)->span.first) {
      gap.from_ms = gaps.back().from_ms;
      edit_context().gaps.pop_back();
    }
    add_gap(gap);
  }
}

void EventArchive::note_running(core::WallMs now_ms) {
  if (std::exchange(is_running_, true) && now_ms - ran_until_ms_ > event_pause_min_ms)
    add_gap({ran_until_ms_, now_ms, GapReason::paused});
  ran_until_ms_ = std::max(ran_until_ms_, now_ms);
}

void EventArchive::write_if_due() {
  if (seconds_until_mark_ > 0) --seconds_until_mark_;
  if (seconds_until_mark_ == 0 || (!failing_ && (!open_.bytes.empty() || !waiting_.empty()))) write();
}

void EventArchive::write() {
  using Written = std::pair<store::Problem, store::EventReach>;
  if (writing_) return;
  close_block();
  const store::EventMark mark{.last = last_, .at_ms = Clock::wall_ms()};
  writing_ = worker_.submit(
      [this, blocks = waiting_, mark, context = context_] {
        store::Problem problem = file_.write(blocks, mark, context);
        return Written(std::move(problem), file_.reach());
      },
      [this, last = last_](const std::optional<Written>& written) {
        if (written) reach_ = written->second;
        on_written(last, written ? written->first : store::Problem(job_failure_text));
      });
  if (writing_) writing_until_ = last_;
  seconds_until_mark_ = event_mark_period_s;
}

void EventArchive::on_written(std::uint64_t last, const store::Problem& problem) {
  writing_ = false;
  writing_until_ = 0;
  if (problem && !failing_) log_->warn("new events are kept only in memory, until their file works: {}", *problem);
  if (!problem && failing_) log_->info("events are stored again");
  failing_ = problem.has_value();
  if (failing_) return;
  std::erase_if(waiting_, [last](const auto& block) { return block->span.last <= last; });
  waiting_bytes_ = 0;
  for (const auto& block : waiting_) waiting_bytes_ += block->bytes.size();
}

void EventArchive::finish() {
  worker_.stop();
  close_block();
  if (const store::Problem problem = file_.write(waiting_, {last_, Clock::wall_ms(), /*stopped=*/true}, context_))
    log_->warn("the last events are lost: {}", *problem);
}

bool EventArchive::search(EventSearch search, const Abandoned& abandoned, SearchDone done) {
  if (worker_.jobs() >= event_searches_max) return false;
  if (open_.span.first <= search.range().last) close_block();
  return worker_.submit([this, waiting = waiting_, begun = std::move(search),
                         abandoned] { return search_blocks(file_, waiting, begun, *abandoned); },
                        [this, finish = std::move(done)](std::optional<Searched> searched) {
                          if (searched && searched->problem) {
                            if (!std::exchange(unreadable_, true))
                              log_->warn("older events are not shown: {}", *searched->problem);
                            return finish(std::nullopt);
                          }
                          unreadable_ = false;
                          finish(std::move(searched));
                        });
}

}  // namespace muster::app
