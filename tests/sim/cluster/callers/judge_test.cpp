#include <catch2/catch.hpp>

#include <sstream>

#include "tests/sim/cluster/callers/faults.hpp"
#include "tests/sim/cluster/callers/limits.hpp"

// Goal: the judge counts what callers suffer, and a comparison finds a core that misses more.
// Method: faults whose harm follows from the lease alone, since probes and self-preservation are of no use in them.
namespace muster::sim::callers {
namespace {

constexpr double callers_of_three_nodes = 12;

SiteOptions unprobed(std::size_t instances) {
  return {.services = {instances}, .probes = Probes::disabled, .manner = Manner::eureka};
}

Figures parsed(const std::string& text) {
  std::istringstream in(text);
  return read_figures(in);
}

}  // namespace

TEST_CASE("without a fault, no caller suffers") {
  const Health health = GENERATE(Health::lease, Health::check, Health::ttl);
  Site site({.services = {1, 10}, .health = health});
  CHECK(Judge(site).watch(30s) == std::vector<Harm>(2));
}

TEST_CASE("a dead instance counts from its death until its lease ends") {
  Site site(unprobed(2));
  Faults(site, 0s, 1min).kill(Instances().set(0));
  const Harm harm = Judge(site).watch(30s)[0];
  CHECK(harm.dead / callers_of_three_nodes == Approx(9.25).margin(2.25));  // an interval earlier, or a poll later
  CHECK(harm.missing == 0);
}

TEST_CASE("an evicted instance that serves is missing, and its service is empty if it was the last") {
  const std::size_t instances = GENERATE(1u, 2u);
  Site site(unprobed(instances));
  Faults(site, 0s, 1min).block_renewals(Instances().set(0), Path::rejected);
  site.run_for(15s);
  const double all_the_time = 10 * callers_of_three_nodes;
  CHECK(Judge(site).watch(10s)[0] == Harm{.missing = all_the_time, .empty = instances == 1 ? all_the_time : 0});
}

TEST_CASE("an instance that cannot register counts as returning for one interval") {
  Site site(unprobed(2));
  Faults(site, 0s, 1min).block_renewals(Instances().set(2), Path::rejected);
  Judge judge(site);
  site.deploy(0, 0);
  CHECK(judge.watch(10s)[0] == Harm{.missing = 10 * callers_of_three_nodes, .returning = 3 * callers_of_three_nodes});
}

TEST_CASE("an instance that serves where no caller reaches it is neither missing nor dead") {
  Site site(unprobed(2));
  Faults(site, 0s, 1min).separate("", [](const Host& host) { return host.role == Role::instance && host.number == 0; });
  CHECK(Judge(site).watch(30s)[0] == Harm{});
}

TEST_CASE("callers keep their lists while no node responds") {
  Site site(unprobed(2));
  for (std::size_t node = 0; node < 3; ++node) Faults(site, 0s, 1min).stop_node(node, DiskFate::fresh);
  Faults(site, 0s, 1min).kill(Instances().set(0));
  CHECK(Judge(site).watch(30s)[0] == Harm{.dead = 30 * callers_of_three_nodes});
}

TEST_CASE("a trial gives the same figures again, and they can be written and read") {
  const Figures figures = measure(1, "processes-killed");
  REQUIRE(totals(figures).at({"processes-killed", false}).dead > 0);
  CHECK(measure(1, "processes-killed") == figures);
  std::ostringstream out;
  write_figures(out, figures);
  CHECK(parsed("# a comment\n" + out.str()) == figures);
  CHECK_THROWS(parsed("node-dies probes 1  10 2.5\n"));
}

TEST_CASE("a comparison fails if a kind misses more, and names the seed") {
  const Figures before = parsed("a probes 1  10 4 0 0 0\na probes 2\nb probes 1  10 50 0 0 0\n");
  std::ostringstream out;
  CHECK(print_comparison(out, before, parsed("a probes 1\na probes 2  10 4 9 0 0\n")));
  CHECK_FALSE(print_comparison(out, before, parsed("a probes 1  10 4 0 0 0\na probes 2  10 1 0 0 0\nb probes 1\n")));
  CHECK(print_comparison(out, before, parsed("a probes 1  10 9 0 0 5\n")));
  CHECK_THAT(out.str(), Catch::Contains("size 10: missing 4 -> 5, most in seed 2"));
  CHECK_THROWS(print_comparison(out, before, parsed("a probes 3\n")));
}

TEST_CASE("each kind is held to its own limits") {
  const auto holds = [](const std::string& kind, const std::string& harm) {
    std::ostringstream out;
    return print_verdicts(out, parsed(kind + " probes 1  10 100 1000 0 0"), parsed(kind + " probes 1  10 " + harm));
  };
  CHECK(holds("container-killed", "101 100 0 0"));
  CHECK_FALSE(holds("container-killed", "100 101 0 0"));
  CHECK_FALSE(holds("container-killed", "103 0 0 0"));
  CHECK(holds("node-dies", "100 1000 0 0"));
  CHECK_FALSE(holds("node-dies", "100 1200 0 0"));
  CHECK_FALSE(holds("policy-drops", "0.25 0 0 0.25"));
  CHECK(holds("firewall-spares-checked", "900 0 0 0"));
  CHECK_FALSE(holds("firewall-spares-checked", "900 0 0.25 0"));
}

}  // namespace muster::sim::callers
