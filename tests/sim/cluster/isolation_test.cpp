#include <catch2/catch.hpp>

#include <string>

#include "tests/sim/cluster/program.hpp"

// Goal: no node drops an instance because an isolated node has sent its client away, and dead instances still leave.
// Method: node 0 is cut off from its peers, while clients reach all nodes.
namespace muster::sim {
namespace {

constexpr Time until_announced = 6s;

/// The registration of a client that leaves an isolated node.
core::Register leaving(const std::string& id, std::uint32_t interval_s = 5, std::uint32_t duration_s = 15) {
  core::Register command = registration(id, 1, interval_s, duration_s);
  model::Instance instance;
  instance.node_choice = model::NodeChoice::avoids_isolated;
  command.payload = model::pack(instance);
  return command;
}

struct SplitFleet : Fleet {
  using Fleet::Fleet;

  Tenant& client(const std::string& id, std::size_t home, Api api = Api::native) {
    Tenant& added = *tenants.emplace_back(std::make_unique<Tenant>(cluster, key(id), home));
    added.use_api(api);
    if (api == Api::native) added.avoid_isolated_nodes();
    added.start();
    return added;
  }
  void clients(std::size_t count, std::size_t home) {
    while (count-- > 0) client(std::to_string(tenants.size()), home);
  }
  void isolate() {
    cut_off(0);
    cluster.run_for(until_announced);
    REQUIRE(cluster.node(0).gauges().announces_isolation);
  }
  bool listed_by_isolated(const std::string& id) { return lists(cluster.machine(0), key(id)); }
};

}  // namespace

TEST_CASE("an isolated node keeps the instances that it has sent away, and nobody evicts them when it is back") {
  SplitFleet fleet;
  fleet.clients(GENERATE(1u, 20u), 0);  // twenty would also be preserved as a service, but only for two minutes
  fleet.clients(2, 1);
  fleet.cluster.run_for(10s);
  fleet.isolate();
  fleet.cluster.run_for(4min);
  CHECK(fleet.tenants[0]->home() == 1);
  CHECK(fleet.cluster.node(0).gauges().preserved == fleet.tenants.size());
  fleet.cluster.heal_all();
  fleet.cluster.run_for(1min);
  CHECK(fleet.cluster.evictions() == 0);
  for (std::size_t i = 0; i < 3; ++i)
    CHECK(fleet.cluster.node(i).gauges().late + fleet.cluster.node(i).gauges().preserved == 0);
  expect_agreement(fleet.cluster);
}

TEST_CASE("an isolated node keeps an instance that it has sent away for the time limit of infrastructure") {
  ClusterOptions options;
  options.settings.self_preservation.preserve_max_infrastructure = 200s;
  SplitFleet fleet(options);
  fleet.cluster.run_for(1s);
  fleet.isolate();
  fleet.cluster.machine(0).ask(leaving("a"));
  fleet.cluster.run_for(15s + 199s);
  CHECK(fleet.listed_by_isolated("a"));
  const auto shown = fleet.cluster.node(0).self_preservation(fleet.cluster.machine(0).now()).preservations;
  REQUIRE(shown.size() == 1);
  CHECK(shown[0].kind == core::ScopeKind::home);
  CHECK(shown[0].reason.find("this node is isolated") != std::string::npos);
  fleet.cluster.run_for(2s);
  CHECK_FALSE(fleet.listed_by_isolated("a"));
}

TEST_CASE("an isolated node keeps an instance whose client has left before its next renewal") {
  SplitFleet fleet;
  fleet.cluster.run_for(1s);
  fleet.cluster.machine(0).ask(leaving("a", 30, 90));
  fleet.isolate();  // a read or a stream tells the client
  fleet.cluster.run_for(3min);
  CHECK(fleet.listed_by_isolated("a"));
}

TEST_CASE("an isolated node keeps the instances of every API, also if they were late before it was isolated") {
  SplitFleet fleet;
  Tenant& tenant = fleet.client("a", 0, GENERATE(Api::native, Api::eureka, Api::nacos));
  fleet.cluster.run_for(11s);
  tenant.move(1);
  fleet.isolate();
  fleet.cluster.run_for(5min);
  CHECK(fleet.cluster.machine(0).changes().size() == 1);  // it came, and never went
}

TEST_CASE("the only survivor evicts dead Eureka and Nacos instances, except those that also renewed elsewhere") {
  SplitFleet fleet;
  Tenant& stayed = fleet.client("stayed", 0, GENERATE(Api::eureka, Api::nacos));
  Tenant& roamed = fleet.client("roamed", 1, Api::nacos);
  fleet.cluster.run_for(11s);
  roamed.move(0);
  for (const std::size_t i : {1u, 2u}) fleet.cluster.machine(i).kill();
  fleet.cluster.run_for(20s);
  stayed.die();
  roamed.die();
  fleet.cluster.run_for(1min);
  CHECK_FALSE(fleet.listed_by_isolated("stayed"));
  CHECK(fleet.listed_by_isolated("roamed"));
}

TEST_CASE("the survivor of two nodes ends its own leases on time") {
  ClusterOptions options;
  options.machines = 2;
  SplitFleet fleet(options);
  fleet.cluster.run_for(1s);
  fleet.isolate();
  fleet.cluster.machine(0).ask(leaving("a"));
  fleet.cluster.run_for(14s);
  CHECK(fleet.listed_by_isolated("a"));
  fleet.cluster.run_for(2s);
  CHECK_FALSE(fleet.listed_by_isolated("a"));
}

TEST_CASE("an isolated node keeps the instances of another node, also if most of its clients have come to it") {
  SplitFleet fleet;
  for (int i = 0; i < 4; ++i) fleet.client(std::to_string(i), 1, Api::eureka);
  fleet.cluster.run_for(10s);
  fleet.isolate();
  for (std::size_t i = 1; i < 4; ++i) fleet.tenants[i]->move(0);
  fleet.cluster.run_for(2min);
  CHECK(fleet.listed_by_all("0"));
}

TEST_CASE("the other nodes keep the Eureka clients of an isolated node, also if all its native clients have left") {
  SplitFleet fleet;
  fleet.clients(6, 0);
  fleet.client("eureka", 0, Api::eureka);
  fleet.cluster.run_for(10s);
  fleet.isolate();
  fleet.cluster.run_for(2min);
  CHECK(fleet.cluster.evictions() == 0);
  CHECK(fleet.listed_by_all("eureka"));
}

TEST_CASE("an isolated node shows an instance as DOWN whose port is closed or silent") {
  Programs all(2);
  Program& program = *all.programs[0];
  program.node_choice = GENERATE(model::NodeChoice::sticky, model::NodeChoice::any);
  for (const auto& each : all.programs) each->start();
  all.cluster.run_for(12s);
  all.cut_off(0);
  all.cluster.run_for(10s);
  program.behind_proxy = GENERATE(true, false);
  program.kill();
  all.cluster.run_for(16s);
  CHECK(all.status(0, "0") == model::Status::down);
}

TEST_CASE("the other nodes keep a Eureka client that stays at an isolated node, also without probes") {
  SplitFleet fleet;
  for (int i = 0; i < 4; ++i) fleet.client(std::to_string(i), 0, Api::eureka);
  fleet.cluster.run_for(10s);
  fleet.isolate();
  for (std::size_t i = 1; i < 4; ++i) fleet.tenants[i]->move(1);
  fleet.cluster.run_for(5min);
  CHECK(fleet.cluster.evictions() == 0);
}

TEST_CASE("the other nodes keep the Nacos clients of an isolated node, also if all its native clients have left") {
  SplitFleet fleet;
  fleet.clients(6, 0);
  fleet.client("nacos", 0, Api::nacos);
  fleet.cluster.run_for(10s);
  fleet.isolate();
  fleet.cluster.run_for(2min);
  CHECK(fleet.cluster.evictions() == 0);
  CHECK(fleet.listed_by_all("nacos"));
}

TEST_CASE(
    "an isolated node keeps Nacos clients that pick nodes at random, and the others a Eureka client beside them") {
  ClusterOptions options;
  options.seed = GENERATE(1u, 2u, 3u, 4u);
  SplitFleet fleet(options);
  for (int i = 0; i < 6; ++i) fleet.client(std::to_string(i), 0, Api::nacos).roam();
  fleet.client("eureka", 0, Api::eureka);
  fleet.cluster.run_for(1min);
  for (const auto& tenant : fleet.tenants) tenant->stop_roaming_at(0);
  fleet.cluster.run_for(6s);
  fleet.isolate();
  for (std::size_t i = 0; i < 6; ++i) fleet.tenants[i]->roam();
  fleet.cluster.run_for(5min);
  CHECK(fleet.cluster.machine(0).changes().size() == fleet.tenants.size());  // each came, and none went
  CHECK(fleet.listed_by_all("eureka"));
  fleet.cluster.heal_all();
  fleet.cluster.run_for(1min);
  for (const auto& tenant : fleet.tenants) CHECK(fleet.listed_by_all(tenant->key().id));
  expect_agreement(fleet.cluster);
}

TEST_CASE("an instance that ends after an isolated node has sent it away does not come back with that node") {
  const std::size_t home = GENERATE(0u, 1u);
  const bool cancels = GENERATE(false, true);
  SplitFleet fleet;
  Tenant& tenant = fleet.client("a", home);
  fleet.cluster.run_for(10s);
  fleet.isolate();
  tenant.move(0);
  fleet.cluster.run_for(12s);
  cancels ? tenant.leave() : tenant.die();
  fleet.cluster.run_for(1min);
  REQUIRE(fleet.listed_by_isolated("a"));
  fleet.cluster.heal_all();
  fleet.cluster.run_for(3s);
  CHECK(fleet.listed_by_none("a"));
  for (const std::size_t i : {1u, 2u}) CHECK(fleet.cluster.machine(i).changes().size() == 2);  // it came and went
}

TEST_CASE("an instance that reaches only the isolated node is listed by all when that node is back") {
  SplitFleet fleet;
  Tenant& tenant = fleet.tenant("a", 1);
  tenant.stop_registering();
  fleet.cluster.run_for(10s);
  fleet.isolate();
  tenant.move(0);
  fleet.cluster.run_for(1min);
  REQUIRE_FALSE(lists(fleet.cluster.machine(1), key("a")));
  fleet.cluster.heal_all();
  fleet.cluster.run_for(3s);
  CHECK(fleet.listed_by_all("a"));
  CHECK(fleet.cluster.machine(0).changes().size() == 1);  // it has never left there
}

TEST_CASE("an instance that was sent away and has arrived nowhere is evicted one lease after the isolation") {
  SplitFleet fleet;
  fleet.cluster.run_for(1s);
  fleet.isolate();
  fleet.cluster.machine(0).ask(leaving("a"));
  fleet.cluster.run_for(1min);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(17s);
  CHECK(fleet.listed_by_none("a"));
}

TEST_CASE("no lease ends between the return of a link and the news of where its client has gone") {
  SplitFleet fleet;
  for (int i = 0; i < 600; ++i) {
    fleet.cluster.machine(0).ask(leaving(std::to_string(i), 10, 30));
    fleet.cluster.run_for(10ms);
  }
  fleet.isolate();
  for (int i = 0; i < 600; ++i) fleet.cluster.machine(1).ask(leaving(std::to_string(i), 600, 3000));
  fleet.cluster.run_for(19s);
  fleet.cluster.heal_all();
  for (const std::size_t i : {1U, 2U}) fleet.cluster.slow(i, 0, 500ms);
  fleet.cluster.run_for(20s);
  CHECK(fleet.cluster.evictions() == 0);
}

TEST_CASE("an isolated node keeps an instance that it has sent away when it comes to expect only one peer") {
  SplitFleet fleet;
  fleet.cluster.run_for(1s);
  fleet.isolate();
  fleet.cluster.machine(0).ask(leaving("a"));
  fleet.cluster.run_for(GENERATE(1s, 60s));
  fleet.cluster.machine(0).expect_peers(1);
  fleet.cluster.run_for(2min);
  CHECK(fleet.listed_by_isolated("a"));

  fleet.cluster.heal_all();  // with its links, the lower count holds
  fleet.cluster.run_for(10s);
  fleet.isolate();
  fleet.cluster.machine(0).ask(leaving("b"));
  fleet.cluster.run_for(31s);
  CHECK_FALSE(fleet.listed_by_isolated("b"));
}

TEST_CASE("an isolated node counts the time limit for each instance that it has sent away") {
  ClusterOptions options;
  options.settings.self_preservation.preserve_max_infrastructure = 100s;
  SplitFleet fleet(options);
  fleet.cluster.run_for(1s);
  fleet.isolate();
  fleet.cluster.machine(0).ask(leaving("early"));
  fleet.cluster.run_for(60s);
  fleet.cluster.machine(0).ask(leaving("late"));
  fleet.cluster.run_for(15s + 41s);
  CHECK_FALSE(fleet.listed_by_isolated("early"));
  fleet.cluster.run_for(58s);
  CHECK(fleet.listed_by_isolated("late"));
  fleet.cluster.run_for(2s);
  CHECK_FALSE(fleet.listed_by_isolated("late"));
  CHECK(fleet.cluster.node(0).self_preservation(fleet.cluster.machine(0).now()).preservations.empty());
}

}  // namespace muster::sim
