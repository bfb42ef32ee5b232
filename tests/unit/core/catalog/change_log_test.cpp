// Goal: each reader gets every change since its last read once. If the log has already dropped some of these changes,
// it reports that. Method: the test uses the log without a node.
#include "server/core/catalog/change_log.hpp"

#include <array>
#include <catch2/catch.hpp>

using namespace muster::core;
using namespace std::chrono_literals;

namespace {

struct World {
  ChangeLog log;
  Service a, b;
  std::uint64_t revision = 0;

  void change(Slot& slot, Service& service, const std::string& id, Monotonic at) {
    slot.service = &service;
    auto entry = std::make_shared<Entry>();
    entry->id = id;
    log.append(slot, Cause::changed, entry, {at, at}, ++revision);
  }
  void trim(Monotonic now, Monotonic retention, std::size_t length) {
    log.trim({now, now}, retention, length, [](Service&, const EntryPtr&) {});
  }
};

}  // namespace

TEST_CASE("the latest changes have one entry for each instance, in the order of its last change") {
  World world;
  Slot x, y;
  world.change(x, world.a, "x1", 1s);
  world.change(y, world.b, "y1", 2s);
  world.change(x, world.a, "x2", 3s);
  const auto latest = world.log.latest();
  REQUIRE(latest.size() == 2);
  CHECK(latest[0]->id == "y1");
  CHECK(latest[1]->id == "x2");
}

TEST_CASE("changes of one service since a revision leave out other services") {
  World world;
  Slot x, y;
  world.change(x, world.a, "x1", 1s);
  world.change(y, world.b, "y1", 2s);
  world.change(x, world.a, "x2", 3s);
  const auto since = world.log.since(world.a, 1);
  REQUIRE(since);
  REQUIRE(since->size() == 1);
  CHECK(since->front().entry->id == "x2");
  CHECK(world.log.since(world.b, 2)->empty());
}

TEST_CASE("a reader that is older than the oldest change must read everything") {
  World world;
  std::array<Slot, 5> slots;
  for (int i = 1; i <= 5; ++i) world.change(slots[static_cast<std::size_t>(i - 1)], world.a, "x", i * 1s);
  world.trim(10s, 7s, 100);
  CHECK(world.log.size() == 3);
  CHECK_FALSE(world.log.since(world.a, 1));
  CHECK(world.log.since(world.a, 2)->size() == 3);
  world.trim(10s, 7s, 1);
  CHECK_FALSE(world.log.since(world.a, 2));
  CHECK(world.log.since(world.a, 4)->size() == 1);
}

TEST_CASE("the log does not keep content that was replaced") {
  World world;
  Slot x;
  world.change(x, world.a, "x1", 1s);
  const std::weak_ptr<const Entry> first = world.log.latest().front();
  world.change(x, world.a, "x2", 2s);
  CHECK(first.expired());
  CHECK(world.log.since(world.a, 0)->size() == 1);
}

TEST_CASE("a service reaches back as far as its own changes do") {
  World world;
  std::array<Slot, 3> slots;
  world.change(slots[0], world.b, "y", 1s);
  world.change(slots[1], world.a, "x1", 2s);
  world.change(slots[2], world.a, "x2", 3s);
  world.trim(10s, 7s, 100);
  CHECK_FALSE(world.log.since(world.a, 1));
  CHECK(world.log.since(world.a, 2)->size() == 1);
  CHECK(world.log.since(world.b, 1)->empty());
  CHECK_FALSE(world.log.since(world.b, 0));
  CHECK_FALSE(world.log.since(1));
  CHECK(world.log.since(2)->size() == 1);
}
