#include "server/app/events/timeline.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace muster::app {
namespace {

using store::EventGap;

constexpr std::size_t timeline_entries_max = 200, timeline_set_backs_max = 32;
/// A loop that stands still for longer was frozen or suspended, and not only busy.
constexpr core::WallMs event_pause_min_ms = 15'000;
/// If more time has passed since the last call of advance(), the loop has stood still and recorded nothing.
constexpr core::WallMs timeline_tick_max_ms = 5'000;
/// The two clocks are not read at quite the same moment.
constexpr core::WallMs set_back_min_ms = 1'000;

/// The end of an isolation that still lasts.
constexpr core::WallMs open_end_ms = std::numeric_limits<core::WallMs>::max();

bool is_set_back(const EventGap& gap) {
  return gap.reason == EventGap::Reason::set_back;
}

bool is_loss(const EventGap& gap) {
  return gap.reason == EventGap::Reason::not_stored;
}

bool is_interruption(const EventGap& gap) {
  return !is_loss(gap) && gap.reason != EventGap::Reason::isolated;
}

/// Removes the time from `from_ms` until `until_ms` from the interruptions.
void remove_recorded_time(std::vector<EventGap>& gaps, core::WallMs from_ms, core::WallMs until_ms) {
  std::vector<EventGap> rest;
  for (const EventGap& gap : gaps) {
    if (!is_interruption(gap) || until_ms <= from_ms || gap.until_ms <= from_ms || gap.from_ms >= until_ms) {
      rest.push_back(gap);
      continue;
    }
    if (gap.from_ms < from_ms) rest.push_back({gap.from_ms, from_ms, gap.reason});
    if (gap.until_ms > until_ms) rest.push_back({until_ms, gap.until_ms, gap.reason});
  }
  gaps = std::move(rest);
}

}  // namespace

void Timeline::resume(std::vector<EventGap> entries, const std::vector<EventGap>& interruptions) {
  entries_ = std::move(entries);
  for (const EventGap& gap : interruptions) restore(gap);
}

void Timeline::restore(const EventGap& gap) {
  const auto explains = [&](const EventGap& known) {
    if (is_set_back(known) != is_set_back(gap) || known.reason == EventGap::Reason::isolated) return false;
    return is_set_back(gap) ? known.last >= gap.last && known.until_ms <= gap.until_ms + set_back_min_ms
                            : known.from_ms <= gap.from_ms && known.until_ms >= gap.until_ms;
  };
  if (std::ranges::any_of(entries_, explains)) return;
  // Insert the gap before the first entry that begins after it. But if the clock was set back, and an entry records
  // the earlier jump forward that this corrects, insert it directly after that entry.
  auto place = std::ranges::find_if(entries_, [&](const EventGap& one) { return one.from_ms >= gap.until_ms; });
  if (is_set_back(gap)) {
    const auto leads_there = [&](const EventGap& one) {
      return one.until_ms > gap.until_ms && one.until_ms <= gap.from_ms && one.from_ms < gap.until_ms;
    };
    if (const auto step = std::ranges::find_if(entries_, leads_there); step != entries_.end()) place = std::next(step);
  }
  entries_.insert(place, gap);
  keep_limits();
}

EventGap Timeline::note_start(const store::EventMark& mark, core::WallMs started_ms, std::uint64_t last) {
  end_isolation(mark.at_ms);
  if (mark.at_ms > started_ms) add({mark.at_ms, started_ms, EventGap::Reason::set_back, last});
  const EventGap gap{std::min(mark.at_ms, started_ms), started_ms,
                     mark.stopped ? EventGap::Reason::stopped : EventGap::Reason::ended, mark.stopped ? 0 : last};
  add(gap);
  return gap;
}

bool Timeline::advance(core::Now now, std::uint64_t last) {
  const core::Now before = std::exchange(now_, now);
  const core::WallMs elapsed_ms = (now.monotonic - before.monotonic).count() / 1000;
  const core::WallMs passed_ms = now.wall_ms - before.wall_ms;
  // A step may have come at any moment since the last call, with events before and after it.
  const core::WallMs ran_ms = elapsed_ms <= timeline_tick_max_ms ? elapsed_ms : 0;
  const core::WallMs from_ms = before.wall_ms + ran_ms, until_ms = now.wall_ms - ran_ms;
  const bool is_start = !std::exchange(has_advanced_, true);  // a long start is no pause
  if (passed_ms - (is_start ? elapsed_ms : 0) > event_pause_min_ms) add({from_ms, until_ms, EventGap::Reason::paused});
  if (passed_ms > ran_ms - set_back_min_ms) return false;
  add({from_ms, until_ms, EventGap::Reason::set_back, last});
  return true;
}

void Timeline::insert_earlier_runs(const std::vector<EventGap>& entries, core::WallMs started_ms) {
  std::erase_if(entries_,
                [&](const EventGap& one) { return is_loss(one) && one.last == 0 && one.until_ms == started_ms; });
  const std::vector<EventGap> of_this_run = std::exchange(entries_, entries);
  for (const EventGap& gap : of_this_run) add(gap);
}

void Timeline::begin_isolation(core::WallMs since_ms) {
  add({since_ms, open_end_ms, EventGap::Reason::isolated});
}

