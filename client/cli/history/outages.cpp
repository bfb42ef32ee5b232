#include <algorithm>
#include <memory>

#include "client/cli/history/downtime.hpp"
#include "client/cli/history/reading.hpp"
#include "client/cli/history/rules.hpp"

// The nodes say when an outage or a failover of a service begins and ends. These rules pair the events, and sum up.
namespace muster::cli::history {
namespace {

/// One outage, or one failover.
struct Interval {
  Moment from = {};
  Moment until = {};      ///< the end of the period, if it is open
  Moment confirmed = {};  ///< when it was last said to have begun
  bool is_failover = false;
  bool is_open = true;
  std::string_view cause = {};
  std::vector<std::string_view> reserves = {};
  std::string_view ending = {};  ///< the finding of its end
};

bool is_abandonment(std::string_view ending) {
  return is_one_of(ending, {"retired", "forgotten"});
}

class OutageRules {
 public:
  OutageRules(const Texts& texts, const Coverage& coverage, std::span<const InstanceEvent> of_instances)
      : texts_(texts), coverage_(coverage), of_instances_(of_instances) {}

  /// Outages and failovers in the order of their beginnings.
  std::vector<Interval> intervals_in(std::span<const OutageEvent> events) const;
  Downtime downtime_of(std::span<const Interval> run) const;

 private:
  /// The events of instances after one time and before another.
  std::span<const InstanceEvent> between(Moment after, Moment before) const;
  std::string_view cause_of(const OutageEvent& beginning) const;
  void close_if_end_was_missed(Interval& open, Moment before) const;
  void take(const OutageEvent& event, std::vector<Interval>& intervals) const;

