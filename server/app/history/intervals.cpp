#include "server/app/history/intervals.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "proto/model/sorting.hpp"

namespace muster::app::history {
namespace {

class Pairing {
 public:
  Pairing(const ServiceEvents& service, const Coverage& coverage) : service_(service), coverage_(coverage) {}

  void take(const OutageEvent& event, std::vector<Interval>& intervals) const;
  /// Ends the last interval, or adds one, so that `shown` is what lasts. It is what the registry shows.
  void settle(std::vector<Interval>& intervals, std::optional<Interval> shown) const;

 private:
  std::optional<Moment> first_recovery(Moment after, Moment before) const;
  Moment end_of_last_gap(Moment before) const;
  void close_if_end_was_missed(Interval& open, Moment before) const;
  void close_unseen(Interval& open, Moment latest) const;

  const ServiceEvents& service_;
  const Coverage& coverage_;
};

std::optional<Moment> Pairing::first_recovery(Moment after, Moment before) const {
  const auto later = service_.between(after, before);
  const auto recovery = std::ranges::find_if(later, &InstanceEvent::recovers);
  return recovery == later.end() ? std::nullopt : std::optional(recovery->from);
}

/// From then until `before`, the node has watched the service without a break. Earlier, outages may be missing.
Moment Pairing::end_of_last_gap(Moment before) const {
  Moment end;
  for (const Gap& gap : coverage_.of_node)
    if (gap.from < before) end = std::max(end, std::min(gap.until, before));
  return end;
}

/// A node that was away may never record the end. The first recovery of an instance then stands for it.
void Pairing::close_if_end_was_missed(Interval& open, Moment before) const {
  const auto gap = std::ranges::find_if(coverage_.of_node, [&](const Gap& one) { return one.until >= open.confirmed; });
  if (gap == coverage_.of_node.end() || open.is_partial()) return;
  const auto recovery = first_recovery(std::max(open.confirmed, gap->from), before);
  if (!recovery) return;
  open.until = *recovery;
  open.is_open = false;
}

/// Applies an event to the outages, or to the failovers. Its `began_at` counts unless the service has recovered since.
void Pairing::take(const OutageEvent& event, std::vector<Interval>& intervals) const {
  const Finding finding = event.finding;
  const bool had_only_reserves = finding == Finding::no_own;  // that is its normal state, and no failover
  if (had_only_reserves && !event.is_end) return;
  const auto is_open = [&] { return !intervals.empty() && intervals.back().is_open; };
  const Moment claimed = std::min(event.began_at.value_or(event.from), event.from);
  if (is_open() && (event.began_at || !event.is_end))
    close_if_end_was_missed(intervals.back(), std::max(claimed, end_of_last_gap(event.from)));
  const std::size_t closed = intervals.size() - (is_open() ? 1 : 0);
  const Moment last_end = closed > 0 ? intervals[closed - 1].until : Moment::min();
  const Moment known = is_open() ? intervals.back().from : event.from;
  // A partial failover outlasts recoveries, and the recovery that ends an interval may be recorded just before the end.
  const Moment doubted_until = event.is_end && !is_open() ? end_of_last_gap(known) : known;
  const bool is_credible =
      event.began_at && claimed >= last_end && (finding == Finding::too_few || !first_recovery(claimed, doubted_until));
  if (!is_open()) {
    if (event.is_end && !is_credible) {
      const bool is_return = event.is_failover && (finding == Finding::none || had_only_reserves);
      if (is_return && closed > 0 && is_abandonment(intervals.back().ending) && !intervals.back().returned)
        intervals.back().returned = event.from;
      return;
    }
    if (event.from < last_end) return;  // it has been told already
    intervals.push_back(
        {.from = event.from, .kind = event.is_failover ? Interval::Kind::failover : Interval::Kind::outage});
  }
  Interval& open = intervals.back();
  if (is_credible) open.from = std::min(open.from, claimed);
  if (event.served_by != Text::none) open.reserves.push_back(service_.texts.view(event.served_by));
  if (event.is_end) {
    open.until = event.from;
    open.is_open = false;
    open.ending = had_only_reserves ? Finding::none : finding;
  } else {
    open.confirmed = event.from;
    if (open.phases.empty() || event.began_at) open.phases.push_back({event.from, finding});
  }
}

void Pairing::close_unseen(Interval& open, Moment latest) const {
  close_if_end_was_missed(open, latest);
  if (!open.is_open) return;
  const Moment back = end_of_last_gap(latest);
  open.until = std::max(open.from, back >= open.confirmed ? back : latest);
  open.is_open = false;
  open.has_ended_unseen = true;
}

void Pairing::settle(std::vector<Interval>& intervals, std::optional<Interval> shown) const {
  const auto is_open = [&] { return !intervals.empty() && intervals.back().is_open; };
  const bool knows_end = coverage_.present && coverage_.end() == coverage_.now;
  if (shown && shown->from > coverage_.end() && !knows_end) shown.reset();
  if (is_open() && (!shown || shown->from > intervals.back().confirmed)) {
    if (shown || knows_end) {
      close_unseen(intervals.back(), shown ? shown->from : coverage_.now);
    } else {
      close_if_end_was_missed(intervals.back(), Moment::max());
    }
  }
  if (shown && !is_open()) {
    if (!intervals.empty()) shown->from = std::max(shown->from, intervals.back().until);
    shown->phases.front().from = shown->from;
    intervals.push_back(std::move(*shown));
  } else if (shown && knows_end) {
    Interval& open = intervals.back();
    open.from = std::max(shown->from, intervals.size() > 1 ? intervals.end()[-2].until : Moment::min());
    // No event tells that a stopped service has begun to start.
    const Finding cause = shown->phases.front().cause;
    if ((open.phases.back().cause == Finding::deregistered) != (cause == Finding::deregistered) &&
        !open.is_failover()) {
      const auto later = service_.between(open.phases.back().from, Moment::max());
      open.phases.push_back({later.empty() ? open.phases.back().from : later.back().from, cause});
    }
  }
  if (is_open()) intervals.back().until = std::max(intervals.back().from, coverage_.end());
}

std::optional<Interval> shown_interval(const PresentOutage* present, Interval::Kind kind) {
  const bool is_failover = kind == Interval::Kind::failover;
  if (present == nullptr || (is_failover ? !present->failover : !present->outage)) return std::nullopt;
  const Moment from = moment_of(is_failover ? present->failover->since_ms : present->outage->since_ms);
  Interval out{
      .from = from, .kind = kind, .is_unconfirmed = present->is_unconfirmed, .phases = {{from, present->cause}}};
  if (is_failover) out.reserves.push_back(present->failover->served_by);
  return out;
}

/// An instance that shuts down may first report DOWN, or be drained.
void note_shutdowns(Interval& outage) {
  for (auto phase = outage.phases.rbegin(); phase != outage.phases.rend(); ++phase) {
    const bool may_shut_down = phase->cause == Finding::reported_down || is_planned(phase->cause);
    if (may_shut_down && phase != outage.phases.rbegin() && phase[-1].cause == Finding::deregistered &&
        phase[-1].from - phase->from <= shutdown_max)
      phase->cause = Finding::deregistered;
  }
}

/// The times in which all instances were deregistered are stops, and only the rest is an outage.
std::vector<Interval> parts_of(Interval outage) {
  const std::vector<Phase> phases = std::exchange(outage.phases, {});
  if (phases.empty()) return {outage};
  std::vector<Interval> out;
  for (const Phase& phase : phases) {
    const auto kind = phase.cause == Finding::deregistered ? Interval::Kind::stop : Interval::Kind::outage;
    if (out.empty() || out.back().kind != kind) {
      Interval part = outage;
      part.kind = kind;
      if (!out.empty()) {
        Interval& earlier = out.back();
        earlier.until = part.from = std::clamp(phase.from, earlier.from, std::max(earlier.from, outage.until));
        earlier.is_open = earlier.has_ended_unseen = earlier.may_be_hidden = false;
        earlier.ending = kind == Interval::Kind::stop ? Finding::deregistered : Finding::none;
      }
      out.push_back(std::move(part));
    }
    out.back().phases.push_back(phase);
  }
  return out;
}

}  // namespace

std::vector<Interval> intervals_of(const ServiceEvents& service, std::span<const OutageEvent> events,
                                   const PresentOutage* present, const Coverage& coverage) {
  const Pairing pairing(service, coverage);
  std::vector<Interval> outages, failovers;
  for (const OutageEvent& event : events) {
    pairing.take(event, event.is_failover ? failovers : outages);
    // From then on, living on the reserve is the normal state of the service.
    if (!event.is_failover && is_abandonment(event.finding))
      pairing.take({.from = event.from, .finding = event.finding, .is_failover = true, .is_end = true}, failovers);
  }
  pairing.settle(outages, shown_interval(present, Interval::Kind::outage));
  pairing.settle(failovers, shown_interval(present, Interval::Kind::failover));
  if (present != nullptr && present->may_be_hidden && !outages.empty())
    outages.back().may_be_hidden = outages.back().has_ended_unseen;
  std::vector<Interval> out;
  for (Interval& outage : outages) {
    note_shutdowns(outage);
    // A service that was taken away on purpose had no outage. One whose callers have moved to a reserve has not
    // stopped.
    const bool was_taken_away =
        is_abandonment(outage.ending) && std::ranges::all_of(outage.phases, is_planned, &Phase::cause);
    const auto next = std::ranges::lower_bound(failovers, outage.from, {}, &Interval::until);
    const bool had_reserve = next != failovers.end() && next->from <= outage.until;
    for (Interval& part : had_reserve ? std::vector{outage} : parts_of(outage))
      if (!was_taken_away || part.kind == Interval::Kind::stop) out.push_back(std::move(part));
  }
  out.append_range(std::views::as_rvalue(failovers));
  model::stable_sort(out, {}, &Interval::from);
  return out;
}

}  // namespace muster::app::history
