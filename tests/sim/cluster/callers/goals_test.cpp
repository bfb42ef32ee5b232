#include <catch2/catch.hpp>

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "tests/sim/cluster/callers/faults.hpp"
#include "tests/sim/cluster/callers/limits.hpp"

// Goal: callers lose the dead soon where probes allow it, and keep the living at least as well as without that.
// Method: the judge watches named faults with a lease of 10 s, and the random faults whose figures baseline.txt has.
namespace muster::sim::callers {
namespace {

Harm sum_of(const std::vector<Harm>& harms) {
  Harm sum;
  for (const Harm& harm : harms) sum += harm;
  return sum;
}

Manner each_manner() {
  return GENERATE(Manner::muster, Manner::eureka, Manner::nacos_http, Manner::nacos_grpc);
}

Instances everybody(Site& site) {
  Instances all;
  for (const Instance& instance : site.instances()) all.set(instance.host().number);
  return all;
}

void check_beside_release(const Figures& figures) {
  std::ifstream file(RELEASE_FILE);
  std::ostringstream table;
  const bool within_limits = print_verdicts(table, read_figures(file), figures);
  INFO(table.str());
  CHECK(within_limits);
}

}  // namespace

TEST_CASE("the dead of a lost zone are not UP after 15 s if their services can do without them") {
  const Manner manner = each_manner();
  const bool prefer_own_zone = GENERATE(true, false);
  Site site({.services = {2, 3, 10, 100}, .manner = manner, .prefer_own_zone = prefer_own_zone});
  INFO(site.options().describe());
  Faults(site, 0s, 1h).cut_power(0);
  Judge judge(site);
  CHECK(sum_of(judge.watch(15s)).missing == 0);
  const Harm later = sum_of(judge.watch(45s));
  CHECK(later.dead == 0);
  CHECK(later.missing == 0);
}

TEST_CASE("a small service that serves but cannot renew stays") {
  const Manner manner = each_manner();
  const std::size_t size = GENERATE(1u, 2u, 3u, 4u);
  Site site({.services = {size, 12}, .manner = manner});
  INFO(site.options().describe());
  Faults(site, 0s, 100s).block_renewals(site.members(0), Path::silent);
  CHECK(sum_of(Judge(site).watch(130s)).missing == 0);
}

TEST_CASE("no service becomes empty because nodes cannot reach instances that callers reach") {
  const std::size_t size = GENERATE(10u, 100u);
  const bool whole_registry = GENERATE(true, false);
  Site site({.services = {size, 1, 2, 3}});
  INFO(site.options().describe() << (whole_registry ? "; all are cut off" : "; the first service is cut off"));
  const Instances hidden = whole_registry ? everybody(site) : site.members(0);
  const Faults faults(site, 0s, 100s);
  faults.block_renewals(hidden, Path::silent);
  faults.block_probes(hidden, Path::silent);
  CHECK(sum_of(Judge(site).watch(130s)).empty == 0);
}

TEST_CASE("callers follow a deployment within 15 s while a node is cut off from its peers, and miss nobody") {
  const Manner manner = GENERATE(Manner::muster, Manner::eureka, Manner::nacos_grpc);
  Site site({.services = {3, 1, 10}, .manner = manner, .one_node_callers = false});
  INFO(site.options().describe());
  Faults(site, 0s, 1h).cut_from_peers(0);
  Judge judge(site);
  CHECK(sum_of(judge.watch(8s)).missing == 0);
  Faults(site, 0s, 1s).replace(0);
  const std::vector<Harm> meanwhile = judge.watch(15s);
  CHECK(meanwhile[1].missing + meanwhile[2].missing == 0);
  const Harm later = sum_of(judge.watch(60s));
  CHECK(later.missing == 0);
  CHECK(later.dead == 0);
}

TEST_CASE("without probes, many instances that cannot renew stay UP") {
  const Probes probes = GENERATE(Probes::disabled, Probes::behind_nat, Probes::firewalled);
  const std::size_t cut_off = GENERATE(8u, 20u);
  Site site({.services = {20, 3}, .probes = probes});
  INFO(site.options().describe() << "; " << cut_off << " are cut off");
  Instances hidden;
  for (std::size_t i = 0; i < cut_off; ++i) hidden.set(i);
  const Faults faults(site, 0s, 100s);
  faults.block_renewals(hidden, Path::silent);
  faults.block_probes(hidden, Path::silent);
  CHECK(sum_of(Judge(site).watch(130s)).missing == 0);
}

TEST_CASE("no kind of fault leaves services empty for longer than in the baseline, and only three miss more") {
  // Hiding the dead has this price, in seconds of all callers and instances.
  const Totals price{
      // Nodes cannot tell these instances from those of dead hosts.
      {{"minority-firewalled", true}, {.missing = 4'200}},
      {{"firewall-drops", true}, {.missing = 250}},
      // When the split heals, a caller may reach the other side a moment before that learns of the caller's zone.
      {{"zone-cut-off", true}, {.missing = 100}},
  };
  std::ifstream file(BASELINE_FILE);
  const Figures baseline = read_figures(file);
  REQUIRE_FALSE(baseline.empty());
  Figures figures = measure(10, "+leases");
  check_beside_release(figures);
  std::erase_if(figures, [&](const auto& item) { return !baseline.contains(item.first); });
  std::ostringstream table;
  print_comparison(table, baseline, figures);
  INFO(table.str() << "To see what happens in a trial, run: sim_callers story KIND probes|no-probes SEED");

  Totals limits = totals(baseline);
  for (const auto& [row, harm] : price) limits.at(row) += harm;
  std::vector<std::string> missing_more, empty_longer;
  for (const auto& [row, harm] : totals(figures)) {
    if (misses_more(limits.at(row), harm)) missing_more.push_back(row.first);
    if (harm.empty > limits.at(row).empty * noise) empty_longer.push_back(row.first);
  }
  CAPTURE(missing_more, empty_longer);
  CHECK((missing_more.empty() && empty_longer.empty()));
}

TEST_CASE("the scenes of containers, checks and TTLs keep their limits beside 0.3.0") {
  check_beside_release(measure(2, "scenes"));
}

}  // namespace muster::sim::callers
