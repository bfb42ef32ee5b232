// Goal: instances that fail together are preserved, if they have a scope in common. No other instances are preserved.
// Method: the test makes slots, and lets some of them fail.
#include "server/core/leases/self_preservation.hpp"

#include <catch2/catch.hpp>
#include <map>
#include <vector>

#include "server/core/catalog/slot.hpp"

using namespace muster::core;
using namespace std::chrono_literals;

namespace {

struct World {
  TimerWheel wheel{100s};
  SelfPreservation evaluate{SelfPreservationSettings{}, wheel};
  std::map<std::string, std::unique_ptr<Service>> services;
  std::vector<std::unique_ptr<Slot>> slots;

  ~World() {
    for (auto& slot : slots) evaluate.leave(*slot);
  }

  /// Adds an instance in a network such as `10.0.1`, with its own address. If `network` is empty, the instance has only
  /// a host name.
  Slot& add(const std::string& service, const std::string& network, const std::string& zone = "") {
    const std::string number = std::to_string(slots.size());
    return add_at(network.empty() ? "host-" + number : network + '.' + number, service, zone);
  }

  Slot& add_at(const std::string& address, const std::string& service, const std::string& zone = "") {
    auto& known = services[service];
    if (!known) {
      known = std::make_unique<Service>();
      known->name = std::make_shared<const std::string>(service);
    }
    auto slot = std::make_unique<Slot>();
    slot->service = known.get();
    auto entry = std::make_shared<Entry>();
    entry->service = known->name;
    entry->id = std::to_string(slots.size());
    slot->entry = std::move(entry);
    evaluate.join(*slot, address, zone);
    slots.push_back(std::move(slot));
    return *slots.back();
  }

  /// Makes the first `count` slots fail, then returns how many of them are preserved.
  std::size_t fail_first(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) evaluate.set_failing(*slots[i], true);
    std::size_t preserved = 0;
    for (std::size_t i = 0; i < count; ++i) preserved += evaluate.preserve(*slots[i], 100s, 0) ? 1 : 0;
    return preserved;
  }
};

}  // namespace

TEST_CASE("one dead instance of two is not preserved") {
  World world;
  world.add("a", "10.0.0");
  world.add("a", "10.0.0");
  CHECK(world.fail_first(1) == 0);
}

TEST_CASE("a service is preserved if at least five instances and 15 percent fail") {
  struct Row {
    std::size_t instances, failing, preserved;
  };
  const Row row = GENERATE(Row{9, 9, 0}, Row{10, 10, 10}, Row{10, 4, 0}, Row{10, 5, 5}, Row{41, 6, 0}, Row{40, 6, 6});
  World world;
  for (std::size_t i = 0; i < row.instances; ++i) world.add("a", "");
  CHECK(world.fail_first(row.failing) == row.preserved);
}

TEST_CASE("if three services fail in one subnet, the subnet is preserved") {
  World world;
  for (int i = 0; i < 12; ++i) world.add(std::string(1, "abc"[i % 3]), "10.0.1");
  for (int i = 0; i < 30; ++i) world.add(std::string(1, "abc"[i % 3]), "10.0.2");
  CHECK(world.fail_first(12) == 12);
  const auto preservations = world.evaluate.preservations(100s, 0);
  REQUIRE(preservations.size() == 1);
  CHECK(preservations[0].kind == ScopeKind::subnet);
  CHECK(preservations[0].name == "10.0.1.0/24");
}

TEST_CASE("a subnet in which most instances renew is not preserved") {
  const std::size_t failing = GENERATE(14, 15);
  World world;
  for (int i = 0; i < 30; ++i) world.add(std::string(1, static_cast<char>('a' + i % 6)), "10.0.1");
  CHECK(world.fail_first(failing) == (failing == 15 ? 15 : 0));
}

TEST_CASE("one address counts once, however many of its instances fail") {
  World world;
  const std::size_t addresses = GENERATE(4, 5);
  for (std::size_t i = 0; i < 60; ++i)
    world.add_at("10.0.1." + std::to_string(i % addresses), std::string(1, "abc"[i % 3]));
  for (int i = 0; i < 5; ++i) world.add("d", "10.0.1");
  CHECK(world.fail_first(60) == (addresses == 5 ? 60 : 0));
}

TEST_CASE("a few addresses with many healthy instances do not hide that most addresses fail") {
  World world;
  for (std::size_t i = 0; i < 180; ++i) world.add_at("10.0.1." + std::to_string(i % 9), "s" + std::to_string(i / 9));
  for (std::size_t i = 0; i < 20; ++i) world.add_at("10.0.1.9", "s" + std::to_string(i));
  CHECK(world.fail_first(180) == 180);
}

TEST_CASE("an instance that is late because its home node is silent does not count as a failure of its scope") {
  World world;
  for (std::size_t i = 0; i < 30; ++i) {
    Slot& slot = world.add(std::string(1, "abc"[i % 3]), "10.0.1");
    if (i >= 10) world.evaluate.set_home(slot, "node-b");
  }
  world.evaluate.update_homes([](const std::string&) { return SelfPreservation::HomeState::ended; }, 100s);
  for (std::size_t i = 10; i < 30; ++i) world.evaluate.set_failing(*world.slots[i], true, /*home_silent=*/true);
  CHECK(world.fail_first(1) == 0);
  CHECK(world.evaluate.preserve(*world.slots[10], 100s, 0));
}