  const Texts& texts_;
  const Coverage& coverage_;
  std::span<const InstanceEvent> of_instances_;
};

std::span<const InstanceEvent> OutageRules::between(Moment after, Moment before) const {
  const auto first = std::ranges::upper_bound(of_instances_, after, {}, &InstanceEvent::from);
  return {first, std::ranges::lower_bound(first, of_instances_.end(), before, {}, &InstanceEvent::from)};
}

/// A report of DOWN may turn out to be the first step of a shutdown.
std::string_view OutageRules::cause_of(const OutageEvent& beginning) const {
  const std::string_view cause = texts_.view(beginning.finding);
  if (cause != "reported_down") return cause;
  for (const InstanceEvent& one : between(beginning.from - std::chrono::milliseconds(1), beginning.from + shutdown_max))
    if (one.cause == Cause::cancelled && one.before == Listing::down && !one.has_remark) return "deregistered";
  return cause;
}

/// A node that was away may never record the end. The first recovery of an instance then stands for it.
void OutageRules::close_if_end_was_missed(Interval& open, Moment before) const {
  const auto gap = std::ranges::find_if(coverage_.of_node, [&](const Gap& one) { return one.until >= open.confirmed; });
  if (gap == coverage_.of_node.end() || open.cause == "too_few") return;
  const auto later = between(std::max(open.confirmed, gap->from), before);
  const auto recovery = std::ranges::find_if(later, &InstanceEvent::recovers);
  if (recovery == later.end()) return;
  open.until = recovery->from;
  open.is_open = false;
}

/// Applies an event to the outages, or to the failovers. An end also tells of its beginning.
void OutageRules::take(const OutageEvent& event, std::vector<Interval>& intervals) const {
  const std::optional<Moment> began = event.is_end ? event.began_at : event.from;
  const auto is_open = [&] { return !intervals.empty() && intervals.back().is_open; };
  if (began && is_open()) close_if_end_was_missed(intervals.back(), *began);
  if (!is_open()) {
    if (!began || (!intervals.empty() && *began < intervals.back().until)) return;  // it has been told already
    intervals.push_back({.from = std::min(*began, event.from), .is_failover = event.is_failover});
  }
  Interval& open = intervals.back();
  if (event.served_by != Text::none) open.reserves.push_back(texts_.view(event.served_by));
  if (!event.is_end) {
    open.confirmed = event.from;
    if (open.cause.empty()) open.cause = cause_of(event);
    return;
  }
  const Moment earliest = intervals.size() > 1 ? intervals[intervals.size() - 2].until : Moment::min();
  if (began) open.from = std::min(open.from, std::max(*began, earliest));
  open.until = event.from;
  open.is_open = false;
  open.ending = texts_.view(event.finding);
}

std::vector<Interval> OutageRules::intervals_in(std::span<const OutageEvent> events) const {
  std::vector<Interval> outages, failovers;
  for (const OutageEvent& event : events) {
    const bool is_first_return = texts_.view(event.finding) == "no_own";  // it has lived on its reserve from the start
    if (is_first_return) take({.from = event.from, .is_failover = true}, failovers);
    take(event, event.is_failover ? failovers : outages);
    // From then on, living on the reserve is the normal state of the service.
    if (!event.is_failover && is_abandonment(texts_.view(event.finding)))
      take({.from = event.from, .finding = event.finding, .is_failover = true, .is_end = true}, failovers);
  }
  // A service that was taken away on purpose had no outage.
  std::erase_if(outages, [](const Interval& one) {
    return is_abandonment(one.ending) && (one.cause.empty() || is_planned(one.cause));
  });
  outages.insert(outages.end(), failovers.begin(), failovers.end());
  const Moment end = std::min(coverage_.until.value_or(Moment::max()), current_moment());
  for (Interval& one : outages) {
    if (one.is_open) close_if_end_was_missed(one, Moment::max());
    if (one.is_open) one.until = std::max(one.from, end);
  }
  std::ranges::stable_sort(outages, {}, &Interval::from);
  return outages;
}

Downtime OutageRules::downtime_of(std::span<const Interval> run) const {
  Downtime sum;
  std::vector<const Interval*> outages, failovers;
  for (const Interval& one : run) {
    (one.is_failover ? failovers : outages).push_back(&one);
    (one.is_failover ? sum.is_on_reserve : sum.is_out) = one.is_open;
    (one.is_failover ? sum.shared : sum.out) += one.until - one.from;
    for (const std::string_view name : one.reserves) sum.add_reserve(name);
    sum.is_rough = sum.is_rough || is_interrupted(coverage_.gaps, one.from, one.until);
    sum.has_lost_reserve = sum.has_lost_reserve || one.ending == "reserve_lost";
  }
  if (const std::string_view ending = std::ranges::max(run, {}, &Interval::until).ending; is_abandonment(ending))
    sum.abandoned_as = ending;
  sum.outages = std::ssize(outages);
  sum.failovers = std::ssize(failovers);
  for (const Interval* one : outages.empty() ? failovers : outages) sum.add_cause(one->cause);
  for (const Interval* outage : outages) {
    Downtime::Length rest = outage->until - outage->from;
    for (auto other = std::ranges::upper_bound(failovers, outage->from, {}, &Interval::until);
         other != failovers.end() && (*other)->from < outage->until; ++other) {
      const auto both = std::min(outage->until, (*other)->until) - std::max(outage->from, (*other)->from);
      sum.on_reserve += both;
      sum.shared -= both;
      rest -= both;
    }
    if (is_one_of(outage->cause, {"no_response", "preserved"})) {
      sum.on_silent += rest;
      const auto is_removal = [](const InstanceEvent& one) {
        return one.before == Listing::up && one.after != Listing::up;
      };
      if (std::ranges::any_of(between(outage->from, outage->until), is_removal)) sum.has_lost_silent = true;
    } else if (!outage->cause.empty()) {
      sum.unserved += rest;
    }
  }
  return sum;
}

/// Begins a new group where nothing has lasted for longer than `pause`.
std::vector<std::span<const Interval>> groups_of(std::span<const Interval> intervals, std::chrono::milliseconds pause) {
  std::vector<std::span<const Interval>> out;
  Moment reach;
  for (const Interval& one : intervals) {
    if (out.empty() || one.from - reach > pause) out.emplace_back(&one, 0);
    out.back() = {out.back().data(), out.back().size() + 1};
    reach = std::max(reach, one.until);
  }
  return out;
}

}  // namespace

void add_outages(ServiceEvents& service, std::span<const OutageEvent> events, const Coverage& coverage) {
  if (events.empty()) return;
  const OutageRules rules(service.texts, coverage, service.events);
  const std::string subject = service.texts[events.front().service];
  const auto add_failback = [&](const Interval& failover) {
    const auto downtime = std::make_shared<const Downtime>(rules.downtime_of({&failover, 1}));
    service.episodes.push_back({.from = failover.until,
                                .until = failover.until,
                                .kind = "failback",
                                .subject = subject,
                                .text = failback_text(*downtime),
                                .downtime = downtime});
  };
  const std::vector<Interval> all = rules.intervals_in(events);
  std::vector<Interval> told;
  for (const auto together : groups_of(all, {})) {
    if (std::ranges::max(together, {}, &Interval::until).until < coverage.since) continue;
    for (const Interval& one : together) {
      if (one.ending == "no_own") {
        add_failback(one);
      } else {
        told.push_back(one);
      }
    }
  }
  for (const auto run : groups_of(told, flap_pause)) {
    const auto downtime = std::make_shared<const Downtime>(rules.downtime_of(run));
    Moment last_event;
    const Interval* last_failover = nullptr;
    for (const Interval& one : run) {
      last_event = std::max(last_event, one.is_open ? one.from : one.until);
      if (one.is_failover) last_failover = &one;
    }
    service.episodes.push_back({.from = run.front().from,
                                .until = last_event,
                                .kind = last_failover != nullptr ? "failover" : "outage",
                                .subject = subject,
                                .text = downtime_text(*downtime),
                                .downtime = downtime,
                                .is_problem = downtime->outages > 0 || downtime->abandoned_as.empty(),
                                .is_open = downtime->is_out || downtime->is_on_reserve});
    if (last_failover != nullptr && !last_failover->is_open && last_failover->ending.empty())
      add_failback(*last_failover);
  }
}

}  // namespace muster::cli::history
