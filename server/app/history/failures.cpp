#include "server/app/history/failures.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "server/app/events/notes.hpp"

namespace muster::app::history {
namespace {

constexpr std::size_t flaps_min = 3;
/// The leases of a dead host end within this time, by default.
constexpr std::chrono::seconds host_pause{90};
/// With the default lease, an instance that a snapshot has brought back is evicted within this time after the start.
constexpr std::chrono::minutes restored_lease_max{3};

InstanceFailure::Kind failure_in(const InstanceEvent& event) {
  using enum InstanceFailure::Kind;
  if (event.before == Listing::absent || event.is_unexplained) return none;
  if (event.cause == Cause::check_failing && event.after == Listing::up) return late;
  if (event.has_remark) return crashed;
  if (event.leaves() && event.cause != Cause::cancelled) return lost;
  if (event.after != Listing::down || event.before == Listing::down || event.cause == Cause::drained) return none;
  return event.is_crash ? crashed : down;
}

/// Whether the instance itself has reported DOWN.
bool is_reported(const InstanceFailure& failure) {
  const Cause cause = failure.decisive->cause;
  return failure.kind == InstanceFailure::Kind::down && !failure.decisive->has_finding &&
         (cause == Cause::changed || cause == Cause::registered || cause == Cause::undrained ||
          cause == Cause::reachable_again);
}

/// Whether the event shows that the instance had recovered before it, as when the node was away then.
/// But after a kill, the snapshot may list a dead instance as UP until it is evicted.
bool follows_unseen_recovery(const InstanceEvent& event, const InstanceFailure& failure, const Gaps& gaps) {
  const auto may_have_restored = [&](const Gap& gap) {
    return gap.reason == Gap::Reason::ended && failure.from <= gap.until && gap.until <= event.from &&
           event.from - gap.until <= restored_lease_max;
  };
  if (failure_in(event) == InstanceFailure::Kind::lost && std::ranges::any_of(gaps, may_have_restored)) return false;
  const bool fails_anew = event.cause == Cause::check_failing && event.from - failure.from > flap_pause;
  return event.before == Listing::up && (!failure.is_called || fails_anew);
}

bool is_recovery(const InstanceEvent& event, const InstanceFailure& failure) {
  if (event.cause == Cause::undrained && failure.kind == InstanceFailure::Kind::late)
    return false;  // its check still times out
  return event.recovers();
}

std::deque<InstanceFailure> failures_of_instance(Burst<InstanceEvent> events, const Gaps& gaps) {
  using enum InstanceFailure::End;
  std::deque<InstanceFailure> out;
  InstanceFailure* open = nullptr;
  for (const InstanceEvent* event : events) {
    if (event->is_of_absent) continue;
    if (open != nullptr && follows_unseen_recovery(*event, *open, gaps)) {
      open->end = up_again;
      open->has_ended_unseen = true;
      open = nullptr;
    }
    if (const InstanceFailure::Kind kind = failure_in(*event); kind != InstanceFailure::Kind::none) {
      if (open == nullptr || open->end != none || event->before == Listing::starting) {
        open = &out.emplace_back(InstanceFailure{event->from, event->from, event, event, kind});
      } else if (kind != InstanceFailure::Kind::lost) {
        open->kind = kind;
        open->decisive = event;
      }
    }
    if (open == nullptr) continue;
    open->is_called = event->after == Listing::up;
    if (event->after == Listing::absent) {
      open->until = event->from;
      open->end = event->is_unexplained ? removed : evicted;
      if (event->cause == Cause::cancelled) open->end = deregistered;
      if (open->end == deregistered && is_reported(*open) && open->until - open->from <= shutdown_max)
        open->kind = InstanceFailure::Kind::none;
    } else if (is_recovery(*event, *open)) {
      open->until = event->from;
      open->end = up_again;
      open = nullptr;
    }
  }
  return out;
}

std::vector<const InstanceFailure*> in_order_of_time(std::vector<const InstanceFailure*> failures) {
  std::sort(failures.begin(), failures.end(), [](const InstanceFailure* a, const InstanceFailure* b) {
    return std::pair(a->from, a->event) < std::pair(b->from, b->event);
  });
  return failures;
}

std::vector<const InstanceFailure*> failures_among(const std::deque<InstanceFailure>& failures) {
  std::vector<const InstanceFailure*> out;
  for (const InstanceFailure& one : failures)
    if (one.kind != InstanceFailure::Kind::none) out.push_back(&one);
  return in_order_of_time(std::move(out));
}

std::pair<Text, Text> instance_of(const InstanceFailure* failure) {
  return {failure->event->service, failure->event->id};
}

/// An id that was UP has a new incarnation: its process has restarted unseen, or has only registered again.
bool is_registered_anew(const InstanceEvent& event) {
  return event.is_new_incarnation && event.before == Listing::up && event.previous_version == Text::none &&
         (event.after == Listing::up || event.after == Listing::starting);
}

}  // namespace

/// Only a host that runs can refuse a connection or send a report. And in a gap, or before the first event, the crash
/// that has led to an eviction is missing.
bool InstanceFailures::may_be_of_host(const InstanceFailure& failure) const {
  return !is_reported(failure) && failure.event->address != Text::none && !lies_in(gaps_, failure.from) &&
         (failure.kind != InstanceFailure::Kind::lost || failure.event->before != Listing::down);
}

std::string InstanceFailures::cause_text(const InstanceFailure& failure) const {
  if (failure.kind == InstanceFailure::Kind::late) return "its check timed out, but it stayed in the lists";
  if (failure.kind == InstanceFailure::Kind::lost) {
    if (lies_in(gaps_, failure.from)) return "its lease ran out, and what led to that is not recorded";
    return failure.decisive->before == Listing::down ? "it was down, and its lease ran out"
                                                     : "it had fallen silent earlier, and its lease ran out";
  }
  if (failure.decisive->reason != Text::none && !failure.decisive->is_decision())
    return texts_[failure.decisive->reason];
  return is_reported(failure) ? "it reported DOWN" : "it went down";
}

std::string InstanceFailures::outcome_of(Burst<InstanceFailure> group) const {
  constexpr std::array<const char*, 5> ends{"", "up again", "evicted", "deregistered", "removed"};
  const auto back = std::ranges::count(group, InstanceFailure::End::up_again, &InstanceFailure::end);
  const InstanceFailure& last = *group.back();
  if (back == 0) {
    if (last.end == InstanceFailure::End::none) return "no recovery is recorded";
    return std::string(ends.at(static_cast<std::size_t>(last.end))) + ", and not up since";
  }
  if (group.size() == 1 && last.has_ended_unseen) return "up again at an unknown time";
  if (group.size() == 1) {
    return (is_interrupted(gaps_, last.from, last.until) ? "up again after at most " : "up again after ") +
           duration_text(last.until - last.from);
  }
  return back == std::ssize(group) ? "up again"
                                   : std::to_string(back) + " of " + std::to_string(group.size()) + " up again";
}

Episode InstanceFailures::episode_of(Burst<InstanceFailure> group, bool with_services) const {
  constexpr std::array<std::string_view, 5> kinds{"", "late", "crashed", "lost", "down"};
  const InstanceFailure& first = *group.front();
  const std::uint32_t instances = count_distinct(group, instance_of);
  const std::string names = few_names(group, instance_of, [&](std::pair<Text, Text> key) {
    return with_services ? instance_label(texts_[key.first], texts_[key.second]) : texts_[key.second];
  });
  const std::string repeats = instances == 1 && group.size() > 1 ? ", " + counted(std::ssize(group), "time") : "";
  const bool has_one_version =
      count_distinct(group, [](const InstanceFailure* one) { return one->event->version; }) == 1;
  return {
      .from = first.from,
      .until = std::ranges::max(group, {}, &InstanceFailure::until)->until,
      .kind = with_services ? "failures on host" : kinds.at(static_cast<std::size_t>(first.kind)),
      .subject = texts_[with_services ? first.event->address : first.event->service],
      .text = names + repeats + (instances == 1 ? ": " : " failed. Last cause: ") + cause_text(*group.back()) + "; " +
              outcome_of(group),
      .service = with_services ? Text::none : first.event->service,
      .version = has_one_version && !with_services ? first.event->version : Text::none,
      .instances = instances,
      .about = with_services ? Episode::About::host : Episode::About::service,
      .is_problem = true,
      .is_open = std::ranges::count(group, InstanceFailure::End::up_again, &InstanceFailure::end) < std::ssize(group)};
}

Episode InstanceFailures::flapping_episode(Burst<InstanceFailure> group) const {
  Episode out = episode_of(group, /*with_services=*/false);
  const bool crashes =
      std::ranges::count(group, InstanceFailure::Kind::crashed, &InstanceFailure::kind) == std::ssize(group);
  const bool may_be_more = is_interrupted(gaps_, out.from - episode_pause, out.until + episode_pause);
  out.kind = "flapping";
  out.text = joined(
      {texts_[group.back()->event->id], crashes ? "crashed" : "failed", may_be_more ? "at least" : "",
       std::to_string(group.size()), "times. Last cause:", cause_text(*group.back()) + ";", outcome_of(group.last(1))},
      " ");
  out.is_open = group.back()->end != InstanceFailure::End::up_again;
  return out;
}

void InstanceFailures::add(ServiceEvents& service) {
  std::deque<InstanceFailure> crashes;
  std::vector<Loop> loops;
  EventList anew, anew_in_loops;
  const auto add_loop = [&](Episode episode, Burst<InstanceFailure> group) {
    const bool is_crashing =
        std::ranges::count(group, InstanceFailure::Kind::crashed, &InstanceFailure::kind) == std::ssize(group);
    if (group.size() >= flaps_min) loops.push_back({service.episodes.size(), is_crashing});
    service.episodes.push_back(std::move(episode));
  };
  service.for_each_instance([&](Burst<InstanceEvent> events) {
    const std::deque<InstanceFailure> failures = failures_of_instance(events, gaps_);
    const auto own_loops = std::ssize(service.episodes);
    // Each version has its own count, so that a loop begins with the version that has it.
    const auto version_of = [](const InstanceFailure& one) { return one.event->version; };
    for_each_burst(failures_among(failures), flap_pause, version_of, [&](Burst<InstanceFailure> group) {
      if (group.size() >= flaps_min) return add_loop(flapping_episode(group), group);
      for (const InstanceFailure* one : group)
        (one->kind == InstanceFailure::Kind::crashed ? crashes : waiting_).push_back(*one);
    });
    for (const InstanceEvent* event : events) {
      if (!is_registered_anew(*event)) continue;
      const bool is_in_loop =
          std::any_of(service.episodes.begin() + own_loops, service.episodes.end(), [&](const Episode& loop) {
            return loop.from - episode_pause <= event->from && event->from <= loop.until + episode_pause;
          });
      (is_in_loop ? anew_in_loops : anew).push_back(event);
    }
  });
  const auto same = [](const auto&) { return 0; };
  for_each_burst(failures_among(crashes), episode_pause, same,
                 [&](Burst<InstanceFailure> group) { add_loop(episode_of(group, /*with_services=*/false), group); });
  name_deployments_of_loops(service, loops);
  for (EventList* events : {&anew, &anew_in_loops}) {
    std::ranges::sort(*events);
    for_each_burst(*events, episode_pause, same, [&](Burst<InstanceEvent> burst) {
      Episode& episode = service.add(burst, "registered anew");
      episode.text += ": " + counted(std::ssize(burst), "time") + ", without a deregistration";
      episode.is_detail = events == &anew_in_loops;
    });
  }
}

void InstanceFailures::finish(const std::function<void(Episode)>& take) const {
  std::vector<const InstanceFailure*> silent, rest;
  for (const InstanceFailure* one : failures_among(waiting_)) (may_be_of_host(*one) ? silent : rest).push_back(one);
  const auto host_of = [](const InstanceFailure& one) { return one.event->address; };
  for_each_burst(std::move(silent), host_pause, host_of, [&](Burst<InstanceFailure> group) {
    if (count_distinct(group, instance_of) > 1) return take(episode_of(group, /*with_services=*/true));
    rest.insert(rest.end(), group.begin(), group.end());
  });
  const auto key_of = [](const InstanceFailure& one) { return std::pair(one.kind, one.event->service); };
  for_each_burst(in_order_of_time(std::move(rest)), episode_pause, key_of,
                 [&](Burst<InstanceFailure> group) { take(episode_of(group, /*with_services=*/false)); });
}

}  // namespace muster::app::history
