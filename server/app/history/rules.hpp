#pragma once

#include <algorithm>
#include <chrono>
#include <span>
#include <string>
#include <vector>

#include "proto/v1/wording.hpp"
#include "server/app/history/episodes.hpp"

// What the rules for episodes share. They work on pointers, since one service may have all events.
namespace muster::app::history {

using v1::counted;
using v1::duration_text;
using v1::joined;

/// Events of one kind and subject belong together unless they are further apart than this.
inline constexpr std::chrono::minutes episode_pause{5};
/// The same for the failures of one instance, and for the outages of one service.
inline constexpr std::chrono::hours flap_pause{1};
/// Spring reports DOWN while it drains, before it deregisters.
inline constexpr std::chrono::seconds shutdown_max{120};

template <class Item>
using Burst = std::span<const Item* const>;
using EventList = std::vector<const InstanceEvent*>;

/// Groups the items of one key, and begins a new group after each pause. The items must be ordered by `from`.
template <class Item, class KeyOf, class Take>
void for_each_burst(std::vector<const Item*> items, std::chrono::milliseconds pause, KeyOf key_of, Take take) {
  std::stable_sort(items.begin(), items.end(), [&](const Item* a, const Item* b) { return key_of(*a) < key_of(*b); });
  std::size_t first = 0;
  for (std::size_t at = 1; at <= items.size(); ++at) {
    if (at < items.size() && key_of(*items[at]) == key_of(*items[first]) &&
        items[at]->from - items[at - 1]->from <= pause)
      continue;
    take(Burst<Item>(items).subspan(first, at - first));
    first = at;
  }
}

template <class Items, class KeyOf>
std::uint32_t count_distinct(const Items& items, KeyOf key_of) {
  std::vector<decltype(key_of(items.front()))> keys;
  keys.reserve(items.size());
  for (const auto& item : items) keys.push_back(key_of(item));
  std::sort(keys.begin(), keys.end());
  return static_cast<std::uint32_t>(std::unique(keys.begin(), keys.end()) - keys.begin());
}

/// Joins the names of the first three distinct keys, and counts the others.
template <class Items, class KeyOf, class NameOf>
std::string few_names(const Items& items, KeyOf key_of, NameOf name_of_key) {
  constexpr std::size_t shown_max = 3;
  std::vector<std::string> shown;
  for (auto item = items.begin(); item != items.end() && shown.size() < shown_max; ++item) {
    std::string name(name_of_key(key_of(*item)));
    if (std::ranges::find(shown, name) == shown.end()) shown.push_back(std::move(name));
  }
  const std::size_t more = count_distinct(items, key_of) - shown.size();
  return joined(shown) + (more > 0 ? " and " + std::to_string(more) + " more" : "");
}

/// The events of one service, and the episodes that the rules have made of them so far.
struct ServiceEvents {
  const Texts& texts;
  Text name;
  std::span<InstanceEvent> events;  ///< ordered by time
  EventList by_instance = {};
  std::vector<Episode> episodes = {};

  std::size_t place_of(const InstanceEvent* event) const { return static_cast<std::size_t>(event - events.data()); }
  /// Passes the events of each instance, ordered by time.
  template <class Take>
  void for_each_instance(Take take) const {
    for (auto first = by_instance.begin(); first != by_instance.end();) {
      const auto end = std::find_if(first, by_instance.end(), [&](const auto* one) { return one->id != (*first)->id; });
      take(Burst<InstanceEvent>(first, end));
      first = end;
    }
  }
  /// The events after one time and before another.
  std::span<const InstanceEvent> between(Moment after, Moment before) const {
    const auto first = std::ranges::upper_bound(events, after, {}, &InstanceEvent::from);
    return {first, std::ranges::lower_bound(first, events.end(), before, {}, &InstanceEvent::from)};
  }
  std::string ids_of(Burst<InstanceEvent> burst) const;
  /// Adds an episode whose text is the ids. The reference is valid until the next one is added.
  Episode& add(Burst<InstanceEvent> burst, std::string_view kind);
};

/// Repeated failures, of one instance or of several.
struct Loop {
  std::size_t episode = 0;  ///< its place among those of the service
  bool is_crashing = false;
};

/// Adds arrivals, departures and deployments. Returns for each event whether it is part of a deployment.
std::vector<bool> add_deployments(ServiceEvents& service);
/// Names the deployment that has brought a crash loop, in both episodes.
void name_deployments_of_loops(ServiceEvents& service, const std::vector<Loop>& loops);
/// Adds drains and unexplained removals, which state their own reasons.
void add_decisions(ServiceEvents& service, const std::vector<bool>& is_deployed);
/// Adds the times in which the service had no own instance that worked, or needed its reserve. The events must be
/// ordered by time, and may begin before the period. `present` is null if the registry shows nothing of the kind.
void add_outages(ServiceEvents& service, std::span<const OutageEvent> events, const PresentOutage* present,
                 const Coverage& coverage);
void add_registry_episodes(const std::vector<RegistryEvent>& events, const Coverage& coverage,
                           std::vector<Episode>& out);

}  // namespace muster::app::history