TEST_CASE("leases of a silent home node are preserved while most of them have not renewed elsewhere") {
  World world;
  for (int i = 0; i < 4; ++i) world.evaluate.set_home(world.add("a", ""), "node-b");
  const auto reachable = [](bool answer) {
    using State = SelfPreservation::HomeState;
    return [answer](const std::string&) { return answer ? State::explained : State::ended; };
  };
  world.evaluate.update_homes(reachable(true), 90s);
  CHECK(world.fail_first(1) == 0);
  world.evaluate.update_homes(reachable(false), 100s);
  CHECK(world.fail_first(1) == 1);
  world.evaluate.set_home(*world.slots[3], "");  // this lease was renewed here
  world.evaluate.update_homes(reachable(false), 100s);
  CHECK(world.evaluate.advance(101s, 0).recovered.empty());
  world.evaluate.set_home(*world.slots[2], "");
  CHECK(world.evaluate.advance(102s, 0).recovered.size() == 1);
  CHECK_FALSE(world.evaluate.preserve(*world.slots[0], 103s, 0));
}

TEST_CASE("if one big service dies in its subnet, only the service is preserved, even if a few others fail too") {
  World world;
  for (int i = 0; i < 60; ++i) world.add("big", "10.0.1");
  world.add("b", "10.0.1");
  world.add("c", "10.0.1");
  for (int i = 0; i < 30; ++i) world.add("b", "10.0.1");
  CHECK(world.fail_first(60) == 60);
  for (std::size_t i = 60; i < 62; ++i) {
    world.evaluate.set_failing(*world.slots[i], true);
    CHECK_FALSE(world.evaluate.preserve(*world.slots[i], 101s, 0));
  }
  const auto preservations = world.evaluate.preservations(101s, 0);
  REQUIRE(preservations.size() == 1);
  CHECK(preservations[0].kind == ScopeKind::service);
}

TEST_CASE("a preservation ends by recovery and gives back the leases that it preserved") {
  World world;
  for (int i = 0; i < 20; ++i) world.add("a", "");
  REQUIRE(world.fail_first(10) == 10);
  CHECK(world.evaluate.advance(101s, 0).began.size() == 1);
  for (std::size_t i = 0; i < 7; ++i) world.evaluate.set_failing(*world.slots[i], false);
  const auto progress = world.evaluate.advance(102s, 0);
  CHECK(progress.recovered.size() == 3);
  CHECK(progress.ended.size() == 1);
  CHECK(progress.evict.empty());
  CHECK(world.evaluate.preservations(102s, 0).empty());
  CHECK(world.evaluate.preserved_instances() == 0);
}

TEST_CASE("a lease that is no longer preserved gets a timer that fires at once") {
  World world;
  for (int i = 0; i < 12; ++i) world.add("a", "");
  REQUIRE(world.fail_first(12) == 12);
  world.evaluate.set_failing(*world.slots[0], false);
  world.evaluate.leave(*world.slots[1]);
  world.evaluate.stop_preserving(*world.slots[2]);
  std::vector<TimerHook*> fired;
  world.wheel.advance(100s + TimerWheel::tick, [&](TimerHook& hook) { fired.push_back(&hook); });
  CHECK(fired == std::vector<TimerHook*>{world.slots[0].get(), world.slots[1].get(), world.slots[2].get()});
  CHECK(world.evaluate.preserved_instances() == 9);
}

TEST_CASE("a preservation whose time is up evicts in batches, the longest preserved first") {
  World world;
  for (int i = 0; i < 12; ++i) world.add("a", "");
  REQUIRE(world.fail_first(12) == 12);
  CHECK(world.evaluate.advance(219s, 0).evict.empty());
  const auto first = world.evaluate.advance(220s, 0);
  REQUIRE(first.evict.size() == 5);
  CHECK(first.evict[0].slot == world.slots[0].get());
  CHECK(first.evict[0].cause == Cause::preservation_expired);
  for (const auto& one : first.evict) world.evaluate.leave(*one.slot);
  CHECK(world.evaluate.advance(222s, 0).evict.empty());
  const auto second = world.evaluate.advance(225s, 0);
  CHECK(second.evict.size() == 5);
  for (const auto& one : second.evict) world.evaluate.leave(*one.slot);
  const auto third = world.evaluate.advance(230s, 0);
  CHECK(third.evict.size() == 2);
  CHECK(third.ended.size() == 1);
}

TEST_CASE("an operator releases a preservation") {
  World world;
  for (int i = 0; i < 12; ++i) world.add("a", "");
  REQUIRE(world.fail_first(12) == 12);
  CHECK_FALSE(world.evaluate.release(ScopeKind::service, "b", 101s));
  CHECK(world.evaluate.release(ScopeKind::service, "a", 101s));
  const auto progress = world.evaluate.advance(101s, 0);
  REQUIRE(progress.evict.size() == 5);
  CHECK(progress.evict[0].cause == Cause::preservation_released);
}

TEST_CASE("subnets are /24 and /64") {
  CHECK(subnet_of("10.1.2.3") == "10.1.2.0/24");
  CHECK(subnet_of("2001:db8:1:2:3:4:5:6") == "2001:db8:1:2::/64");
  CHECK(subnet_of("host.example").empty());
  CHECK(subnet_of("").empty());
}
