#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "server/app/history/rules.hpp"

namespace muster::app::history {
namespace {

/// A time that is further in the future was recorded by a wrong clock.
constexpr std::chrono::minutes clock_adjustment_max{1};

struct Absence {
  Moment from = {};
  Moment until = {};
  std::string node = {};
  bool is_orderly = false;
  bool is_own = false;
  bool is_over = false;
  bool is_rough = false;  ///< it may have been shorter, as when this node was away meanwhile and missed the return
  std::vector<std::string> companions = {};  ///< of an own absence: the nodes that were down too, unseen by this one
};

std::vector<Absence> absences_in(const std::vector<RegistryEvent>& events, const Gaps& gaps) {
  std::set<Moment> stops;
  for (const Gap& gap : gaps)
    if (gap.reason == Gap::Reason::stopped) stops.insert(gap.from);
  std::vector<Absence> out;
  std::map<std::string, std::size_t> open;
  std::optional<std::size_t> own;  // the latest
  for (const auto& [at, away_since, cause, node, id, finding, reason] : events) {
    const Moment from = away_since.value_or(at);
    if (cause == cause_number("node_started") && away_since) {
      const bool is_orderly = stops.contains(from);
      own = out.size();
      out.push_back({from, at, node, is_orderly, true, true, !is_orderly});
      for (const auto& other : open) out[other.second].is_rough = true;
    } else if (cause == cause_number("node_left") || cause == cause_number("node_unreachable")) {
      if (open.try_emplace(node, out.size()).second)
        out.push_back({from, from, node, cause == cause_number("node_left")});
    } else if (const auto found = open.find(node);
               found != open.end() && (cause == cause_number("node_back") || cause == cause_number("node_joined"))) {
      out[found->second].until = at;
      out[found->second].is_over = true;
      open.erase(found);
    } else if (cause == cause_number("node_back") && own && away_since == out[*own].from) {
      out[*own].companions.push_back(node);
    }
  }
  std::ranges::stable_sort(out, {}, &Absence::from);
  return out;
}

Episode of_registry(Moment from, Moment until, std::string_view kind, std::string subject, std::string text) {
  return {.from = from,
          .until = until,
          .kind = kind,
          .subject = std::move(subject),
          .text = std::move(text),
          .about = Episode::About::registry,
          .is_problem = true};
}

/// An idle node notes only now and then that it runs. So it knows of its own loss only when that was over.
Episode episode_of_absence(const Absence& one, Moment now) {
  const char* const loss =
      one.is_own ? "it ended without a shutdown, at an unknown time; " : "it died, hung or was cut off; ";
  const char* const back = one.is_rough ? "back after at most " : "back after ";
  std::string end = one.is_over ? back + duration_text(one.until - one.from) : "no return is recorded";
  const bool is_untimed = one.is_over && one.until > now + clock_adjustment_max;
  if (is_untimed) end = "back at an unknown time, since the clock was ahead";
  if (!one.companions.empty()) end += "; down at the same time: " + joined(one.companions);
  const Moment from = one.is_own && !one.is_orderly && !is_untimed ? one.until : one.from;
  Episode out = of_registry(from, is_untimed ? one.from : one.until, one.is_orderly ? "node shut down" : "node lost",
                            one.node, (one.is_orderly ? "" : loss) + end);
  out.is_open = !one.is_over;
  out.is_problem = out.is_open || !one.is_orderly;
  return out;
}

/// Preservations, restores, and nodes that their supervisor starts again before the others miss them.
void add_incidents(const std::vector<RegistryEvent>& events, std::vector<Episode>& out) {
  std::vector<const RegistryEvent*> restarts, preservations;
  for (const RegistryEvent& event : events) {
    if (event.finding == Finding::restarted) restarts.push_back(&event);
    if (event.cause == cause_number("preservation_began")) preservations.push_back(&event);
    if (event.finding == Finding::restored)
      out.push_back(of_registry(event.from, event.from, "restore", event.subject, event.reason));
  }
  const auto subject_of = [](const RegistryEvent& one) { return std::string_view(one.subject); };
  for_each_burst(restarts, episode_pause, subject_of, [&](Burst<RegistryEvent> burst) {
    out.push_back(of_registry(burst.front()->from, burst.back()->from, "node restarted", burst.front()->subject,
                              counted(std::ssize(burst), "time") + ", and this node recorded no shutdown"));
  });
  for_each_burst(preservations, episode_pause, subject_of, [&](Burst<RegistryEvent> burst) {
    const RegistryEvent& first = *burst.front();
    out.push_back(of_registry(first.from, burst.back()->from, "preservation began", first.subject, first.reason));
  });
}

/// Divides orderly restarts into rounds, in each of which a node restarts only once. A node that was down
/// together with another is a round of its own.
std::vector<std::vector<Absence>> rounds_of(const std::vector<Absence>& restarts) {
  std::vector<std::vector<Absence>> out;
  Moment last_return = Moment::min();
  bool follows_lone_restart = false;
  for (auto place = restarts.begin(); place != restarts.end(); ++place) {
    const Absence& one = *place;
    const bool is_alone = one.companions.empty() && one.from >= last_return &&
                          (place + 1 == restarts.end() || place[1].from >= one.until);
    last_return = std::max(last_return, one.until);
    if (!std::exchange(follows_lone_restart, is_alone) || !is_alone ||
        one.from - out.back().back().from > episode_pause ||
        std::ranges::count(out.back(), one.node, &Absence::node) > 0)
      out.emplace_back();
    out.back().push_back(one);
  }
  return out;
}

}  // namespace

void add_registry_episodes(const std::vector<RegistryEvent>& events, const Coverage& coverage,
                           std::vector<Episode>& out) {
  add_incidents(events, out);
  std::vector<Absence> restarts;
  for (const Absence& one : absences_in(events, coverage.of_node)) {
    if (one.is_orderly && one.is_over) {
      restarts.push_back(one);
    } else {
      out.push_back(episode_of_absence(one, coverage.now));
    }
  }
  for (const auto& round : rounds_of(restarts)) {
    if (round.size() > 1) {
      const std::string nodes = few_names(round, [](const Absence& one) { return one.node; }, std::identity());
      out.push_back(of_registry(round.front().from, round.back().until, "rolling restart",
                                counted(std::ssize(round), "node"),
                                nodes + " shut down and came back, one after the other"));
      out.back().is_problem = false;
    } else {
      out.push_back(episode_of_absence(round.front(), coverage.now));
    }
  }
}

}  // namespace muster::app::history
