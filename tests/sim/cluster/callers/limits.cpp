#include "tests/sim/cluster/callers/limits.hpp"

#include <algorithm>
#include <cmath>
#include <iomanip>
#include <ostream>
#include <stdexcept>
#include <string>
#include <vector>

#include "tests/sim/cluster/callers/scenes.hpp"

namespace muster::sim::callers {
namespace {

constexpr int name_width = 40, figure_width = 22;

struct ComparedTrial {
  std::uint64_t seed = 0;
  Harm release, now;
};

Limits limits_of(const std::string& kind) {
  const Scene* scene = find_scene(kind);
  if (scene) return scene->limits;
  // These kinds cut live instances off from all nodes, or from all that a caller reaches. They then look like the
  // instances of a dead host, which are hidden within seconds.
  if (kind.starts_with("minority-firewalled")) return {.missing = 2.0};
  if (kind.starts_with("firewall-drops") || kind == "zone-cut-off") return {.missing = 1.2};
  if (kind == "deployment-in-fault+ttls") return {.missing = 1.02};  // two of its seeds draw such a firewall
  // A TTL that has run out behind a split is UP only with its next report, which can take 30 s.
  if (kind == "zone-cut-off+ttls") return {.missing = 2.5, .empty_s = 45};
  if (kind == "node-loses-instances+ttls") return {.missing = 1.02};
  return {};
}

Harm counted(const Harms& harms, const Limits& limits) {
  Harm sum;
  for (const auto& [size, harm] : harms) sum += harm;
  if (limits.missing != 0.0) sum.missing -= sum.returning;
  return sum;
}

/// Returns an empty text if the limit holds.
std::string complaint(const std::vector<ComparedTrial>& trials, const std::string& what, double Harm::* part,
                      double factor, double allowed_s = 0) {
  const auto excess = [&](const ComparedTrial& trial) {
    return trial.now.*part - trial.release.*part * factor - (factor > 1 ? 1 : 0);
  };
  double sum = 0;
  for (const ComparedTrial& trial : trials) sum += excess(trial);
  if (sum <= allowed_s) return {};
  return "  FAILS: " + what + ", most in seed " + std::to_string(std::ranges::max_element(trials, {}, excess)->seed);
}

bool print_verdict(std::ostream& out, const std::vector<ComparedTrial>& trials, const Limits& limits) {
  Harm release, now;
  for (const ComparedTrial& trial : trials) release += trial.release, now += trial.now;
  for (const auto part : {&Harm::dead, &Harm::missing, &Harm::empty})
    out << std::setw(figure_width)
        << std::to_string(std::llround(release.*part)) + " -> " + std::to_string(std::llround(now.*part));
  std::string complaints = complaint(trials, "dead", &Harm::dead, limits.dead);
  if (limits.missing) complaints += complaint(trials, "missing", &Harm::missing, *limits.missing);
  complaints += complaint(trials, "empty", &Harm::empty, limits.empty, limits.empty_s);
  out << (limits.missing ? "" : "  accepted loss") << complaints << '\n';
  return complaints.empty();
}

}  // namespace

bool print_verdicts(std::ostream& out, const Figures& release, const Figures& now) {
  if (now.empty()) throw std::runtime_error("there are no figures to judge");
  std::map<std::pair<std::string, bool>, std::vector<ComparedTrial>> rows;
  for (const auto& [trial, harms] : now) {
    if (!release.contains(trial)) throw std::runtime_error("the figures of 0.3.0 lack the trial " + trial.name());
    const Limits limits = limits_of(trial.kind);
    rows[{trial.kind, trial.probes}].push_back(
        {trial.seed, counted(release.at(trial), limits), counted(harms, limits)});
  }
  out << std::left << std::setw(name_width) << "seconds, 0.3.0 -> now" << std::right;
  for (const char* title : {"dead UP", "missing", "empty"}) out << std::setw(figure_width) << title;
  out << '\n';
  bool hold = true;
  for (const auto& [row, trials] : rows) {
    out << std::left << std::setw(name_width) << row.first + (row.second ? " probes" : " no-probes") << std::right;
    hold = print_verdict(out, trials, limits_of(row.first)) && hold;
  }
  return hold;
}

}  // namespace muster::sim::callers
