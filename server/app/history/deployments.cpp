#include <algorithm>
#include <map>
#include <numeric>

#include "server/app/history/rules.hpp"

namespace muster::app::history {
namespace {

/// Versions that first appear this close together were started side by side.
constexpr std::chrono::minutes side_by_side_max{1};

/// Whether the event alone is a replacement: the id has another version, or has restarted while it was drained.
bool replaces_itself(const InstanceEvent& event) {
  return event.previous_version != Text::none ||
         (event.is_new_incarnation && event.before == Listing::out_of_service && event.after != Listing::absent);
}

/// The arrivals, departures and replacements that somebody has wanted. A return after a failure is part of that,
/// unless it brings another version.
EventList planned_moves(ServiceEvents& service) {
  EventList out;
  service.for_each_instance([&](Burst<InstanceEvent> events) {
    const InstanceEvent* failed = nullptr;
    const InstanceEvent* left = nullptr;
    for (const InstanceEvent* event : events) {
      if (event->leaves()) {
        if (event->cause == Cause::cancelled && !event->has_remark) {
          out.push_back(left = event);
        } else if (!event->is_unexplained) {
          failed = event;
        }
        continue;
      }
      const bool returns = event->arrives() && failed != nullptr;
      Text& previous_version = service.events[service.place_of(event)].previous_version;
      if (returns) {
        if (event->version != Text::none && failed->version != Text::none && event->version != failed->version)
          previous_version = failed->version;
        failed = nullptr;
      } else if (event->arrives() && left != nullptr && event->from - left->from <= episode_pause) {
        previous_version = Text::none;  // it is paired with a departure, which has that version
      }
      if (replaces_itself(*event) || (event->arrives() && !returns)) out.push_back(event);
    }
  });
  std::ranges::sort(out);
  return out;
}

/// Arrivals in the order of time, each of which can replace one instance.
class Arrivals {
 public:
  explicit Arrivals(EventList events) : events_(std::move(events)), skip_(events_.size() + 1) {
    std::iota(skip_.begin(), skip_.end(), 0U);
  }

  /// Takes the first that is later than `after`, and not later than `until`.
  const InstanceEvent* take(Moment after, Moment until) {
    auto at =
        static_cast<std::size_t>(std::ranges::upper_bound(events_, after, {}, &InstanceEvent::from) - events_.begin());
    for (; skip_[at] != at; at = skip_[at]) skip_[at] = skip_[skip_[at]];
    if (at == events_.size() || events_[at]->from > until) return nullptr;
    ++skip_[at];
    return events_[at];
  }

  /// Returns those that were not taken, and frees the memory.
  EventList release() {
    EventList out;
    for (std::size_t at = 0; at < events_.size(); ++at)
      if (skip_[at] == at) out.push_back(events_[at]);
    *this = Arrivals(EventList());
    return out;
  }

 private:
  EventList events_;
  std::vector<std::uint32_t> skip_;  ///< for one that is taken, a later place at which to go on looking
};

struct Replacement {
  const InstanceEvent* left = nullptr;
  const InstanceEvent* came = nullptr;  ///< the same event, if the id stayed registered

