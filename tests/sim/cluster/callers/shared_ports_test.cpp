#include <catch2/catch.hpp>

#include <cstdint>
#include <sstream>

#include "tests/sim/cluster/callers/faults.hpp"
#include "tests/sim/cluster/callers/judge.hpp"
#include "tests/sim/cluster/callers/shared_ports.hpp"
#include "tests/sim/seeds.hpp"

// Goal: once faults have ended, callers have every live instance, also if it shares its address and port.
// Method: random faults in random set-ups. The other tests show that a shared port behaves as a real one does.
namespace muster::sim::callers {
namespace {

/// One server with the number 0, and a checked name for each of the services 0 and 1, with the numbers 1 and 2.
struct TwoNames {
  Site site{{.services = {0, 0}}};

  TwoNames() {
    Instance& server = site.add_server(0);
    server.start();
    for (const std::size_t service : {0u, 1u}) {
      const model::Check check{
          .kind = model::CheckKind::http, .interval_s = 2, .timeout_s = 1, .path = Site::page_of(service)};
      site.add_name(server,
                    {.service = service, .health = Health::check, .check = check, .by_third_party = service == 0})
          .start();
    }
    site.run_for(10s);
  }

  bool lists(std::size_t service) { return site.callers().front().up(service)[service + 1]; }
  std::uint64_t registrations() {
    std::uint64_t sum = 0;
    for (std::size_t node = 0; node < site.nodes().size(); ++node)
      sum += site.nodes().machine(node).node().counters().registrations;
    return sum;
  }
};

}  // namespace

TEST_CASE("random faults at shared ports leave no live instance missing") {
  for_seeds(60, [](std::uint64_t seed) {
    const SharedPortsResult result = run_shared_ports(seed);
    INFO(result.describe() << "To see what happens, run: sim_callers story shared-ports " << seed);
    REQUIRE(result.misses.empty());
  });
}

TEST_CASE("a third party's name stays if it came before its server, or the server restarts with several new ids") {
  const SharedPortsResult result = run_shared_ports(GENERATE(490u, 653u));
  INFO(result.describe());
  CHECK(result.misses.empty());
}

TEST_CASE("a seed of shared ports tells the same story again") {
  std::ostringstream first, second;
  run_shared_ports(1, &first);
  run_shared_ports(1, &second);
  CHECK_THAT(first.str(), Catch::Contains("the settling time is over"));
  CHECK(first.str() == second.str());
}

TEST_CASE_METHOD(TwoNames, "all names fail with their server, but only one with its page") {
  const std::size_t killed = GENERATE(0u, 1u);
  REQUIRE((lists(0) && lists(1)));
  Faults(site, 0s, 1min).kill(Instances().set(killed));
  Judge judge(site);
  judge.watch(10s);
  CHECK_FALSE(lists(0));
  CHECK(lists(1) == (killed != 0));
  CHECK(judge.missed().none());
}

TEST_CASE_METHOD(TwoNames, "a third party does not repeat its registration after a restart") {
  const std::size_t killed = GENERATE(1u, 2u);
  Faults(site, 0s, 1s).kill(Instances().set(killed));
  site.run_for(5s);
  CHECK(registrations() == (killed == 1 ? 2u : 3u));
}

TEST_CASE_METHOD(TwoNames, "the judge names a live instance that is hidden at a shared port") {
  Faults(site, 0s, 1min).block_probes(Instances().set(0), Path::rejected);
  Judge judge(site);
  judge.watch(10s);
  CHECK(judge.missed() == Instances().set(1).set(2));
}

}  // namespace muster::sim::callers
