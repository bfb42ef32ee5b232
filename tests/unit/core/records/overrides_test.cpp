// Goal: an override ends once, and on time. An override is orphaned exactly while it has no live instance.
// Method: the test uses records and overrides without the rest of a node.
#include <catch2/catch.hpp>

#include "server/core/records/overrides.hpp"
#include "server/core/records/tombstones.hpp"
#include "tests/unit/core/records_world.hpp"

namespace muster::core::test {

struct OverridesWorld : RecordsWorld {
  Overrides overrides{time, membership, records};
  TimerWheel wheel{now.monotonic};
  Tombstones tombstones{time, wheel, replication, 1};

  bool drain(Slot& slot, std::chrono::milliseconds ttl = 0ms, model::Origin node = here) {
    auto override_ = std::make_shared<Override>();
    override_->value = Status::out_of_service;
    override_->reason = "deploy";
    if (ttl.count() > 0) override_->until_ms = time.wall_ms() + ttl.count();
    if (node == here) return overrides.put(slot, *override_);
    // As if another node had accepted it.
    override_->version = {records.next_version(slot.entry->record).clock, node};
    Record record = slot.entry->record;
    record.override_ = model::ShownOverride(*override_);
    records.modify(slot, std::move(record), Cause::drained);
    overrides.update(slot);
    return true;
  }
  void leave(Slot& slot) {
    cancel(slot);
    tombstones.keep(slot, 600s);
    overrides.update(slot);
  }
  /// Ends all overrides that are due, and returns how many.
  int end_due() {
    int count = 0;
    for (; Slot* slot = overrides.next_due(); ++count) overrides.end(*slot);
    return count;
  }
};

TEST_CASE("an override ends once, at its end") {
  OverridesWorld world;
  Slot& slot = world.add("a");
  CHECK(world.drain(slot, 10s));
  CHECK(slot.entry->visible == Status::out_of_service);
  world.pass(9900ms);
  CHECK(world.end_due() == 0);
  world.pass(200ms);
  CHECK(world.end_due() == 1);
  CHECK(slot.entry->visible == Status::up);
  world.pass(48h);
  CHECK(world.end_due() == 0);
}

TEST_CASE("a later override replaces the end of the earlier one") {
  OverridesWorld world;
  Slot& slot = world.add("a");
  world.drain(slot, 10s);
  world.drain(slot, 30s);
  world.pass(20s);
  CHECK(world.end_due() == 0);
  world.drain(slot);
  world.pass(30s);
  CHECK(world.end_due() == 0);
  CHECK_FALSE(world.drain(slot));  // setting the same override again changes nothing
}

TEST_CASE("an override is orphaned while its instance is away") {
  OverridesWorld world;
  Slot& slot = world.add("a");
  world.drain(slot);
  CHECK(world.overrides.orphaned().empty());
  world.leave(slot);
  CHECK(world.overrides.orphaned().size() == 1);
  world.add("a");
  world.overrides.update(slot);
  CHECK(world.overrides.orphaned().empty());
  CHECK(slot.entry->visible == Status::out_of_service);
  world.pass(25h);
  CHECK(world.end_due() == 0);
}

TEST_CASE("an orphaned override ends after a day, or at its own end") {
  OverridesWorld world;
  Slot &a = world.add("a"), &b = world.add("b");
  world.drain(a);
  world.drain(b, 1h);
  world.leave(a);
  world.leave(b);
  world.pass(61min);
  CHECK(world.end_due() == 1);
  CHECK(world.overrides.orphaned().begin()->first.id == "a");
  world.pass(23h);
  CHECK(world.end_due() == 1);
  CHECK(world.overrides.orphaned().empty());
}

TEST_CASE("only the node that accepted an override ends it, while that node is reachable") {
  OverridesWorld world;
  Slot& slot = world.add("a");
  world.membership.up(there, true, world.time.running());
  world.drain(slot, 10s, there);
  world.pass(11s);
  CHECK(world.end_due() == 0);
  world.pass(60s);  // no message has arrived from that node for a minute
  CHECK(world.end_due() == 1);
}

}  // namespace muster::core::test
