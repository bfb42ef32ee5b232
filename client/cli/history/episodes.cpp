#include "client/cli/history/episodes.hpp"

#include <algorithm>
#include <set>

#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

std::string ids_of(const TimedEvents& events) {
  std::vector<std::string> ids;
  ids.reserve(events.size());
  for (const TimedEvent& one : events) ids.push_back(one.event["id"].text(one.event["absent_id"].text()));
  return few_names(ids);
}

std::string service_in(const TimedEvent& one) {
  return shown_service(one.event["service"].text());
}

/// The arrivals and departures that somebody has wanted. A return after a failure is part of its outage.
TimedEvents planned_moves(const TimedEvents& events) {
  TimedEvents out;
  std::set<std::string> failed;
  for (const TimedEvent& one : events) {
    const Document& event = one.event;
    if (event["old_status"] && !event["new_status"]) {
      if (event["cause"].is("cancelled") && failure_remark(event).empty()) {
        out.push_back(one);
      } else if (!is_unexplained(event)) {
        failed.insert(name_of(event));
      }
    } else if (!event["old_status"] && event["new_status"] && failed.erase(name_of(event)) == 0) {
      out.push_back(one);
    }
  }
  return out;
}

/// An arrival replaces an instance that leaves at about that time, unless the two have rather arrived together.
void add_moves(const TimedEvents& burst, std::vector<Episode>& out) {
  std::multimap<Moment, Document> arrivals;
  for (const auto& [at, event] : burst)
    if (event["new_status"]) arrivals.emplace(at, event);
  std::map<std::string, Moment> arrived;
  TimedEvents replaced, replacing, removed, added;
  for (const auto& [at, event] : burst) {
    if (event["new_status"]) {
      arrived[event["id"].text()] = at;
      continue;
    }
    Moment earliest = at - episode_pause;
    if (const auto own = arrived.find(event["id"].text()); own != arrived.end())
      earliest = std::max(earliest, own->second + (at - own->second) / 2);
    const auto next = arrivals.upper_bound(earliest);
    if (next == arrivals.end() || next->first > at + episode_pause) {
      removed.push_back({at, event});
      continue;
    }
    replaced.push_back({at, event});
    replacing.push_back({next->first, next->second});
    arrivals.erase(next);
  }
  for (const auto& [at, event] : arrivals) added.push_back({at, event});
  const std::string service = service_in(burst.front());
  if (!added.empty()) out.push_back({added.front().from, added.back().from, "registered", service, ids_of(added)});
  if (!removed.empty())
    out.push_back({removed.front().from, removed.back().from, "deregistered", service, ids_of(removed)});
  if (replaced.empty()) return;
  std::ranges::stable_sort(replacing, {}, &TimedEvent::from);
  const std::string before = ids_of(replaced);
  const std::string after = ids_of(replacing);
  out.push_back({std::min(replaced.front().from, replacing.front().from),
                 std::max(replaced.back().from, replacing.back().from), "deployment", service,
                 after + (before == after ? " restarted" : " replaced " + before)});
}

/// An id that was UP has a new incarnation: its process has restarted unseen, or has only registered again.
void add_new_incarnations(TimedEvents events, std::vector<Episode>& out) {
  std::erase_if(events, [](const TimedEvent& one) {
    return !one.event["old_status"].is("UP") || !is_one_of(one.event["new_status"].text(), {"UP", "STARTING"}) ||
           joined(one.event["changed"]).find("incarnation") == std::string::npos;
  });
  for (const TimedEvents& burst : bursts_of(events, episode_pause, service_in)) {
    out.push_back({burst.front().from, burst.back().from, "registered anew", service_in(burst.front()),
                   ids_of(burst) + ": " + counted(std::ssize(burst), "time") + ", without a deregistration"});
  }
}

/// Drains, preservations and unexplained removals, which state their own reasons.
void add_decisions(TimedEvents events, std::vector<Episode>& out) {
  std::erase_if(events, [](const TimedEvent& one) {
    return !is_one_of(one.event["cause"].text(), {"drained", "undrained", "preservation_began"}) &&
           !is_unexplained(one.event);
  });
  const auto subject_of = [](const TimedEvent& one) -> std::string {
    if (one.event["kind"].is("all")) return "the whole registry";
    return one.event["kind"] ? one.event["kind"].text() + " " + shown_service(one.event["name"].text())
                             : service_in(one);
  };
  const auto key_of = [&](const TimedEvent& one) {
    return joined({one.event["cause"].text(), subject_of(one), one.event["by"].text(),
                   one.event["kind"] ? "" : one.event["reason"].text()},
                  "\n");
  };
  for (const TimedEvents& burst : bursts_of(events, episode_pause, key_of)) {
    const Document& first = burst.front().event;
    out.push_back({burst.front().from, burst.back().from, event_words(first), subject_of(burst.front()),
                   joined({joined({ids_of(burst), by_text(first)}), first["reason"].text()}, ": ")});
  }
}

}  // namespace

bool is_unexplained(const Document& event) {
  if (finding_of(event) == "cause_unknown") return true;
  return event["old_status"] && !event["new_status"] &&
         !is_one_of(event["cause"].text(), {"cancelled", "expired", "preservation_expired", "preservation_released"});
}

std::string few_names(const std::vector<std::string>& names) {
  constexpr std::size_t shown_max = 3;
  std::set<std::string> seen;
  std::vector<std::string> shown;
  for (const std::string& name : names)
    if (seen.insert(name).second && shown.size() < shown_max) shown.push_back(name);
  return joined(shown) + (seen.size() > shown_max ? " and " + std::to_string(seen.size() - shown_max) + " more" : "");
}

std::vector<Episode> episodes_of(const std::vector<Document>& events, const Document& gaps) {
  TimedEvents timed;
  for (const Document& event : events)
    if (const auto at = moment_of(event["at"])) timed.push_back({*at, event});
  std::ranges::stable_sort(timed, {}, &TimedEvent::from);
  std::vector<Episode> out;
  for (const TimedEvents& burst : bursts_of(planned_moves(timed), episode_pause, service_in)) add_moves(burst, out);
  add_new_incarnations(timed, out);
  add_decisions(timed, out);
  add_outages(timed, out);
  add_node_episodes(timed, gaps, out);
  std::ranges::stable_sort(out, {}, &Episode::from);
  return out;
}

}  // namespace muster::cli
