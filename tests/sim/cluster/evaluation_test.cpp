#include <catch2/catch.hpp>

#include <string>

#include "tests/sim/cluster/fleet.hpp"

// These scenarios check which node decides that a lease has ended, when it does so, and on what evidence.
namespace muster::sim {

TEST_CASE("if a link is silent, short leases are renewed through a third node before the link is closed") {
  for (const int interval_s : {1, 2}) {
    Fleet fleet;
    const auto duration_s = static_cast<std::uint32_t>(interval_s) * 3;
    for (std::size_t i : {0u, 1u})
      fleet.cluster.machine(i).ask(
          registration(std::to_string(i), 1, static_cast<std::uint32_t>(interval_s), duration_s));
    for (int beat = 0; beat < 80; ++beat) {
      if (beat == 4) fleet.cluster.cut_both(0, 1);  // node 2 reaches both
      for (std::size_t i : {0u, 1u})
        fleet.cluster.machine(i).ask(core::Renew{key(std::to_string(i)), std::nullopt, renewal_rules(Api::native)});
      fleet.cluster.run_for(500ms);
    }
    CHECK(fleet.cluster.evictions() == 0);
    CHECK(fleet.listed_by_all("0"));
    CHECK(fleet.listed_by_all("1"));
  }
}

TEST_CASE("a node that is cut off keeps the instances of the others, even if it expects no peers") {
  Fleet fleet;
  fleet.cluster.machine(0).expect_peers(0);
  for (int i = 0; i < 6; ++i) fleet.tenant(std::to_string(i), 1);
  fleet.cluster.run_for(10s);
  fleet.cut_off(0);
  fleet.cluster.run_for(10min);
  CHECK(fleet.cluster.node(0).gauges().isolated);
  CHECK(fleet.cluster.node(0).registry()->size == 6);
}

TEST_CASE("when one of two nodes dies, the other evicts the instances that are dead") {
  ClusterOptions options;
  options.machines = 2;
  Fleet fleet(options);
  for (int i = 0; i < 7; ++i) fleet.tenant(std::to_string(i), 1);
  fleet.tenant("here", 0);
  fleet.cluster.run_for(10s);
  fleet.cluster.machine(1).kill();
  fleet.tenants[0]->die();  // the other six clients continue at node 0
  fleet.tenants[7]->die();
  fleet.cluster.run_for(16s);
  CHECK_FALSE(lists(fleet.cluster.machine(0), key("here")));
  fleet.cluster.run_for(60s);
  CHECK_FALSE(lists(fleet.cluster.machine(0), key("0")));
  CHECK(fleet.cluster.node(0).registry()->size == 6);
}

TEST_CASE("the leases of a dead node that do not renew elsewhere end after 15 minutes") {
  ClusterOptions options;
  options.machines = 2;
  Fleet fleet(options);
  for (int i = 0; i < 7; ++i) fleet.tenant(std::to_string(i), 1);
  fleet.cluster.run_for(10s);
  fleet.cluster.machine(1).kill();
  for (auto& tenant : fleet.tenants) tenant->die();
  fleet.cluster.run_for(15min);
  CHECK(fleet.cluster.node(0).registry()->size == 7);
  fleet.cluster.run_for(1min);
  CHECK(fleet.cluster.node(0).registry()->size == 0);
}

TEST_CASE("if another node starts at the address of a dead node, the leases of the dead node can expire") {
  ClusterOptions options;
  options.machines = 2;
  options.lasting = false;
  options.addresses = true;
  Fleet fleet(options);
  for (int i = 0; i < 3; ++i) fleet.tenant(std::to_string(i), 1);
  fleet.cluster.run_for(10s);
  fleet.cluster.machine(1).kill();
  for (auto& tenant : fleet.tenants) tenant->die();
  fleet.cluster.run_for(1s);
  fleet.cluster.machine(1).start(DiskFate::lost);
  fleet.cluster.run_for(60s);
  CHECK(fleet.listed_by_none("0"));
  CHECK(fleet.cluster.node(0).registry()->size == 0);
}

TEST_CASE("nodes that shut down and left the list of peers do not make a node isolated") {
  Fleet fleet;
  for (int i = 0; i < 6; ++i) fleet.tenant(std::to_string(i), static_cast<std::size_t>(i % 3));
  fleet.cluster.run_for(10s);
  fleet.cluster.machine(0).expect_peers(0);
  for (const std::size_t i : {1u, 2u}) {
    fleet.cluster.machine(0).deliver(core::PeerDown{fleet.cluster.machine(i).origin(), true});
    fleet.cluster.machine(i).kill();
  }
  for (auto& tenant : fleet.tenants) tenant->die();
  fleet.cluster.run_for(3s);
  CHECK_FALSE(fleet.cluster.node(0).gauges().isolated);
  fleet.cluster.run_for(40s);
  CHECK(fleet.cluster.node(0).registry()->size == 0);
}

TEST_CASE("instances that a cut-off node evicts wrongly come back once it is reachable again") {
  Fleet fleet;
  for (int i = 0; i < 30; ++i) fleet.tenant(std::to_string(i), 0);
  fleet.cluster.run_for(20s);
  fleet.cut_off(0);
  for (auto& tenant : fleet.tenants) tenant->move(1);  // the clients can reach node 1, but not node 0
  fleet.cluster.run_for(Fleet::longest_doubt);
  CHECK(fleet.cluster.node(0).gauges().isolated);
  CHECK(fleet.cluster.node(0).registry()->size == 0);
  CHECK(fleet.cluster.node(1).registry()->size == 30);
  fleet.cluster.heal_all();
  for (int i = 0; i < 100; ++i) {
    fleet.cluster.run_for(100ms);
    CHECK(fleet.cluster.node(1).registry()->size == 30);
  }
  for (std::size_t i = 0; i < 3; ++i) CHECK(fleet.cluster.node(i).registry()->size == 30);
}

TEST_CASE("leases of a silent node are no longer preserved when it is back and renews them") {
  Fleet fleet;
  for (int i = 0; i < 30; ++i) fleet.tenant(std::to_string(i), 0);
  for (int i = 0; i < 400; ++i) {
    core::Register other = registration(std::to_string(i), 1, 600, 3000);
    other.key.service = "other";
    fleet.cluster.machine(0).ask(other);
  }
  fleet.cluster.run_for(20s);
  fleet.cut_off(0);
  fleet.cluster.run_for(40s);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(20s);
  CHECK(fleet.cluster.node(1).gauges().preserved == 0);
  int missing = 0;
  for (int i = 0; i < 300'000; i += 10) {
    fleet.cluster.run_for(10ms);
    const auto size = fleet.cluster.node(1).registry()->size;
    missing += size < 430 ? 10 : 0;
  }
  std::size_t expired = 0;
  for (std::size_t i = 0; i < 3; ++i)
    for (const auto& [at, change] : fleet.cluster.machine(i).changes())
      expired += change.cause == core::Cause::preservation_expired || change.cause == core::Cause::expired ? 1 : 0;
  CHECK(missing == 0);
  CHECK(expired == 0);
}

TEST_CASE("w=2 for an unchanged registration is granted only if a peer has it") {
  Fleet fleet;
  fleet.cluster.cut_both(0, 2);
  fleet.cluster.run_for(5s);
  fleet.cluster.machine(0).ask(registration("a", 1, 600, 3000));
  fleet.cluster.run_for(10ms);
  REQUIRE(lists(fleet.cluster.machine(1), key("a")));
  fleet.cluster.machine(0).kill();
  fleet.cluster.run_for(300ms);
  std::size_t nodes = 0;
  fleet.cluster.machine(1).ask_confirmed(registration("a", 1, 600, 3000),
                                         [&](const core::Outcome& outcome) { nodes = outcome.nodes; });
  fleet.cluster.run_for(10ms);
  CHECK((nodes != 2 || lists(fleet.cluster.machine(2), key("a"))));
  fleet.cluster.machine(1).kill();
  fleet.cluster.machine(0).start(DiskFate::lost);
  fleet.cluster.machine(1).start(DiskFate::lost);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(10s);
  CHECK((nodes != 2 || fleet.listed_by_all("a")));
}

TEST_CASE("w=2 is granted where a peer has it, shortly after another node wrote to the same record") {
  Fleet fleet;
  fleet.cluster.run_for(3s);
  for (int i = 0; i < 20; ++i) {
    const std::string id = std::to_string(i);
    fleet.cluster.machine(0).ask(registration(id, 1, 600, 3000));
    fleet.cluster.run_for(1s);
    fleet.cluster.machine(0).ask(cancel(id));
    fleet.cluster.run_for(20ms);
    std::size_t nodes = 0;
    fleet.cluster.machine(1).ask_confirmed(registration(id, 2, 600, 3000),
                                           [&](const core::Outcome& outcome) { nodes = outcome.nodes; });
    fleet.cluster.run_for(20ms);  // time for a round trip
    CHECK(nodes == 2);
  }
}

TEST_CASE("a doubled lease is doubled at every node that renews it") {
  ClusterOptions options;
  options.settings.lease.doubled = true;
  for (const std::size_t at : {0u, 1u}) {
    Fleet fleet(options);
    core::Register first = registration("a", 1, 5, 15);
    first.incarnation.reset();
    first.rules = registration_rules(Api::eureka);
    first.dirty_ms = 1000;
    fleet.cluster.machine(0).ask(first);
    fleet.cluster.run_for(10s);
    CHECK(fleet.cluster.machine(at).ask(core::Renew{key("a"), 1000, renewal_rules(Api::eureka)})->result ==
          core::Result::unchanged);
    fleet.cluster.run_for(25s);
    INFO(at);
    CHECK(fleet.listed_by_all("a"));
  }
}

TEST_CASE("a renewal in time at another node, over a link of 100 ms, prevents the eviction") {
  for (const int ms : {3, 50, 100, 150}) {
    Fleet fleet;
    if (ms > 3)
      for (std::size_t a : {0u, 1u, 2u})
        for (std::size_t b : {0u, 1u, 2u})
          if (a != b) fleet.cluster.slow(a, b, std::chrono::milliseconds(ms));
    fleet.cluster.run_for(3s);
    fleet.cluster.machine(0).ask(registration("a"));
    fleet.cluster.run_for(14'980ms);
    REQUIRE(fleet.cluster.machine(1).ask(core::Renew{key("a"), {}, {}})->result == core::Result::unchanged);
    fleet.cluster.run_for(3s);
    INFO(ms);
    CHECK(fleet.cluster.evictions() == 0);
  }
}

TEST_CASE("an instance that stops renewing at a node that is not its home is evicted when its lease ends") {
  for (int offset = 0; offset < 100; offset += 10) {
    Fleet fleet;
    fleet.cluster.run_for(std::chrono::milliseconds(1000 + offset));
    const auto from = fleet.cluster.now();
    fleet.cluster.machine(0).ask(registration("a"));
    fleet.cluster.run_for(20s);
    Time at{0};
    for (const auto& [when, change] : fleet.cluster.machine(0).changes())
      if (change.cause == core::Cause::expired) at = when;
    const auto late = (at - from) / 1ms - 15'000;
    INFO(offset << " late " << late);
    CHECK(late <= 250);
  }
}

}  // namespace muster::sim