  Text old_version() const { return came->previous_version != Text::none ? came->previous_version : left->version; }
};

std::string versions_text(const ServiceEvents& service, const std::vector<Text>& versions) {
  return few_names(
      versions, [](Text version) { return version; }, [&](Text version) { return service.texts[version]; });
}

/// All replacements have brought the same version.
void add_deployment(ServiceEvents& service, std::span<const Replacement> replacements) {
  const Text version = replacements.front().came->version;
  EventList came, stayed, left, successors;
  came.reserve(replacements.size());
  std::vector<Text> earlier;
  bool has_restarts = false;
  for (const Replacement& one : replacements) {
    came.push_back(one.came);
    if (one.left->id == one.came->id) {
      stayed.push_back(one.came);
      has_restarts = has_restarts || one.came->arrives() || one.came->is_new_incarnation;
    } else {
      left.push_back(one.left);
      successors.push_back(one.came);
    }
    if (one.old_version() != version && one.old_version() != Text::none) earlier.push_back(one.old_version());
  }
  for (EventList* events : {&came, &stayed, &successors}) std::ranges::sort(*events);
  Episode& episode = service.add(came, "deployment");
  episode.from = std::min(episode.from, replacements.front().left->from);
  episode.until = std::max(episode.until, replacements.back().left->from);
  const char* const verb = has_restarts ? " restarted" : " changed in place";
  episode.text = joined({stayed.empty() ? "" : service.ids_of(stayed) + verb,
                         left.empty() ? "" : service.ids_of(successors) + " replaced " + service.ids_of(left)},
                        "; ");
  episode.version = version;
  if (!earlier.empty()) {
    episode.previous_version = earlier.front();
    const std::string brought = version == Text::none ? "no version" : service.texts[version];
    episode.text = versions_text(service, earlier) + " \u2192 " + brought + "; " + episode.text;
  } else if (version != Text::none) {
    episode.text += ", version " + service.texts[version];
  }
}

void add_unpaired(ServiceEvents& service, const EventList& events, std::string_view kind) {
  if (events.empty()) return;
  std::vector<Text> versions;
  for (const InstanceEvent* event : events)
    if (event->version != Text::none) versions.push_back(event->version);
  Episode& episode = service.add(events, kind);
  if (!versions.empty()) episode.text += ", version " + versions_text(service, versions);
}

/// Pairs each departure with the return of its id, in both directions. Nothing has replaced an instance that runs
/// again.
std::map<const InstanceEvent*, const InstanceEvent*> returns_in(Burst<InstanceEvent> burst) {
  std::map<const InstanceEvent*, const InstanceEvent*> out;
  std::map<Text, const InstanceEvent*> absent;
  for (const InstanceEvent* event : burst) {
    if (event->leaves()) absent[event->id] = event;
    if (!event->arrives()) continue;
    const auto left = absent.extract(event->id);
    if (!left || replaces_itself(*event) || event->from - left.mapped()->from > episode_pause) continue;
    out.insert({{left.mapped(), event}, {event, left.mapped()}});
  }
  return out;
}

/// An arrival replaces an instance that leaves at about that time, unless the two have rather arrived together.
void add_moves(ServiceEvents& service, Burst<InstanceEvent> burst, std::vector<bool>& is_deployed) {
  const auto returns = returns_in(burst);
  EventList new_ones, removed;
  for (const InstanceEvent* event : burst)
    if (event->arrives() && !replaces_itself(*event) && !returns.contains(event)) new_ones.push_back(event);
  Arrivals arrivals(std::move(new_ones));
  std::map<Text, Moment> arrived;
  std::vector<Replacement> replacements;
  replacements.reserve(burst.size());  // growing would copy it
  for (const InstanceEvent* event : burst) {
    if (!event->leaves()) {
      if (replaces_itself(*event)) replacements.push_back({event, event});
      if (event->arrives()) arrived[event->id] = event->from;
      continue;
    }
    Moment earliest = event->from - episode_pause;
    if (const auto own = arrived.extract(event->id))
      earliest = std::max(earliest, own.mapped() + (event->from - own.mapped()) / 2);
    if (const auto own = returns.find(event); own != returns.end()) {
      replacements.push_back({event, own->second});
    } else if (const InstanceEvent* next = arrivals.take(earliest, event->from + episode_pause)) {
      replacements.push_back({event, next});
    } else {
      removed.push_back(event);
    }
  }
  add_unpaired(service, arrivals.release(), "registered");
  add_unpaired(service, removed, "deregistered");
  for (const Replacement& one : replacements)
    is_deployed[service.place_of(one.left)] = is_deployed[service.place_of(one.came)] = true;
  // A rollback is a deployment of its own, however soon it follows.
  const auto version_of = [](const Replacement& one) { return one.came->version; };
  std::ranges::stable_sort(replacements, {}, version_of);
  for (auto first = replacements.begin(); first != replacements.end();) {
    const auto end = std::ranges::upper_bound(replacements, version_of(*first), {}, version_of);
    add_deployment(service, {first, end});
    first = end;
  }
}

/// When a version was first seen in a service, and which one was seen last before it.
struct Debut {
  Moment from = {};
  Text previous = {};
};

/// A rollout that is stuck replaces nothing, so only the new version's first event tells of it.
std::map<Text, Debut> debuts_in(const ServiceEvents& service) {
  std::map<Text, Debut> debuts;
  Text last = Text::none;
  for (const InstanceEvent& event : service.events) {
    if (event.version == Text::none) continue;
    const bool follows = event.arrives() && last != Text::none && event.from - debuts[last].from > side_by_side_max;
    debuts.try_emplace(event.version, Debut{event.from, follows ? last : Text::none});
    last = event.version;
  }
  return debuts;
}

/// The last deployment before the loop that may have brought it. Without a new version, it must be just before.
Episode* deployment_before(const std::vector<Episode*>& deployments, const Episode& loop) {
  Episode* found = nullptr;
  for (Episode* one : deployments) {
    const std::chrono::minutes pause = one->previous_version == Text::none ? episode_pause : flap_pause;
    if (one->version == loop.version && one->from <= loop.from && loop.from <= one->until + pause &&
        (found == nullptr || one->from > found->from))
      found = one;
  }
  return found;
}

}  // namespace

std::vector<bool> add_deployments(ServiceEvents& service) {
  std::vector<bool> is_deployed(service.events.size());
  for_each_burst(
      planned_moves(service), episode_pause, [](const InstanceEvent&) { return 0; },
      [&](Burst<InstanceEvent> burst) { add_moves(service, burst, is_deployed); });
  return is_deployed;
}

void name_deployments_of_loops(ServiceEvents& service, const std::vector<Loop>& loops) {
  if (loops.empty()) return;
  std::map<Text, Debut> debuts = debuts_in(service);
  std::vector<Episode*> deployments;
  for (Episode& one : service.episodes)
    if (one.kind == "deployment") deployments.push_back(&one);
  const auto had_loop_at = [&](Moment time) {
    return std::ranges::any_of(loops, [&](const Loop& other) {
      const Episode& earlier = service.episodes[other.episode];
      return earlier.from < time && time <= earlier.until + episode_pause;
    });
  };
  std::map<Moment, bool> was_looping;
  for (const auto& [place, is_crashing] : loops) {
    Episode& loop = service.episodes[place];
    Episode* const deployment = deployment_before(deployments, loop);
    const Debut rollout =
        deployment != nullptr ? Debut{deployment->from, deployment->previous_version} : debuts[loop.version];
    const bool is_recent =
        deployment != nullptr || (rollout.previous != Text::none && loop.from - rollout.from <= flap_pause);
    // A deployment did not bring what was there before it.
    if (is_recent && !was_looping.contains(rollout.from)) was_looping[rollout.from] = had_loop_at(rollout.from);
    const std::string version = service.texts[loop.version];
    if (!is_recent || was_looping[rollout.from]) {
      if (!version.empty()) loop.text = "version " + version + "; " + loop.text;
      continue;
    }
    const std::string since = is_crashing ? "crashing since" : "failing since";
    std::string change = joined({since, version.empty() ? "a deployment" : "the deployment of", version}, " ");
    if (rollout.previous != Text::none && !version.empty())
      change = joined({service.texts[rollout.previous], "\u2192", version + ";", since, "that deployment"}, " ");
    loop.text = joined({change, loop.text}, ": ");
    loop.previous_version = rollout.previous;
    loop.is_broken = true;
    if (deployment == nullptr || deployment->is_broken) continue;
    deployment->text += is_crashing ? "; repeated crashes followed" : "; repeated failures followed";
    deployment->is_broken = deployment->is_problem = true;
  }
}

}  // namespace muster::app::history
