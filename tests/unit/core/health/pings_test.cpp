// Goal: the dead host of an instance without a check is found without connections to its port. Method: a single node.
#include <catch2/catch.hpp>

#include "tests/unit/core/health/detecting.hpp"

namespace muster::core::test {

namespace {

struct Unchecked : Detecting {
  explicit Unchecked(std::uint64_t count) {
    for (std::uint64_t number = 1; number <= count; ++number) add_from(number, address_of(number));
    run(10s);
  }
  void add_from(std::uint64_t number, const std::string& caller) {
    model::Instance instance;
    instance.host_name = instance.address = address_of(number);
    instance.port = {3306, true};
    instance.checks = {model::Check{}};
    command(Register{.key = {"orders", std::to_string(number)}, .payload = model::pack(instance)}, Caller{caller});
  }
  void cut_power(std::uint64_t number) { network[address_of(number)] = ProbeResult::unknown; }
};

}  // namespace

TEST_CASE("pings: a host that runs gets one every three seconds, and its port gets no connection") {
  Unchecked node(2);
  node.add_from(3, "10.9.9.9");
  node.pings.clear();
  node.run(60s);
  CHECK(node.pings == std::map<std::string, unsigned>{{"10.0.1.1", 20}, {"10.0.1.2", 20}});
  CHECK(node.connections.empty());
}

TEST_CASE("pings: the instance is DOWN while its host is silent, is never evicted, and is UP when the host answers") {
  Unchecked node(3);
  node.cut_power(1);
  node.run(7s);
  CHECK(node.evidence("1") == Evidence::host_silent);
  node.run(1h);
  CHECK(node.down() == 1);
  CHECK(node.connections.size() == 1);
  node.network.erase(Detecting::address_of(1));
  node.run(3s);
  CHECK(node.down() == 0);
  CHECK(node.evidence("1") == Evidence::not_checked);
}

TEST_CASE("pings: most of a service is DOWN after 20 s, and its last instance after 15 minutes") {
  Unchecked node(3);
  node.cut_power(1);
  node.cut_power(2);
  node.run(14s);
  CHECK(node.down() == 0);
  node.run(7s);
  CHECK(node.down() == 2);
  node.cut_power(3);
  node.run(14min);
  CHECK(node.evidence("3") == Evidence::check_short);
  node.run(2min);
  CHECK(node.down() == 3);
}

TEST_CASE("pings: a firewall that blocks most of a large service hides nothing, however the pings are spread") {
  Unchecked node(0);
  for (std::uint64_t number = 1; number <= 20; ++number) {
    node.add_from(number, Detecting::address_of(number));
    node.run(200ms);
  }
  node.run(10s);
  const std::uint64_t blocked = GENERATE(16U, 20U);
  for (std::uint64_t number = 1; number <= blocked; ++number) node.cut_power(number);
  node.run(1min);
  CHECK(std::ranges::count(node.causes, Cause::unreachable) == 0);
  CHECK(node.node.troubled_services().checks_time_out.size() == 1);
}

TEST_CASE("pings: instances that have been dead for long do not count against the registry") {
  Unchecked node(8);
  for (std::uint64_t number = 1; number <= 8; ++number) node.cut_power(number);
  node.run(16min);
  node.add_fleet(4, "billing", 11);
  node.unplug(11);
  node.run(5s);
  CHECK(node.down() == 9);
}

TEST_CASE("pings: a registration shows an instance again whose pings and port are blocked") {
  Unchecked node(3);
  node.cut_power(1);
  node.run(10s);
  REQUIRE(node.down() == 1);
  node.add_from(1, Detecting::address_of(1));
  node.run(10min);
  CHECK(node.down() == 0);
}

TEST_CASE("pings: they leave room for other probes, however many hosts there are") {
  Unchecked node(100);
  Settings settings;
  settings.crash_detection.probes_per_second = 10;
  node.node.reconfigure(settings);
  node.run(10s);
  node.add_fleet(1, "billing", 200);
  node.kill(200);
  node.run(1s);
  CHECK(node.down() == 1);
}

TEST_CASE("pings: a probe that cannot be tried does not show a dead instance again") {
  Unchecked node(3);
  node.cut_power(1);
  node.run(1min);
  for (int tick = 0; tick < 50; ++tick) {
    node.pass(100ms);
    for (const Probe& probe : std::exchange(node.probes, {}))
      node.handle(Probed{probe.id, ProbeResult::unknown, /*tried=*/false});
  }
  CHECK(node.down() == 1);
}

TEST_CASE("pings: they begin when a reload allows them") {
  Unchecked node(0);
  Settings off;
  if (GENERATE(true, false))
    off.crash_detection.enabled = false;
  else
    off.crash_detection.silence = {};
  node.node.reconfigure(off);
  for (std::uint64_t number = 1; number <= 3; ++number) node.add_from(number, Detecting::address_of(number));
  node.run(10s);
  CHECK(node.pings.empty());
  node.node.reconfigure({});
  node.run(5s);
  node.cut_power(1);
  node.run(8s);
  CHECK(node.down() == 1);
}

TEST_CASE("pings: a new firewall rule for pings hides nothing, and causes few connections") {
  Unchecked node(3);
  node.blocks_pings = true;
  node.run(1h);
  CHECK(std::ranges::count(node.causes, Cause::unreachable) == 0);
  CHECK(node.connections[Detecting::address_of(1)] <= 10);
}

}  // namespace muster::core::test
