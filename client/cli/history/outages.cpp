#include <algorithm>
#include <memory>

#include "client/cli/history/downtime.hpp"
#include "client/cli/history/reading.hpp"
#include "client/cli/history/rules.hpp"

// The nodes say when an outage or a failover of a service begins and ends. These rules pair the events, and sum up.
namespace muster::cli::history {
namespace {

/// What a beginning, or a repetition of it, has said.
struct Phase {
  Moment from = {};
  std::string_view cause = {};
};

/// One outage, or one failover.
struct Interval {
  Moment from = {};
  Moment until = {};      ///< the end of the period, if it is open
  Moment confirmed = {};  ///< when it was last said to have begun
  bool is_failover = false;
  bool is_open = true;
  std::vector<Phase> phases = {};  ///< none if only its end is known
  std::vector<std::string_view> reserves = {};
  std::string_view ending = {};         ///< the finding of its end, unless that is the usual return
  std::optional<Moment> returned = {};  ///< of an abandoned failover: when own instances took over after all

  bool is_partial() const { return !phases.empty() && phases.back().cause == "too_few"; }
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
  std::optional<Moment> first_recovery(Moment after, Moment before) const;
  Moment end_of_last_gap(Moment before) const;
  void close_if_end_was_missed(Interval& open, Moment before) const;
  void take(const OutageEvent& event, std::vector<Interval>& intervals) const;
  void add_callers_fate(const Interval& outage, std::span<const Interval* const> failovers, Downtime& sum) const;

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

std::optional<Moment> OutageRules::first_recovery(Moment after, Moment before) const {
  const auto later = between(after, before);
  const auto recovery = std::ranges::find_if(later, &InstanceEvent::recovers);
  return recovery == later.end() ? std::nullopt : std::optional(recovery->from);
}

/// From then until `before`, the node has watched the service without a break. Earlier, outages may be missing.
Moment OutageRules::end_of_last_gap(Moment before) const {
  Moment end;
  for (const Gap& gap : coverage_.of_node)
    if (gap.from < before) end = std::max(end, std::min(gap.until, before));
  return end;
}

/// A node that was away may never record the end. The first recovery of an instance then stands for it.
void OutageRules::close_if_end_was_missed(Interval& open, Moment before) const {
  const auto gap = std::ranges::find_if(coverage_.of_node, [&](const Gap& one) { return one.until >= open.confirmed; });
  if (gap == coverage_.of_node.end() || open.is_partial()) return;
  const auto recovery = first_recovery(std::max(open.confirmed, gap->from), before);
  if (!recovery) return;
  open.until = *recovery;
  open.is_open = false;
}

/// Applies an event to the outages, or to the failovers. Its `began_at` counts unless the service has recovered since.
void OutageRules::take(const OutageEvent& event, std::vector<Interval>& intervals) const {
  const std::string_view finding = texts_.view(event.finding);
  const bool had_only_reserves = finding == "no_own";  // that is its normal state, and no failover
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
      event.began_at && claimed >= last_end && (finding == "too_few" || !first_recovery(claimed, doubted_until));
  if (!is_open()) {
    if (event.is_end && !is_credible) {
      const bool is_return = event.is_failover && (finding.empty() || had_only_reserves);
      if (is_return && closed > 0 && is_abandonment(intervals.back().ending) && !intervals.back().returned)
        intervals.back().returned = event.from;
      return;
    }
    if (event.from < last_end) return;  // it has been told already
    intervals.push_back({.from = event.from, .is_failover = event.is_failover});
  }
  Interval& open = intervals.back();
  if (is_credible) open.from = std::min(open.from, claimed);
  if (event.served_by != Text::none) open.reserves.push_back(texts_.view(event.served_by));
  if (event.is_end) {
    open.until = event.from;
    open.is_open = false;
    open.ending = had_only_reserves ? "" : finding;
  } else {
    open.confirmed = event.from;
    if (open.phases.empty() || event.began_at) open.phases.push_back({event.from, cause_of(event)});
  }
}

std::vector<Interval> OutageRules::intervals_in(std::span<const OutageEvent> events) const {
  std::vector<Interval> outages, failovers;
  for (const OutageEvent& event : events) {
    take(event, event.is_failover ? failovers : outages);
    // From then on, living on the reserve is the normal state of the service.
    if (!event.is_failover && is_abandonment(texts_.view(event.finding)))
      take({.from = event.from, .finding = event.finding, .is_failover = true, .is_end = true}, failovers);
  }
  // A service that was taken away on purpose had no outage.
  std::erase_if(outages, [](const Interval& one) {
    return is_abandonment(one.ending) && std::ranges::all_of(one.phases, is_planned, &Phase::cause);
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

/// Divides the time of an outage by what its callers got.
void OutageRules::add_callers_fate(const Interval& outage, std::span<const Interval* const> failovers,
                                   Downtime& sum) const {
  const auto time_on_reserve = [&](Moment from, Moment until) {
    Downtime::Length length{};
    for (auto other = std::ranges::upper_bound(failovers, from, {}, &Interval::until);
         other != failovers.end() && (*other)->from < until; ++other)
      length += std::min(until, (*other)->until) - std::max(from, (*other)->from);
    return length;
  };
  const Downtime::Length on_reserve = time_on_reserve(outage.from, outage.until);
  sum.on_reserve += on_reserve;
  sum.beside_own -= on_reserve;
  for (std::size_t at = 0; at < outage.phases.size(); ++at) {
    const Phase& phase = outage.phases[at];
    // A node that learns of an outage from its peers does not learn since when the reserve has served.
    const Moment from = at == 0 && failovers.empty() ? outage.from : phase.from;
    const Moment until = at + 1 < outage.phases.size() ? outage.phases[at + 1].from : outage.until;
    if (until <= from) continue;
    const Downtime::Length rest = until - from - time_on_reserve(from, until);
    if (is_one_of(phase.cause, {"no_response", "preserved"})) {
      sum.on_silent += rest;
      const auto is_removal = [](const InstanceEvent& one) {
        return one.before == Listing::up && one.after != Listing::up;
      };
      if (std::ranges::any_of(between(from, until), is_removal)) sum.has_lost_silent = true;
    } else if (!phase.cause.empty()) {
      sum.unserved += rest;
    }
  }
}

Downtime OutageRules::downtime_of(std::span<const Interval> run) const {
  Downtime sum;
  std::vector<const Interval*> outages, failovers;
  for (const Interval& one : run) {
    (one.is_failover ? failovers : outages).push_back(&one);
    (one.is_failover ? sum.is_on_reserve : sum.is_out) = one.is_open;
    (one.is_failover ? sum.beside_own : sum.out) += one.until - one.from;
    for (const std::string_view name : one.reserves) sum.add_reserves(name);
    sum.is_rough = sum.is_rough || is_interrupted(coverage_.gaps, one.from, one.until);
    sum.has_lost_reserve = sum.has_lost_reserve || one.ending == "reserve_lost";
  }
  if (const std::string_view ending = std::ranges::max(run, {}, &Interval::until).ending; is_abandonment(ending))
    sum.abandoned_as = ending;
  sum.outages = std::ssize(outages);
  sum.failovers = std::ssize(failovers);
  for (const Interval* one : outages.empty() ? failovers : outages)
    for (const Phase& phase : one->phases) sum.add_cause(phase.cause);
  for (const Interval* outage : outages) add_callers_fate(*outage, failovers, sum);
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
  const auto add_failback = [&](const Interval& failover, Moment at) {
    const auto downtime = std::make_shared<const Downtime>(rules.downtime_of({&failover, 1}));
    service.episodes.push_back({.from = at,
                                .until = at,
                                .kind = "failback",
                                .subject = subject,
                                .text = failback_text(*downtime),
                                .downtime = downtime});
  };
  const std::vector<Interval> all = rules.intervals_in(events);
  std::vector<Interval> told;
  for (const auto together : groups_of(all, {}))
    if (std::ranges::max(together, {}, &Interval::until).until >= coverage.since)
      told.insert(told.end(), together.begin(), together.end());
  for (const Interval& one : all)
    if (one.returned >= coverage.since) add_failback(one, *one.returned);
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
      add_failback(*last_failover, last_failover->until);
  }
}

}  // namespace muster::cli::history
