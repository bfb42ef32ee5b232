#include "server/app/history/summary.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <tuple>

#include "server/app/history/rules.hpp"

namespace muster::app::history {
namespace {

/// Episodes of more services than this are folded into one line. Problems and new versions have the higher limit.
constexpr std::size_t unfolded_routine_max = 3, unfolded_notable_max = 5;
/// So many outages get a line before any other problem does.
constexpr int leading_outages_max = 5;

std::string_view subject_in(const Episode* episode) {
  return episode->subject;
}

bool brings_version(const Episode& one) {
  return one.kind == "deployment" && one.previous_version != Text::none;
}

/// Returns one episode that spans the group. The caller sets its subject and text.
Episode folded(Burst<Episode> group) {
  Episode out = *group.front();
  out.service = out.version = Text::none;
  for (const Episode* one : group.subspan(1)) {
    out.until = std::max(out.until, one->until);
    out.is_in_gap = out.is_in_gap || one->is_in_gap;
  }
  return out;
}

/// Two episodes of one subject may have the same instances, as a deployment and its rollback do.
std::string instances_text(Burst<Episode> group) {
  std::map<std::string_view, std::uint32_t> most;
  for (const Episode* one : group) most[one->subject] = std::max(most[one->subject], one->instances);
  std::int64_t sum = 0;
  for (const auto& one : most) sum += one.second;
  return (most.size() < group.size() ? "at least " : "") + counted(sum, "instance");
}

Episode line_of_host(Burst<Episode> group, const Texts& texts) {
  Episode line = folded(group);
  line.about = Episode::About::host;
  line.subject = "host " + texts[line.host];
  line.text = instances_text(group) + " of " + few_names(group, subject_in, std::identity()) + texts[line.remark];
  return line;
}

Episode line_of_many(Burst<Episode> group, const Texts& texts) {
  Episode line = folded(group);
  const bool of_hosts = line.about == Episode::About::host;
  line.subject = counted(count_distinct(group, subject_in), of_hosts ? "host" : "service");
  line.about = Episode::About::several;
  if (line.kind == "stopped") {
    line.text = "all instances of " + few_names(group, subject_in, std::identity()) + " were deregistered";
    return line;
  }
  if (line.downtime) {
    std::vector<ServiceDowntime> parts;
    for (const Episode* one : group) parts.push_back({one->subject, one->downtime.get()});
    line.downtime = std::make_shared<const Downtime>(sum_of(parts));
    line.text = line.kind == "failback" ? "the own instances of " + few_names(group, subject_in, std::identity()) +
                                              " have taken over from their reserves"
                                        : downtime_text(parts);
    return line;
  }
  line.text = instances_text(group) + (of_hosts ? " on " : " of ") + few_names(group, subject_in, std::identity()) +
              texts[line.remark];
  if (brings_version(line)) line.text += ", with new versions";
  if (line.is_problem && line.kind != "drained") line.text += line.is_open ? "; not all are up again" : "; up again";
  return line;
}

/// Outages by a failure come before those by a drain, and before partial failovers.
int part_of(const Episode& one) {
  if (one.is_outage()) return one.downtime->outages > 0 && one.downtime->is_failure() ? 0 : 1;
  return one.is_problem ? 2 : 3;
}

int rank_of(const Episode& one) {
  if (one.is_outage() && one.downtime->is_failure()) return one.is_open ? -2 : -1;
  if (one.is_broken) return 0;
  if (one.is_problem) return one.is_open ? 1 : 2;
  if (brings_version(one)) return 3;
  return one.kind == "registered" || one.kind == "deregistered" ? 5 : 4;
}

}  // namespace

std::vector<Episode> summary_of(const std::vector<Episode>& episodes, const Texts& texts) {
  std::vector<Episode> lines;
  lines.reserve(episodes.size());
  std::vector<const Episode*> of_hosts, rest;
  for (const Episode& one : episodes) {
    if (one.is_broken || one.about == Episode::About::registry) {
      lines.push_back(one);
    } else if (!one.is_detail) {
      (one.host == Text::none ? rest : of_hosts).push_back(&one);
    }
  }
  const auto host_key = [](const Episode& one) { return std::tuple(one.kind, one.host, one.remark, one.is_open); };
  for_each_burst(std::move(of_hosts), episode_pause, host_key, [&](Burst<Episode> group) {
    if (count_distinct(group, subject_in) > 1) return lines.push_back(line_of_host(group, texts));
    rest.insert(rest.end(), group.begin(), group.end());
  });
  std::ranges::sort(rest);
  const auto key_of = [](const Episode& one) {
    return std::tuple(one.kind, one.remark, one.is_open, one.is_problem, brings_version(one),
                      one.downtime && one.kind != "failback" ? one.downtime->pattern() : 0U);
  };
  for_each_burst(std::move(rest), episode_pause, key_of, [&](Burst<Episode> group) {
    const bool is_routine = !group.front()->is_problem && !brings_version(*group.front());
    if (count_distinct(group, subject_in) > (is_routine ? unfolded_routine_max : unfolded_notable_max))
      return lines.push_back(line_of_many(group, texts));
    for (const Episode* one : group) lines.push_back(*one);
  });
  for (Episode& line : lines) {
    if (line.kind == "drained" && line.is_open) line.text += "; no end is recorded";
    if (line.kind == "stopped" && line.is_problem) line.text += "; callers remain, or a failure came first";
    if (line.is_in_gap) line.text += " (events may be missing)";
  }
  std::ranges::sort(lines, [](const Episode& a, const Episode& b) {
    if (part_of(a) != part_of(b)) return part_of(a) < part_of(b);
    return std::tie(a.from, a.subject, a.kind, a.text) < std::tie(b.from, b.subject, b.kind, b.text);
  });
  return lines;
}

std::vector<Episode> most_notable(std::vector<Episode> lines, std::size_t count) {
  if (lines.size() <= count) return lines;
  struct Claim {
    bool is_routine = false;
    int turn = 0;  ///< how many problems of its kind come before it
    int rank = 0;
    std::size_t age = 0;  ///< its distance from the last line

    auto operator<=>(const Claim&) const = default;
  };
  std::vector<Claim> claims;
  claims.reserve(lines.size());
  for (const Episode& line : lines)
    claims.push_back({!line.is_problem, 0, rank_of(line), lines.size() - claims.size()});
  std::sort(claims.begin(), claims.end());
  std::map<std::string_view, int> turns{{"outage", 1 - leading_outages_max}};
  for (Claim& claim : claims) {
    const Episode& line = lines[lines.size() - claim.age];
    if (!claim.is_routine) claim.turn = turns[line.is_outage() ? "outage" : line.kind]++;
  }
  std::sort(claims.begin(), claims.end());
  claims.resize(count);
  std::ranges::sort(claims, std::greater(), &Claim::age);
  std::vector<Episode> out;
  out.reserve(count);
  for (const Claim& claim : claims) out.push_back(std::move(lines[lines.size() - claim.age]));
  return out;
}

}  // namespace muster::app::history
