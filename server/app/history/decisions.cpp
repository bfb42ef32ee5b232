#include <algorithm>
#include <tuple>

#include "server/app/history/rules.hpp"

namespace muster::app::history {
namespace {

/// What has become of a drain.
enum class DrainFate : std::uint8_t { plain, part_of_deployment, open };

std::vector<DrainFate> fates_of_drains(const ServiceEvents& service, const std::vector<bool>& is_deployed) {
  std::vector<DrainFate> fates(service.events.size());
  service.for_each_instance([&](Burst<InstanceEvent> events) {
    EventList drain;  // the events of the one that lasts
    DrainFate fate = DrainFate::plain;
    const auto end_all = [&] {
      for (const InstanceEvent* one : drain) fates[service.place_of(one)] = fate;
      drain.clear();
      fate = DrainFate::plain;
    };
    for (const InstanceEvent* event : events) {
      if (event->before == Listing::up) end_all();  // the node has missed the end
      if (event->cause == Cause::drained || (event->cause == Cause::undrained && !drain.empty()))
        drain.push_back(event);
      if (!drain.empty() && is_deployed[service.place_of(event)]) fate = DrainFate::part_of_deployment;
      const bool is_end = event->cause == Cause::undrained;
      if (event->after == Listing::up || (is_end && event->after != Listing::out_of_service)) {
        end_all();
      } else if (is_end) {
        // Another drain goes on, or the instance is out of service by itself. So only its author's last one has ended.
        const auto own = std::find_if(drain.rbegin(), drain.rend(), [&](const InstanceEvent* one) {
          return one->cause == Cause::drained && one->author == event->author;
        });
        if (own == drain.rend()) continue;
        fates[service.place_of(*own)] = fates[service.place_of(event)] = fate;
        drain.erase(std::next(own).base());
        drain.pop_back();
      }
    }
    for (const InstanceEvent* one : drain) {
      DrainFate& own = fates[service.place_of(one)];
      if (events.back()->after == Listing::absent) {
        own = fate;
      } else if (one->cause == Cause::drained && !one->has_end) {
        own = DrainFate::open;
      }
    }
  });
  return fates;
}

/// Eureka's API can also override a status with UP.
std::string_view kind_of(const InstanceEvent& decision) {
  if (decision.is_unexplained) return "removed";
  if (decision.cause == Cause::drained) return decision.after == Listing::up ? "put in service" : "drained";
  return decision.before == Listing::up ? "override ended" : "drain ended";
}

}  // namespace

void add_decisions(ServiceEvents& service, const std::vector<bool>& is_deployed) {
  EventList decisions;
  for (const InstanceEvent& event : service.events)
    if (event.is_decision()) decisions.push_back(&event);
  if (decisions.empty()) return;
  const std::vector<DrainFate> fates = fates_of_drains(service, is_deployed);
  const auto key_of = [&](const InstanceEvent& one) {
    return std::tuple(kind_of(one), one.reason, fates[service.place_of(&one)]);
  };
  for_each_burst(std::move(decisions), episode_pause, key_of, [&](Burst<InstanceEvent> burst) {
    const InstanceEvent& first = *burst.front();
    const DrainFate fate = fates[service.place_of(&first)];
    Episode& episode = service.add(burst, kind_of(first));
    episode.text += service.texts.view(first.reason);
    episode.remark = first.reason;
    if (!first.is_unexplained && std::ranges::count(burst, first.address, &InstanceEvent::address) == std::ssize(burst))
      episode.host = first.address;
    episode.is_problem = episode.is_open = fate == DrainFate::open;
    episode.is_detail = fate == DrainFate::part_of_deployment;
  });
}

}  // namespace muster::app::history
