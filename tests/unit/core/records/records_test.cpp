// Goal: each change of content gets one revision, one entry in the change log and one report, and is sent to the peers
// once. Method: the test uses the records without the rest of a node, and one linked peer.
#include <catch2/catch.hpp>

#include "tests/unit/core/records_world.hpp"

namespace muster::core::test {

struct LinkedWorld : RecordsWorld {
  LinkedWorld() { membership.up(there, true, time.running()); }
};

TEST_CASE("a change of content is counted, logged, reported and sent once") {
  LinkedWorld world;
  world.records.set_by("10.0.0.9");
  Slot& slot = world.add("a");
  world.records.modify(slot, slot.entry->record, Cause::changed);
  const auto changes = world.records.take_changes();
  REQUIRE(changes.size() == 2);
  CHECK(changes[0].revision == 1);
  CHECK(changes[0].cause == Cause::registered);
  CHECK(changes[0].by == "10.0.0.9");
  CHECK(changes[0].node == here.node);
  CHECK_FALSE(changes[0].past);
  CHECK(changes[1].revision == 2);
  CHECK(changes[1].entry == slot.entry);
  CHECK(world.records.log().size() == 2);
  CHECK(world.records.take_changes().empty());
  CHECK(world.sent() == 1);  // the second change has no new write
}

TEST_CASE("a removal shows the last content, even if the record does not keep it") {
  LinkedWorld world;
  Slot& slot = world.add("a");
  world.sent();
  Record record;
  record.home = {world.records.next_version(record), here};
  world.records.take_changes();
  world.records.end(slot, record, Cause::expired);
  const auto changes = world.records.take_changes();
  REQUIRE(changes.size() == 1);
  CHECK(changes[0].entry->record.registration);
  CHECK(changes[0].entry->action == Action::deleted);
  CHECK_FALSE(slot.live);
  CHECK_FALSE(slot.entry->record.registration);
  CHECK(world.sent() == 1);
}

TEST_CASE("a quiet change is sent to peers, but readers do not see it") {
  LinkedWorld world;
  Slot& slot = world.add("a");
  world.sent();
  world.records.take_changes();
  Record record = slot.entry->record;
  record.home = {world.records.next_version(record), there};
  world.records.replace_quietly(slot, record);
  CHECK(world.records.take_changes().empty());
  CHECK(world.records.log().size() == 1);
  CHECK(world.sent() == 1);
}

TEST_CASE("a record that ended before the start is reported as one change, marked as past") {
  LinkedWorld world;
  Slot& known = world.add("a");
  world.cancel(known);
  const Record ended = known.entry->record;
  world.records.take_changes();
  Slot& slot = world.records.slot({"orders", "b"});
  world.records.end_in_past(slot, ended);
  const auto changes = world.records.take_changes();
  REQUIRE(changes.size() == 1);
  CHECK(changes[0].past);
  CHECK(changes[0].revision == 3);
  CHECK(changes[0].cause == Cause::cancelled);
}

TEST_CASE("after the start, only what happened in the past is reported") {
  RecordsWorld world;
  Slot& slot = world.add("a");
  world.records.report_past(slot, Cause::drained);
  world.records.drop_reports();
  const auto changes = world.records.take_changes();
  REQUIRE(changes.size() == 1);
  CHECK(changes[0].cause == Cause::drained);
  CHECK(changes[0].revision == 0);
}

TEST_CASE("new versions are later than those received, even if the clock is set back") {
  RecordsWorld world;
  Record record;
  const Version first = world.records.next_version(record);
  world.records.clock().observe({first.clock + 1000, there});
  world.now.wall_ms -= 60'000;
  world.time.advance(world.now);
  CHECK(world.records.next_version(record).clock > first.clock + 1000);
}

TEST_CASE("a slot is dropped when its record is forgotten and its last change has left the log") {
  RecordsWorld world;
  Slot& slot = world.add("a");
  world.cancel(slot);
  world.records.forget(slot);
  CHECK(world.records.find({"orders", "a"}));
  world.pass(2s);
  world.records.trim_log(1s, 100);
  CHECK_FALSE(world.records.find({"orders", "a"}));
  CHECK_FALSE(world.records.catalog().knows_service("orders"));
}

}  // namespace muster::core::test
