#include <catch2/catch.hpp>

#include "tests/sim/cluster/callers/watched_site.hpp"

// Goal: the instances of a dead host are hidden within seconds, and nothing that works is hidden for a fault that is
// short, or that is the nodes' own. Method: named faults with the default lease, while the test reads each node's list.
namespace muster::sim::callers {
namespace {

Manner each_direct_manner() {
  return GENERATE(Manner::muster, Manner::eureka, Manner::nacos_http, Manner::nacos_grpc);
}

}  // namespace

TEST_CASE("an unplugged host that keeps a connection is hidden within 7 s, and shown within 3 s of its return") {
  WatchedSite site(
      {.seed = GENERATE(1u, 2u), .nodes = GENERATE(1u, 3u), .services = {2, 20}, .manner = each_direct_manner()});
  INFO(site.options().describe());
  const Instances dead = numbers({0, 2, 3, 4});
  site.unplug(dead, 20s);
  const Time back = site.nodes().now() + 20s;
  CHECK(site.hides_throughout(3500ms, {}));
  REQUIRE(site.hides_within(3500ms, dead));
  CHECK(site.evidence(0, 0) == core::Evidence::host_silent);
  CHECK(site.hides_throughout(back - site.nodes().now(), dead));
  CHECK(site.hides_within(3s, {}));
  CHECK(site.hides_throughout(100s, {}));
}

TEST_CASE("a dead host with only checks is hidden within 8 s") {
  WatchedSite site({.seed = GENERATE(1u, 2u, 3u), .services = {2, 10}, .health = Health::check});
  for (Instance& instance : site.instances()) instance.close_connections();
  const Instances dead = numbers({0, 2, 3, 4});
  site.unplug(dead, 300s);
  const Time back = site.nodes().now() + 300s;
  REQUIRE(site.hides_within(8s, dead));
  CHECK(site.hides_throughout(back - site.nodes().now(), dead));
  CHECK(site.hides_within(3s, {}));
}

TEST_CASE("a dead host with a TTL and a connection is hidden within 7 s") {
  WatchedSite site({.services = {2}, .manner = Manner::eureka, .health = Health::ttl});
  site.unplug(numbers({0}), 1h);
  CHECK(site.hides_within(7s, numbers({0})));
}

TEST_CASE("a dead host without a connection is hidden within one and a half intervals and 10 s") {
  WatchedSite site({.services = {2, 10}, .manner = Manner::eureka});
  for (Instance& instance : site.instances()) instance.close_idle_connections();
  site.run_for(65s);
  site.unplug(numbers({0, 2}), 1h);
  CHECK(site.hides_within(55s, numbers({0, 2})));
}

TEST_CASE("a zone that loses its power with its node is hidden within 8 s") {
  WatchedSite site(
      {.services = {3, 30}, .manner = each_direct_manner(), .health = GENERATE(Health::lease, Health::check)});
  Instances dead;
  for (const Instance& instance : site.instances()) dead[instance.host().number] = instance.host().zone == 0;
  Faults(site, 0s, 1h).cut_power(0);
  REQUIRE(site.hides_within(8s, dead));
  CHECK(site.hides_throughout(300s, dead));
}

TEST_CASE("an instance that was hidden early is evicted when its lease ends, and no sooner") {
  WatchedSite site({.services = {2}, .manner = Manner::eureka});
  site.unplug(numbers({0}), 1h);
  const auto state = [&] { return site.nodes().machine(0).node().instance(site.key(0)); };
  site.run_for(10s);
  CHECK(state().lease == core::LeaseState::ok);
  CHECK(site.hides_throughout(48s, numbers({0})));
  CHECK(state().entry);
  CHECK(site.hides_throughout(33s, numbers({0})));
  CHECK_FALSE(state().entry);
}

TEST_CASE("silence hides nothing early if most of the service or of the registry is silent") {
  WatchedSite site({.services = {3, 3, 2, 1, 1, 1}, .manner = each_direct_manner()});
  const Instances dead = GENERATE(numbers({0, 1}), numbers({8}), numbers({0, 3, 6, 8, 9, 10}));
  site.unplug(dead, 1h);
  CHECK(site.hides_throughout(55s, {}));
}

TEST_CASE("the lease decides if most of a service is silent, and a frozen process gets two more intervals") {
  WatchedSite site({.services = {3, 10, 20}, .manner = Manner::eureka});
  site.unplug(numbers({0, 1}), 1h);
  Faults(site, 0s, 1h).freeze(numbers({3}));
  CHECK(site.hides_throughout(59s, {}));
  CHECK(site.hides_within(32s, numbers({0, 1})));
  CHECK(site.hides_throughout(28s, numbers({0, 1})));
  CHECK(site.hides_within(60s, numbers({0, 1, 3})));
}

TEST_CASE("an instance that was hidden early returns when the rest of its service falls silent or leaves") {
  WatchedSite site({.services = {2, 10}, .manner = Manner::eureka});
  site.unplug(numbers({0}), 1h);
  REQUIRE(site.hides_within(7s, numbers({0})));
  SECTION("silent") {
    site.unplug(numbers({1}), 1h);
    CHECK(site.hides_within(7s, {}));
    CHECK(site.hides_throughout(30s, {}));
  }
  SECTION("left") {
    site.instances()[1].leave();
    CHECK(site.hides_within(500ms, numbers({1})));
  }
}

TEST_CASE("instances that the nodes cannot probe do not count as reachable") {
  WatchedSite site({.services = {3, 10}, .manner = Manner::eureka});
  Faults(site, 0s, 1h).block_probes(numbers({1}), Path::silent);
  site.unplug(numbers({0}), 1h);
  CHECK(site.hides_throughout(55s, {}));
}

TEST_CASE("a cut of 3 s hides nothing, whenever it begins") {
  WatchedSite site(
      {.nodes = GENERATE(1u, 3u), .services = {4}, .health = GENERATE(Health::lease, Health::check, Health::ttl)});
  for (int turn = 0; turn < 40; ++turn) {
    INFO(site.options().describe() << "; turn " << turn);
    site.unplug(numbers({0, 1}), 3s);
    REQUIRE(site.hides_throughout(7300ms, {}));
  }
}

TEST_CASE("a frozen process, a forgotten connection and a new firewall rule for probes hide nothing") {
  WatchedSite site({.services = {4}, .manner = Manner::eureka});
  Faults(site, 0s, 50s).freeze(numbers({0}));
  Faults(site, 0s, 50s).block_renewals(numbers({1}), Path::silent);
  Faults(site, 0s, 50s).block_probes(numbers({2}), Path::silent);
  CHECK(site.hides_throughout(120s, {}));
}

TEST_CASE("a host that any node reaches is hidden at no node") {
  WatchedSite site({.services = {4}, .manner = each_direct_manner(), .health = GENERATE(Health::lease, Health::check)});
  const std::size_t seeing = GENERATE(0u, 1u, 2u);
  Faults(site, 0s, 1h).block("two nodes are cut from a host", [seeing](const Host& from, const Host& to) {
    const auto is_cut = [seeing](const Host& node, const Host& other) {
      return node.role == Role::node && node.number != seeing && other.role == Role::instance && other.number == 0;
    };
    return is_cut(from, to) || is_cut(to, from) ? Path::silent : Path::open;
  });
  CHECK(site.hides_throughout(55s, {}));
}

TEST_CASE("a peer that is overloaded cannot confirm the silence, and one that hangs need not") {
  WatchedSite site({.services = {9}, .manner = Manner::eureka});
  const std::size_t other = (site.instances()[0].options().order.front() + 1) % 3;
  site.unplug(numbers({0}), 1h);
  site.nodes().machine(other).deliver(core::Backlog{true});
  CHECK(site.hides_throughout(15s, {}));
  SECTION("it catches up") {
    site.nodes().machine(other).deliver(core::Backlog{false});
  }
  SECTION("it hangs") {
    site.nodes().pause(other);
  }
  CHECK(site.hides_within(5s, numbers({0})));
}

TEST_CASE("a node that is cut off from its peers and from one host does not hide that early") {
  WatchedSite site({.services = {4}, .manner = Manner::eureka});
  const auto is_first = [](const Host& host, Role role) { return host.role == role && host.number == 0; };
  Faults(site, 0s, 1h).cut_from_peers(0);
  Faults(site, 0s, 1h).block("a node is cut from a host", [=](const Host& from, const Host& to) {
    const bool is_cut = (is_first(from, Role::node) && is_first(to, Role::instance)) ||
                        (is_first(to, Role::node) && is_first(from, Role::instance));
    return is_cut ? Path::silent : Path::open;
  });
  CHECK(site.hides_throughout(55s, {}));
}

TEST_CASE("blind nodes hide nothing, also while the hosts return one by one") {
  WatchedSite site({.nodes = GENERATE(1u, 3u), .services = {3, 10}, .health = GENERATE(Health::lease, Health::check)});
  INFO(site.options().describe());
  for (std::size_t number = 0; number < site.instances().size(); ++number)
    site.unplug(numbers({number}), 15s + 70ms * static_cast<int>(number));
  CHECK(site.hides_throughout(60s, {}));
}

TEST_CASE("a heartbeat shows an instance again although its port stays silent") {
  WatchedSite site({.services = {3}, .manner = GENERATE(Manner::muster, Manner::eureka)});
  Faults(site, 0s, 1h).block_probes(numbers({0}), Path::silent);
  Faults(site, 0s, 10s).block_renewals(numbers({0}), Path::silent);
  REQUIRE(site.hides_within(7s, numbers({0})));
  site.instances()[0].close_connections();
  CHECK(site.hides_within(40s, {}));
  CHECK(site.hides_throughout(200s, {}));
}

TEST_CASE("a host that boots again without its instance stays hidden") {
  WatchedSite site({.services = {3}, .manner = Manner::eureka});
  const Faults faults(site, 0s, 15s);
  site.unplug(numbers({0}), 15s);
  faults.part(1ms, 1h).kill(numbers({0}));
  REQUIRE(site.hides_within(7s, numbers({0})));
  CHECK(site.hides_throughout(100s, numbers({0})));
}

TEST_CASE("the setting and the length of the lease give the time") {
  const bool has_long_lease = GENERATE(true, false);
  WatchedSite site({.services = {2},
                    .lease = has_long_lease ? model::LeaseTerms{100, 450} : default_lease,
                    .manner = Manner::eureka,
                    .silence = has_long_lease ? 3500ms : 17500ms});
  site.unplug(numbers({0}), 1h);
  CHECK(site.hides_throughout(17500ms, {}));
  CHECK(site.hides_within(3500ms, numbers({0})));
}

TEST_CASE("nothing is hidden early if the rule is off") {
  SiteOptions options{.services = {2, 10}, .manner = Manner::eureka};
  SECTION("off") {
    options.silence = 0s;
  }
  SECTION("without crash detection") {
    options.probes = Probes::disabled;
  }
  WatchedSite site(options);
  site.unplug(numbers({0, 2}), 1h);
  site.run_for(55s);
  CHECK(site.hidden_at(0).none());
  CHECK(site.hidden_at(1).none());
}

TEST_CASE("a single node that restarts hides a silent host again soon") {
  WatchedSite site(
      {.nodes = 1, .services = {2, 10}, .manner = Manner::eureka, .health = GENERATE(Health::lease, Health::check)});
  site.unplug(numbers({0}), 1h);
  REQUIRE(site.hides_within(7s, numbers({0})));
  INFO(site.options().describe());
  site.nodes().machine(0).save();
  site.nodes().stop(0);
  site.nodes().start(0, DiskFate::newest);
  while (site.nodes().machine(0).node().state() != core::NodeState::ready) site.run_for(100ms);
  CHECK(site.hides_within(site.options().health == Health::lease ? 2s : 5s, numbers({0})));
  CHECK(site.hides_throughout(100s, numbers({0})));
}

TEST_CASE("the end of a drain does not show an instance whose host is silent") {
  WatchedSite site({.services = {3}, .manner = Manner::eureka, .health = GENERATE(Health::lease, Health::check)});
  site.unplug(numbers({0}), 1h);
  site.run_for(GENERATE(Time(0s), Time(8s)));
  site.nodes().machine(0).ask(core::SetOverride{.key = site.key(0)});
  site.run_for(8s);
  site.nodes().machine(0).ask(core::ClearOverride{.key = site.key(0)});
  site.run_for(300ms);
  CHECK(site.hides_throughout(30s, numbers({0})));
}

TEST_CASE("a checked instance that no probe has ever reached is not hidden when a node hangs") {
  WatchedSite site({.services = {10}, .health = Health::check});
  site.deploy(0, 1).is_too_far_for_probes = true;
  site.run_for(60s);
  site.nodes().pause(0);
  CHECK(site.hides_throughout(60s, {}));
}

TEST_CASE("an instance with a TTL whose port opens late is hidden early too") {
  WatchedSite site({.services = {2}, .manner = Manner::eureka, .health = Health::ttl});
  site.deploy(0, 0).open_port_after(45s);
  site.run_for(180s);
  site.unplug(numbers({2}), 1h);
  CHECK(site.hides_within(7s, numbers({2})));
}

TEST_CASE("a node that restarts hides what its peers hide, and they go on doing so") {
  WatchedSite site({.services = {2, 10}, .manner = Manner::eureka, .health = GENERATE(Health::lease, Health::check)});
  const std::size_t node = GENERATE(0u, 1u, 2u);
  INFO(site.options().describe() << "; node " << node);
  site.unplug(numbers({0}), 1h);
  REQUIRE(site.hides_within(7s, numbers({0})));
  site.nodes().stop(node);
  CHECK(site.hides_throughout(5s, numbers({0})));
  site.nodes().start(node, GENERATE(DiskFate::newest, DiskFate::fresh));
  CHECK(site.hides_within(2s, numbers({0})));
  CHECK(site.hides_throughout(30s, numbers({0})));
}

}  // namespace muster::sim::callers