void Timeline::end_isolation(core::WallMs at_ms) {
  for (EventGap& gap : entries_)
    if (gap.until_ms == open_end_ms) gap.until_ms = std::max(gap.from_ms, at_ms);
}

void Timeline::add_loss(const EventGap& gap) {
  if (std::ranges::none_of(entries_, [&](const EventGap& one) { return is_loss(one) && one.last == gap.last; }))
    add(gap);
}

void Timeline::add_lost_block(const store::EventSpan& span) {
  if (entries_.empty() || !is_loss(entries_.back()) || entries_.back().last == 0 ||
      entries_.back().last + 1 != span.first)
    return add({span.from_ms, span.until_ms, EventGap::Reason::not_stored, span.last});
  EventGap& gap = entries_.back();
  gap = {std::min(gap.from_ms, span.from_ms), std::max(gap.until_ms, span.until_ms), gap.reason, span.last};
}

void Timeline::add(const EventGap& gap) {
  entries_.push_back(gap);
  keep_limits();
}

void Timeline::keep_limits() {
  if (std::cmp_greater(std::ranges::count_if(entries_, is_set_back), timeline_set_backs_max))
    entries_.erase(std::ranges::find_if(entries_, is_set_back));
  if (entries_.size() <= timeline_entries_max) return;
  // Forgetting a gap would claim that the node ran then.
  const auto older = std::ranges::adjacent_find(
      entries_, [](const EventGap& a, const EventGap& b) { return !is_set_back(a) && !is_set_back(b); });
  if (older == entries_.end()) return;
  EventGap& newer = *std::next(older);
  newer = {std::min(older->from_ms, newer.from_ms), std::max(older->until_ms, newer.until_ms),
           is_interruption(newer) ? newer.reason : older->reason, std::max(older->last, newer.last)};
  entries_.erase(older);
}

std::optional<std::uint64_t> Timeline::last_before_set_back() const {
  const auto found = std::find_if(entries_.rbegin(), entries_.rend(), is_set_back);
  return found == entries_.rend() ? std::nullopt : std::optional(found->last);
}

/// Skips the times before a step back, once an event after it has been dropped.
std::size_t Timeline::first_entry_within(const store::EventReach& reach) const {
  std::size_t index = entries_.size();
  while (index > 0 && !(is_set_back(entries_[index - 1]) && entries_[index - 1].last + 1 < reach.first)) --index;
  return index;
}

core::WallMs Timeline::kept_since(const store::EventReach& reach) const {
  core::WallMs since_ms = std::min(reach.since_ms, now_.wall_ms);
  for (std::size_t index = first_entry_within(reach); index < entries_.size(); ++index)
    if (is_set_back(entries_[index])) since_ms = std::min(since_ms, entries_[index].until_ms);
  return since_ms;
}

std::vector<EventGap> Timeline::gaps(const store::EventReach& reach) const {
  const auto first = std::next(entries_.begin(), static_cast<std::ptrdiff_t>(first_entry_within(reach)));
  std::vector<EventGap> out;
  std::remove_copy_if(first, entries_.end(), std::back_inserter(out), is_set_back);
  if (std::any_of(first, entries_.end(), is_set_back)) {  // otherwise no time has passed twice
    core::WallMs from_ms = reach.since_ms, floor_ms = reach.since_ms;
    for (auto entry = first; entry != entries_.end(); ++entry) {
      if (!is_interruption(*entry)) continue;
      remove_recorded_time(out, from_ms, entry->from_ms);
      if (is_set_back(*entry)) floor_ms = 0;
      from_ms = std::max(floor_ms, entry->until_ms);
    }
    remove_recorded_time(out, from_ms, std::numeric_limits<core::WallMs>::max());
  }
  std::erase_if(out, [this](const EventGap& gap) { return gap.from_ms > now_.wall_ms; });
  for (EventGap& gap : out) gap.until_ms = std::min(gap.until_ms, now_.wall_ms);
  std::ranges::stable_sort(out, {}, &EventGap::from_ms);
  out.erase(std::unique(out.begin(), out.end()), out.end());  // a step forward may have passed over an earlier gap
  return out;
}

std::vector<std::uint64_t> Timeline::lost_numbers() const {
  std::vector<std::uint64_t> out;
  for (const EventGap& gap : entries_)
    if (!is_set_back(gap) && gap.last != 0) out.push_back(gap.last);
  return out;
}

store::EventExpiry Timeline::expiry() const {
  store::EventExpiry out{.none_after = std::numeric_limits<std::uint64_t>::max(), .now_ms = now_.wall_ms};
  core::WallMs left_ms = store::event_retention.count(), until_ms = now_.wall_ms;
  auto entry = entries_.rbegin();
  for (; entry != entries_.rend(); ++entry) {
    if (!is_interruption(*entry)) continue;
    const core::WallMs ran_ms = std::max<core::WallMs>(until_ms - entry->until_ms, 0);
    if (ran_ms >= left_ms) break;
    left_ms -= ran_ms;
    until_ms = entry->from_ms;
    if (is_set_back(*entry)) out.none_after = entry->last;
  }
  out.before_ms = until_ms - left_ms;
  entry = std::find_if(entry, entries_.rend(), is_set_back);
  if (entry != entries_.rend()) out.all_until = entry->last;
  return out;
}

}  // namespace muster::app
