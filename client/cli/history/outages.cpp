#include <algorithm>
#include <optional>
#include <utility>

#include "client/cli/duration.hpp"
#include "client/cli/history/episodes.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

constexpr std::size_t flaps_min = 3;
constexpr std::chrono::hours flap_pause{1};
/// The leases of a dead host end within this time, by default.
constexpr std::chrono::seconds host_pause{90};
/// Spring reports DOWN just before it deregisters.
constexpr std::chrono::seconds shutdown_max{60};

/// One failure of one instance.
struct Outage {
  Moment from = {};
  Moment until = {};
  Document event = {};
  std::string kind = {};  ///< empty if it has turned out to be a shutdown
  std::string reason = {};
  std::string end = {};    ///< `up again`, `evicted`, `deregistered`, `removed`, or empty
  bool is_called = false;  ///< it was UP after its last event
  bool has_ended_unseen = false;
  bool is_reported = false;  ///< the instance itself has reported DOWN
};
using Outages = std::vector<Outage>;

std::optional<Outage> failure_in(const TimedEvent& timed) {
  const Document& event = timed.event;
  const auto failure = [&](const char* kind, const std::string& reason) {
    return Outage{timed.from, timed.from, event, kind, reason};
  };
  if (!event["old_status"] || is_unexplained(event)) return std::nullopt;
  if (event["cause"].is("check_failing") && event["new_status"].is("UP"))
    return failure("late", "its check timed out, but it stayed in the lists");
  if (const std::string remark = failure_remark(event); !remark.empty()) return failure("crashed", remark);
  if (!event["new_status"] && !event["cause"].is("cancelled"))
    return failure("lost", "it had fallen silent earlier, and its lease ran out");
  if (!event["new_status"].is("DOWN") || event["old_status"].is("DOWN") || event["cause"].is("drained"))
    return std::nullopt;
  const bool is_reported =
      is_one_of(event["cause"].text(), {"changed", "registered", "undrained", "reachable_again"}) &&
      finding_of(event).empty();
  Outage outage = failure(is_crash(event) ? "crashed" : "down",
                          event["reason"].text(is_reported ? "it reported DOWN" : "it went down"));
  outage.is_reported = is_reported;
  return outage;
}

/// Whether callers get an instance although it shows no sign of life.
bool fails_open(const Document& event) {
  return event["cause"].is("check_failing") ||
         (finding_of(event) == "no_response" && event["old_status"].is("DOWN") && event["new_status"].is("UP"));
}

/// Whether the event shows that the instance had recovered before it, as when the node was away then.
bool follows_unseen_recovery(const TimedEvent& timed, const Outage& outage) {
  const bool fails_anew = timed.event["cause"].is("check_failing") && timed.from - outage.from > flap_pause;
  return timed.event["old_status"].is("UP") && (!outage.is_called || fails_anew);
}

bool is_recovery(const Document& event, const Outage& outage) {
  if (event["cause"].is("undrained") && outage.kind == "late") return false;  // its check still times out
  return event["cause"].is("check_passing") ||
         (event["new_status"].is("UP") && !event["old_status"].is("UP") && !fails_open(event));
}

