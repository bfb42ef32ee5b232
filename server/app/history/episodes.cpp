#include "server/app/history/episodes.hpp"

#include <algorithm>
#include <map>
#include <tuple>

#include "server/app/history/failures.hpp"
#include "server/app/history/rules.hpp"

namespace muster::app::history {
namespace {

/// The list may exceed its limit by this much, so that it is seldom cut. Each cut takes a pass over all episodes.
constexpr std::size_t episodes_surplus_max = 5'000;

void cut_to_limit(Episodes& episodes) {
  std::vector<Episode>& list = episodes.list;
  if (list.size() <= episodes_max) return;
  std::ranges::nth_element(list, list.begin() + episodes_max, std::greater(), [](const Episode& one) {
    return std::tuple(one.is_outage() && one.is_open, one.is_problem, one.from);
  });
  episodes.left_out += static_cast<std::int64_t>(list.size() - episodes_max);
  list.resize(episodes_max);
}

Episode episode_of_split(const SplitEvent& event, const Texts& texts) {
  const bool is_taken_back = event.cause == cause_number("version_taken_back");
  const std::string_view by_operator = event.cause == cause_number("split_set") ? "split" : "split ended";
  return {.from = event.from,
          .until = event.from,
          .kind = is_taken_back ? "taken back" : by_operator,
          .subject = texts[event.service],
          .text = texts[event.text],
          .service = event.service,
          .is_problem = is_taken_back};
}

Text id_in(const InstanceEvent* event) {
  return event->id;
}

/// Removes the events of one service from the front of a list that is ordered by service.
template <class Event>
std::span<Event> take_events_of(Text service, std::span<Event>& events) {
  const std::span<Event> taken{events.begin(), std::ranges::upper_bound(events, service, {}, &Event::service)};
  events = events.subspan(taken.size());
  return taken;
}

}  // namespace

std::string ServiceEvents::ids_of(Burst<InstanceEvent> burst) const {
  return few_names(burst, id_in, [this](Text id) { return texts[id]; });
}

Episode& ServiceEvents::add(Burst<InstanceEvent> burst, std::string_view kind) {
  episodes.push_back({.from = burst.front()->from,
                      .until = burst.back()->from,
                      .kind = kind,
                      .subject = texts[burst.front()->service],
                      .text = ids_of(burst),
                      .service = burst.front()->service,
                      .instances = count_distinct(burst, id_in)});
  return episodes.back();
}

Episodes episodes_of(PackedEvents& events, const Coverage& coverage) {
  std::map<Text, const PresentOutage*> present;
  if (coverage.present)
    for (const PresentOutage& one : *coverage.present) present.emplace(events.add_service(one.service), &one);
  events.texts.seal();
  std::vector<InstanceEvent> all = std::move(events.of_instances);
  const auto by_service = [](const auto& a, const auto& b) {
    return a.service != b.service ? a.service < b.service : a.from < b.from;
  };
  std::stable_sort(all.begin(), all.end(), by_service);
  std::stable_sort(events.of_outages.begin(), events.of_outages.end(), by_service);
  Episodes out;
  const auto take = [&](Episode episode) {
    if (out.list.size() == episodes_max + episodes_surplus_max) cut_to_limit(out);
    const Moment until = episode.is_open ? Moment::max() : episode.until;  // any later gap may hide its end
    episode.is_in_gap = episode.about != Episode::About::registry && is_interrupted(coverage.gaps, episode.from, until);
    out.list.push_back(std::move(episode));
  };
  InstanceFailures failures(events.texts, coverage.gaps);
  std::span<InstanceEvent> of_instances = all;
  std::span<OutageEvent> of_outages = events.of_outages;
  while (!of_instances.empty() || !of_outages.empty() || !present.empty()) {
    Text name = !present.empty()      ? present.begin()->first
                : !of_outages.empty() ? of_outages.front().service
                                      : of_instances.front().service;
    if (!of_instances.empty()) name = std::min(name, of_instances.front().service);
    if (!of_outages.empty()) name = std::min(name, of_outages.front().service);
    ServiceEvents service{.texts = events.texts, .name = name, .events = take_events_of(name, of_instances)};
    service.by_instance.reserve(service.events.size());
    for (const InstanceEvent& event : service.events) service.by_instance.push_back(&event);
    std::sort(service.by_instance.begin(), service.by_instance.end(),
              [](const InstanceEvent* a, const InstanceEvent* b) { return a->id != b->id ? a->id < b->id : a < b; });
    add_decisions(service, add_deployments(service));
    failures.add(service);
    const auto shown = present.extract(name);
    add_outages(service, take_events_of(name, of_outages), shown ? shown.mapped() : nullptr, coverage);
    for (Episode& episode : service.episodes) take(std::move(episode));
  }
  failures.finish(take);
  for (const SplitEvent& event : events.of_splits) take(episode_of_split(event, events.texts));
  std::ranges::stable_sort(events.of_registry, {}, &RegistryEvent::from);
  std::vector<Episode> others;
  add_registry_episodes(events.of_registry, coverage, others);
  for (Episode& episode : others) take(std::move(episode));
  cut_to_limit(out);
  std::ranges::sort(out.list, {},
                    [](const Episode& one) { return std::tie(one.from, one.subject, one.kind, one.text); });
  return out;
}

}  // namespace muster::app::history
