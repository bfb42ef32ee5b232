// Goal: a record that has ended is forgotten when all peers know that it ended. The oldest is forgotten first. Method:
// the test uses records and tombstones without the rest of a node.
#include <catch2/catch.hpp>

#include "server/core/records/tombstones.hpp"
#include "tests/unit/core/records_world.hpp"

namespace muster::core::test {

struct TombstonesWorld : RecordsWorld {
  TimerWheel wheel{now.monotonic};
  Tombstones tombstones{time, wheel, replication, 1};

  Slot& ended(const std::string& id) {
    Slot& slot = add(id);
    cancel(slot);
    tombstones.keep(slot, 600s);
    return slot;
  }
  /// Returns the slots whose timers fire.
  std::vector<Slot*> due() {
    std::vector<Slot*> out;
    wheel.advance(time.running(), [&](TimerHook& hook) { out.push_back(static_cast<Slot*>(&hook)); });
    return out;
  }
};

TEST_CASE("tombstones are ordered by the end of their record") {
  TombstonesWorld world;
  Slot& b = world.ended("b");
  world.pass(1s);
  Slot& a = world.ended("a");
  CHECK(&world.tombstones.oldest() == &b);
  world.pass(1s);
  world.tombstones.keep(b, 600s);  // its record has changed
  CHECK(world.tombstones.size() == 2);
  CHECK(&world.tombstones.oldest() == &a);
  world.tombstones.drop(a);
  CHECK_FALSE(world.tombstones.has(a));
  CHECK(world.tombstones.entries() == std::vector<EntryPtr>{b.entry});
}

TEST_CASE("a delete is remembered until every peer knows of it, but for a day at most") {
  TombstonesWorld world;
  Slot& slot = world.ended("a");
  world.pass(601s);
  REQUIRE(world.due() == std::vector<Slot*>{&slot});
  CHECK(world.tombstones.may_forget(slot, /*peers=*/0));
  CHECK_FALSE(world.tombstones.may_forget(slot, /*peers=*/1));
  world.pass(61s);
  CHECK(world.due() == std::vector<Slot*>{&slot});  // it is checked again later
  world.pass(24h);
  CHECK(world.tombstones.may_forget(slot, /*peers=*/1));
}

TEST_CASE("the tombstones of a service are found by its name, in the order of their ids") {
  TombstonesWorld world;
  const auto ids_of = [&](const std::string& service) {
    std::string out;
    world.tombstones.for_each(service, [&](const EntryPtr& entry) { out += entry->id; });
    return out;
  };
  Slot &b = world.ended("b"), &a = world.ended("a");
  CHECK(ids_of("orders") == "ab");
  CHECK(ids_of("") == "ab");
  CHECK(ids_of("carts").empty());
  CHECK(world.tombstones.with_registration("orders", 1) == std::vector<EntryPtr>{a.entry});
  for (Slot* slot : {&a, &b, &b}) world.tombstones.drop(*slot);
  CHECK(ids_of("").empty());
  CHECK(world.tombstones.with_registration("orders", 1).empty());
  CHECK(world.tombstones.bytes() == 0);
}

}  // namespace muster::core::test