Outages outages_in(const TimedEvents& events) {
  Outages out;
  std::map<std::string, std::size_t> open;
  for (const TimedEvent& timed : events) {
    const Document& event = timed.event;
    if (!event["id"]) continue;
    auto found = open.find(name_of(event));
    if (found != open.end() && follows_unseen_recovery(timed, out[found->second])) {
      out[found->second].end = "up again";
      out[found->second].has_ended_unseen = true;
      open.erase(std::exchange(found, open.end()));
    }
    if (const auto failure = failure_in(timed)) {
      if (found == open.end() || !out[found->second].end.empty() || event["old_status"].is("STARTING")) {
        found = open.insert_or_assign(name_of(event), out.size()).first;
        out.push_back(*failure);
      } else if (failure->kind != "lost") {
        out[found->second].kind = failure->kind;
        out[found->second].reason = failure->reason;
        out[found->second].is_reported = failure->is_reported;
      }
    }
    if (found == open.end()) continue;
    Outage& outage = out[found->second];
    outage.is_called = event["new_status"].is("UP");
    if (!event["new_status"]) {
      outage.until = timed.from;
      outage.end = event["cause"].is("cancelled") ? "deregistered" : is_unexplained(event) ? "removed" : "evicted";
      if (outage.end == "deregistered" && outage.is_reported && outage.until - outage.from <= shutdown_max)
        outage.kind.clear();
    } else if (is_recovery(event, outage)) {
      outage.until = timed.from;
      outage.end = "up again";
      open.erase(found);
    }
  }
  std::erase_if(out, [](const Outage& one) { return one.kind.empty(); });
  return out;
}

std::string outcome_of(const Outages& group) {
  const auto back = std::ranges::count(group, "up again", &Outage::end);
  const Outage& last = group.back();
  if (back == 0) return last.end.empty() ? "no recovery is recorded" : last.end + ", and not up since";
  if (group.size() == 1 && last.has_ended_unseen) return "up again at an unknown time";
  if (group.size() == 1) return "up again after " + duration_text(last.until - last.from);
  return back == std::ssize(group) ? "up again"
                                   : std::to_string(back) + " of " + std::to_string(group.size()) + " up again";
}

Episode episode_of(const Outages& group, const std::string& kind, const std::string& subject, const std::string& text) {
  return {group.front().from, std::ranges::max(group, {}, &Outage::until).until, kind, subject, text};
}

std::string outage_text(const Outages& group, bool with_services) {
  std::vector<std::string> names;
  names.reserve(group.size());
  for (const Outage& one : group) names.push_back(with_services ? name_of(one.event) : one.event["id"].text());
  const std::string all = few_names(names);
  return all + (all == names.back() ? ": " : " failed. Last cause: ") + group.back().reason + "; " + outcome_of(group);
}

}  // namespace

void add_outages(const TimedEvents& events, std::vector<Episode>& out) {
  const auto service_of = [](const Outage& one) { return shown_service(one.event["service"].text()); };
  const auto instance_of = [](const Outage& one) { return name_of(one.event); };
  const auto host_of = [](const Outage& one) { return one.event["address"].text(); };
  Outages silent, rest;
  for (const Outages& group : bursts_of(outages_in(events), flap_pause, instance_of)) {
    if (const Outage& last = group.back(); group.size() >= flaps_min) {
      const bool crashes = std::ranges::all_of(group, [](const Outage& one) { return one.kind == "crashed"; });
      out.push_back(
          episode_of(group, "flapping", service_of(last),
                     joined({last.event["id"].text(), crashes ? "crashed" : "failed", std::to_string(group.size()),
                             "times. Last cause:", last.reason + ";", outcome_of({last})},
                            " ")));
      continue;
    }
    // Only a host that runs can refuse a connection or send a report.
    for (const Outage& one : group)
      (one.kind == "crashed" || one.is_reported || host_of(one).empty() ? rest : silent).push_back(one);
  }
  std::ranges::stable_sort(silent, {}, &Outage::from);
  for (const Outages& group : bursts_of(silent, host_pause, host_of)) {
    if (std::ranges::count(group, instance_of(group.front()), instance_of) < std::ssize(group)) {
      out.push_back(episode_of(group, "failures on host", host_of(group.front()), outage_text(group, true)));
    } else {
      rest.insert(rest.end(), group.begin(), group.end());
    }
  }
  std::ranges::stable_sort(rest, {}, &Outage::from);
  for (const Outages& group :
       bursts_of(rest, episode_pause, [&](const Outage& one) { return one.kind + service_of(one); }))
    out.push_back(episode_of(group, group.front().kind, service_of(group.front()), outage_text(group, false)));
}

}  // namespace muster::cli
