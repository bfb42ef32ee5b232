#include <algorithm>
#include <functional>
#include <memory>

#include "server/app/history/downtime.hpp"
#include "server/app/history/intervals.hpp"

// Sums up the outages, failovers and stops of one service as episodes.
namespace muster::app::history {
namespace {

/// An instance that restarts unnoticed is STARTING for a moment, which is routine.
constexpr std::chrono::seconds quick_restart_max{1};

/// Divides the time of an outage by what its callers got.
void add_callers_fate(const ServiceEvents& service, const Interval& outage, std::span<const Interval* const> failovers,
                      Downtime& sum) {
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
    if (phase.cause == Finding::no_response || phase.cause == Finding::preserved) {
      sum.on_silent += rest;
      const auto is_removal = [](const InstanceEvent& one) {
        return one.before == Listing::up && one.after != Listing::up;
      };
      if (std::ranges::any_of(service.between(from, until), is_removal)) sum.has_lost_silent = true;
    } else if (phase.cause != Finding::none) {
      sum.unserved += rest;
    }
  }
}

Downtime downtime_of(const ServiceEvents& service, std::span<const Interval> run, const Gaps& gaps) {
  Downtime sum;
  std::vector<const Interval*> outages, failovers;
  for (const Interval& one : run) {
    (one.is_failover() ? failovers : outages).push_back(&one);
    (one.is_failover() ? sum.is_on_reserve : sum.is_out) = one.is_open;
    (one.is_failover() ? sum.beside_own : sum.out) += one.until - one.from;
    for (const std::string_view name : one.reserves) sum.add_reserves(name);
    sum.is_rough = sum.is_rough || one.has_ended_unseen || is_interrupted(gaps, one.from, one.until);
    const bool is_failure = !one.phases.empty() && one.phases.front().cause == Finding::failed;
    if (is_failure && is_interrupted(gaps, one.from - time_to_find_failures, one.from)) sum.may_be_older = true;
    sum.has_lost_reserve = sum.has_lost_reserve || one.ending == Finding::reserve_lost;
    sum.is_unconfirmed = one.is_unconfirmed;
    sum.may_be_hidden = sum.may_be_hidden || one.may_be_hidden;
  }
  const Finding ending = std::ranges::max_element(run, {}, &Interval::until)->ending;
  if (is_abandonment(ending) || ending == Finding::deregistered) sum.ending = ending;
  sum.outages = std::ssize(outages);
  sum.failovers = std::ssize(failovers);
  for (const Interval* one : outages.empty() ? failovers : outages)
    for (const Phase& phase : one->phases) sum.add_cause(phase.cause);
  for (const Interval* outage : outages) add_callers_fate(service, *outage, failovers, sum);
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

Episode& add_run(ServiceEvents& service, std::span<const Interval> run, std::string_view kind) {
  Moment last_event;
  for (const Interval& one : run) last_event = std::max(last_event, one.is_open ? one.from : one.until);
  return service.episodes.emplace_back(Episode{.from = run.front().from,
                                               .until = last_event,
                                               .kind = kind,
                                               .subject = service.texts[service.name],
                                               .service = service.name});
}

void add_failback(ServiceEvents& service, const Interval& failover, Moment at) {
  Episode& episode = add_run(service, {&failover, 1}, "failback");
  episode.from = episode.until = at;
  episode.downtime = std::make_shared<const Downtime>(downtime_of(service, {&failover, 1}, {}));
  episode.text = failback_text(*episode.downtime);
}

void add_downtime(ServiceEvents& service, std::span<const Interval> run, const Gaps& gaps) {
  const auto last_failover = std::find_if(run.rbegin(), run.rend(), std::mem_fn(&Interval::is_failover));
  Episode& episode = add_run(service, run, last_failover != run.rend() ? "failover" : "outage");
  const Downtime& downtime = *(episode.downtime = std::make_shared<const Downtime>(downtime_of(service, run, gaps)));
  episode.text = downtime_text(downtime);
  episode.is_open = downtime.is_out || downtime.is_on_reserve;
  const bool is_quick_restart = !episode.is_open && downtime.causes == std::vector{Finding::starting} &&
                                downtime.out + downtime.beside_own < quick_restart_max;
  episode.is_problem = !is_quick_restart && (downtime.outages > 0 || !is_abandonment(downtime.ending));
  if (last_failover != run.rend() && !last_failover->is_open && last_failover->ending == Finding::none &&
      !downtime.may_be_hidden)
    add_failback(service, *last_failover, last_failover->until);
}

/// A stop also tells of the deregistrations that have brought it about.
void add_stops(ServiceEvents& service, std::span<const Interval> stops, bool is_missed, const Gaps& gaps) {
  for (Episode& one : service.episodes) {
    const auto stop = std::ranges::lower_bound(stops, one.until, {}, &Interval::until);
    if (one.kind == "deregistered" && stop != stops.end() && stop->from <= one.until) one.is_detail = true;
  }
  for (const auto run : groups_of(stops, flap_pause)) {
    Episode& episode = add_run(service, run, "stopped");
    episode.is_problem = is_missed && run.back().is_open;
    episode.text = stop_text(downtime_of(service, run, gaps));
  }
}

}  // namespace

void add_outages(ServiceEvents& service, std::span<const OutageEvent> events, const PresentOutage* present,
                 const Coverage& coverage) {
  if (events.empty() && present == nullptr) return;
  std::vector<Interval> known, unconfirmed, stops, told;
  for (Interval& one : intervals_of(service, events, present, coverage)) {
    if (one.returned >= coverage.since) add_failback(service, one, *one.returned);
    if (one.kind != Interval::Kind::stop) {
      (one.is_unconfirmed ? unconfirmed : known).push_back(std::move(one));
    } else if ((one.is_open || is_abandonment(one.ending) ? one.from : one.until) >= coverage.since) {
      stops.push_back(std::move(one));
    }
  }
  for (const auto together : groups_of(known, {})) {
    const auto is_in_period = [&](const Interval& one) { return one.is_open || one.until >= coverage.since; };
    if (std::ranges::any_of(together, is_in_period)) told.append_range(together);
  }
  for (const auto run : groups_of(told, flap_pause)) add_downtime(service, run, coverage.gaps);
  if (!unconfirmed.empty()) add_downtime(service, unconfirmed, {});
  add_stops(service, stops, present != nullptr && present->is_missed, coverage.gaps);
}

}  // namespace muster::app::history
