#include <algorithm>
#include <set>

#include "client/cli/duration.hpp"
#include "client/cli/history/episodes.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

struct Absence {
  Moment from = {};
  Moment until = {};
  std::string node = {};
  bool is_orderly = false;
  bool is_own = false;
  bool is_over = false;
  bool is_rough = false;  ///< this node was away meanwhile, and may have missed the return
};

std::vector<Absence> absences_in(const TimedEvents& events, const Document& gaps) {
  std::set<std::string> stops;
  for (const Document& gap : gaps.items())
    if (gap["reason"].is("stopped")) stops.insert(gap["from"].text());
  std::vector<Absence> out;
  std::map<std::string, std::size_t> open;
  for (const auto& [at, event] : events) {
    const std::string cause = event["cause"].text();
    const std::string node = event["name"].text();
    const Moment from = moment_of(event["away_since"]).value_or(at);
    if (cause == "node_started" && event["away_since"]) {
      out.push_back({from, at, node, stops.contains(event["away_since"].text()), true, true});
      for (const auto& other : open) out[other.second].is_rough = true;
    } else if (is_one_of(cause, {"node_left", "node_unreachable"})) {
      if (open.try_emplace(node, out.size()).second) out.push_back({from, from, node, cause == "node_left"});
    } else if (const auto found = open.find(node);
               found != open.end() && is_one_of(cause, {"node_back", "node_joined"})) {
      out[found->second].until = at;
      out[found->second].is_over = true;
      open.erase(found);
    }
  }
  std::ranges::stable_sort(out, {}, &Absence::from);
  return out;
}

Episode episode_of_absence(const Absence& one) {
  const char* const loss = one.is_own ? "it ended without a shutdown; " : "it died, hung or was cut off; ";
  const char* const back = one.is_rough ? "back after at most " : "back after ";
  const std::string end = one.is_over ? back + duration_text(one.until - one.from) : "no return is recorded";
  return {one.from, one.until, one.is_orderly ? "node shut down" : "node lost", one.node,
          (one.is_orderly ? "" : loss) + end};
}

/// A node that its supervisor starts again at once is back before the others miss it.
void add_quick_restarts(TimedEvents events, std::vector<Episode>& out) {
  std::erase_if(events, [](const TimedEvent& one) { return finding_of(one.event) != "restarted"; });
  const auto node_of = [](const TimedEvent& one) { return one.event["name"].text(); };
  for (const TimedEvents& burst : bursts_of(events, episode_pause, node_of)) {
    out.push_back({burst.front().from, burst.back().from, "node restarted", node_of(burst.front()),
                   counted(std::ssize(burst), "time") + ", and this node recorded no shutdown"});
  }
}

/// Divides orderly restarts into rounds, in each of which a node restarts only once.
std::vector<std::vector<Absence>> rounds_of(const std::vector<Absence>& restarts) {
  std::vector<std::vector<Absence>> out;
  for (const Absence& one : restarts) {
    if (out.empty() || one.from - out.back().back().from > episode_pause ||
        std::ranges::count(out.back(), one.node, &Absence::node) > 0)
      out.emplace_back();
    out.back().push_back(one);
  }
  return out;
}

}  // namespace

void add_node_episodes(const TimedEvents& events, const Document& gaps, std::vector<Episode>& out) {
  add_quick_restarts(events, out);
  for (const auto& [at, event] : events)
    if (finding_of(event) == "restored")
      out.push_back({at, at, "restore", event["name"].text(), event["reason"].text()});
  std::vector<Absence> restarts;
  for (const Absence& one : absences_in(events, gaps)) {
    if (one.is_orderly && one.is_over) {
      restarts.push_back(one);
    } else {
      out.push_back(episode_of_absence(one));
    }
  }
  for (const auto& round : rounds_of(restarts)) {
    std::vector<std::string> nodes;
    nodes.reserve(round.size());
    for (const Absence& one : round) nodes.push_back(one.node);
    const auto overlap = [](const Absence& one, const Absence& next) { return next.from < one.until; };
    if (round.size() > 1 && std::ranges::adjacent_find(round, overlap) == round.end()) {
      out.push_back({round.front().from, round.back().until, "rolling restart", counted(std::ssize(round), "node"),
                     few_names(nodes) + " shut down and came back, one after the other"});
    } else {
      for (const Absence& one : round) out.push_back(episode_of_absence(one));
    }
  }
}

}  // namespace muster::cli
