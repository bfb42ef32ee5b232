// Goal: each command does what its header promises. Method: the test sends single commands to a node, and moves its
// clock. tests/sim tests sequences, faults and races.
#include "tests/unit/core/node_world.hpp"

#include <limits>

using namespace muster;
using namespace muster::core;
using namespace muster::core::test;

TEST_CASE("a registered instance is visible everywhere at once, with the address of its lease") {
  World world;
  const Outcome outcome = world.send(registration("a"));
  CHECK(outcome.result == Result::created);
  REQUIRE(outcome.state.entry);
  CHECK(outcome.state.entry->record.registration->incarnation == static_cast<Incarnation>(World::start_ms));
  CHECK(outcome.state.expires_ms == World::start_ms + 90'000);
  CHECK(world.node.service("orders")->size == 1);
  CHECK(world.node.registry()->size == 1);
  CHECK(world.node.delta()->entries.size() == 1);
  CHECK(pick_vip(*world.node.services_of_vip("orders-v2", false).at(0)->segments.at(0), "orders-v2", false).size() ==
        1);
  CHECK(world.node.services_of_vip("orders", true).empty());
  CHECK(world.node.services()->size == 1);
  CHECK(world.node.service("other") == nullptr);
}

TEST_CASE("a lease ends on time if it is not renewed, and continues if it is") {
  World world;
  world.send(registration("dead"));
  world.send(registration("alive"));
  CHECK(world.pass(60s).empty());
  CHECK(world.send(Renew{{"orders", "alive"}}).result == Result::unchanged);
  CHECK(world.read("dead").state.lease == LeaseState::late);
  CHECK(world.pass(29'900ms).empty());
  const auto changes = world.pass(300ms);
  REQUIRE(changes.size() == 1);
  CHECK(changes[0].cause == Cause::expired);
  CHECK(changes[0].entry->id == "dead");
  CHECK(world.read("dead").result == Result::unknown_instance);
  CHECK(world.send(Renew{{"orders", "dead"}}).result == Result::unknown_instance);
  CHECK(world.read("alive").result == Result::ok);
}

TEST_CASE("time in which the node was stopped is added to every lease") {
  World world;
  world.send(registration("a"));
  world.now.monotonic += 10min;
  CHECK(world.pass(89s).empty());
  CHECK(world.pass(2s).size() == 1);
  CHECK(world.node.counters().pauses == 1);
}

TEST_CASE("a registration that differs only in its timestamps is a renewal and no change") {
  World world;
  world.send(eureka("a", 1000));
  const auto before = world.node.service("orders");
  world.pass(50s);
  CHECK(world.read("a").state.lease == LeaseState::late);
  CHECK(world.send(eureka("a", 2000)).result == Result::unchanged);
  CHECK(world.node.service("orders")->revision == before->revision);
  CHECK(world.node.service("orders")->hash == before->hash);
  CHECK(world.read("a").state.dirty_ms == 2000);
  CHECK(world.read("a").state.lease == LeaseState::ok);
}

TEST_CASE("a cleared override is remembered, even when its change has left the log") {
  Settings settings;
  settings.tombstone_retention = 60s;
  World world(settings);
  world.send(registration("a"));
  world.send(drain("a"));
  world.send(Cancel{{"orders", "a"}});
  world.pass(150s);  // the tombstone is forgotten; the override is not, and its change is still in the log
  world.send(ClearOverride{{"orders", "a"}});
  world.pass(40s);  // the change has left the log
  const Snapshot snapshot = world.node.snapshot();
  REQUIRE(snapshot.dead.size == 1);
  CHECK(snapshot.dead.list().front()->record.override_);
  world.send(registration("a"));
  CHECK(world.read("a").result == Result::ok);
}

TEST_CASE(
    "a drain shows at once, survives re-registration and a cancel, and the reported status returns when it ends") {
  World world;
  world.send(registration("a"));
  CHECK(world.send(drain("a")).state.entry->visible == Status::out_of_service);
  Register changed = registration("a");
  changed.lease.duration_s = 60;
  world.send(changed);
  CHECK(world.read("a").state.entry->visible == Status::out_of_service);
  world.send(Cancel{{"orders", "a"}});
  CHECK(world.node.orphaned_overrides().size() == 1);
  world.send(registration("a"));
  CHECK(world.node.orphaned_overrides().empty());
  CHECK(world.read("a").state.entry->visible == Status::out_of_service);
  CHECK(world.send(ClearOverride{{"orders", "a"}}).state.entry->visible == Status::up);
}

TEST_CASE("a drain with a time limit ends by itself, also after its instance was cancelled") {
  World world;
  world.send(registration("a"));
  SetOverride command = drain("a");
  command.ttl = 20s;
  world.send(command);
  CHECK(world.pass(19'900ms).empty());
  const auto changes = world.pass(300ms);
  REQUIRE(changes.size() == 1);
  CHECK(changes[0].cause == Cause::undrained);
  CHECK(world.read("a").state.entry->visible == Status::up);
  world.send(command);
  world.send(Cancel{{"orders", "a"}});
  world.pass(21s);
  CHECK(world.node.orphaned_overrides().empty());
}

TEST_CASE("an override of the Eureka API ends with the cancel") {
  World world;
  world.send(eureka("a", 1000));
  SetOverride command = drain("a");
  command.kind = OverrideKind::status;
  world.send(command);
  world.send(Cancel{{"orders", "a"}});
  CHECK(world.node.orphaned_overrides().empty());
  world.send(eureka("a", 1001));
  CHECK(world.read("a").state.entry->visible == Status::up);
}

TEST_CASE("patched metadata replaces that of the payload, survives re-registration and ends with the record") {
  World world;
  world.send(registration("a"));
  world.send(PatchMetadata{{"orders", "a"}, {{"colour", "blue"}, {"size", std::nullopt}}});
  Register changed = registration("a");
  changed.reported = Status::down;
  world.send(changed);
  REQUIRE(world.read("a").state.entry->record.metadata_overrides);
  CHECK(world.read("a").state.entry->record.metadata_overrides->at("colour").value == "blue");
  CHECK_FALSE(world.read("a").state.entry->record.metadata_overrides->at("size").value);
  world.send(Cancel{{"orders", "a"}});
  world.send(registration("a"));
  CHECK_FALSE(world.read("a").state.entry->record.metadata_overrides);
}

TEST_CASE("a full registry refuses new instances and names the limit") {
  Settings settings;
  settings.limits.instances = 2;
  settings.limits.services = 1;
  settings.limits.metadata_override_entries = 1;
  World world(settings);
  world.send(registration("a"));
  Register other = registration("b");
  other.key.service = "other";
  CHECK(world.send(other).limit == "limits.services");
  world.send(registration("b"));
  CHECK(world.send(registration("c")).limit == "limits.instances");
  CHECK(world.send(registration("a")).result == Result::unchanged);
  CHECK(world.send(PatchMetadata{{"orders", "a"}, {{"x", "1"}, {"y", "2"}}}).limit ==
        "limits.metadata_override_entries");
  CHECK_FALSE(world.read("a").state.entry->record.metadata_overrides);
}

TEST_CASE("if leases are doubled, a lease lasts one duration after a registration and two after a renewal") {
  Settings settings;
  settings.lease.doubled = true;
  World world(settings);
  world.send(registration("once"));
  world.send(registration("twice"));
  world.send(Renew{{"orders", "twice"}});
  world.pass(90'200ms);
  CHECK(world.read("once").result == Result::unknown_instance);
  CHECK(world.read("twice").result == Result::ok);
  world.pass(89'700ms);
  CHECK(world.read("twice").result == Result::ok);
  world.pass(500ms);
  CHECK(world.read("twice").result == Result::unknown_instance);
}

TEST_CASE("tombstones are forgotten after their retention, and services with them") {
  World world;
  world.send(registration("a"));
  world.send(Cancel{{"orders", "a"}});
  CHECK(world.node.gauges().tombstones == 1);
  const std::weak_ptr<const ServicesView> view = world.node.services();
  world.pass(599s);
  CHECK(world.node.gauges().tombstones == 1);
  world.pass(2s);
  CHECK(world.node.gauges().tombstones == 0);
  CHECK(world.node.gauges().services == 0);
  CHECK(view.expired());  // otherwise it would keep the names of evicted instances in memory
}

TEST_CASE("lease states change neither revision nor hash, and are shown separately") {
  World world;
  world.send(registration("a"));
  const auto before = world.node.service("orders");
  world.pass(50s);
  const auto after = world.node.service("orders");
  CHECK(after->revision == before->revision);
  CHECK(after->hash == before->hash);
  CHECK(after->lease_states_revision > before->lease_states_revision);
  CHECK(after->lease_states().at("a") == LeaseState::late);
}

TEST_CASE("the changes of a service name their causes, and lead a reader from any revision to the current content") {
  World world;
  const auto first = world.send(registration("a"));
  const auto revision = world.node.service("orders")->revision;
  world.send(registration("b"));
  world.send(drain("a"));
  world.send(ClearOverride{{"orders", "a"}});
  world.send(Cancel{{"orders", "b"}});
  const auto changes = world.node.changes("orders", revision);
  REQUIRE(changes);
  REQUIRE(changes->size() == 2);
  CHECK((*changes)[0].cause == Cause::undrained);
  CHECK((*changes)[0].entry->visible == Status::up);
  CHECK((*changes)[1].cause == Cause::cancelled);
  CHECK((*changes)[1].entry->id == "b");
  CHECK(world.node.changes("orders", (*changes)[1].revision)->empty());
}

TEST_CASE("an update brings a reader from any revision to the present content") {
  World world;
  world.send(registration("a"));
  const Update everything = world.node.everything({"carts", "orders"});
  REQUIRE(everything.lists.size() == 2);
  CHECK(everything.complete);
  CHECK(everything.lists[0]->size == 0);
  CHECK(everything.lists[1]->size == 1);
  CHECK(world.node.update({"orders"}, everything.revision).empty());

  world.send(drain("a"));
  world.send(registration("b"));
  world.send(Cancel{{"orders", "b"}});
  for (const FollowedServices& services : {FollowedServices{}, FollowedServices{"carts", "orders"}}) {
    const Update update = world.node.update(services, everything.revision);
    CHECK(update.lists.empty());
    REQUIRE(update.changes.size() == 2);
    CHECK(update.changes[0].cause == Cause::drained);
    CHECK(update.changes[1].removed);
    CHECK(update.revision == world.node.revision());
  }
  CHECK(world.node.update({"carts"}, everything.revision).empty());
}

TEST_CASE("a reader of another node gets what its version vector does not cover") {
  World world;
  world.send(registration("a"));
  world.send(registration("b"));
  const Position position{world.node.known(), {}};
  CHECK(world.node.update({}, position).empty());
  world.send(drain("a"));
  world.send(Cancel{{"orders", "b"}});
  const Update update = world.node.update({"orders"}, position);
  REQUIRE(update.changes.size() == 2);
  CHECK(update.changes[0].entry->visible == Status::out_of_service);
  CHECK(update.changes[1].removed);
  CHECK_FALSE(update.complete);

  const Update of_new_service = world.node.update({"orders"}, Position{world.node.known(), {"orders"}});
  CHECK(of_new_service.lists.size() == 1);

  VersionVector ahead = world.node.known();
  CHECK_FALSE(world.node.is_behind(ahead));
  ahead.raise({.node = 77, .boot = 1}, 1);
  CHECK(world.node.is_behind(ahead));
}

TEST_CASE("a reader that may not know of a forgotten delete gets everything") {
  World world;
  world.send(registration("a"));
  const Position position{world.node.known(), {}};
  world.send(Cancel{{"orders", "a"}});
  world.pass(25h);
  CHECK(world.node.update({"orders"}, position).complete);
}

TEST_CASE(
    "a live instance can always be drained; if too many overrides are orphaned, the drain ends with the instance") {
  Settings settings;
  settings.limits.orphaned_overrides = 1;
  World world(settings);
  for (const std::string id : {"a", "b"}) {
    world.send(registration(id));
    CHECK(world.send(drain(id)).result == Result::ok);
    world.send(Cancel{{"orders", id}});
  }
  REQUIRE(world.node.orphaned_overrides().size() == 1);
  CHECK(world.node.orphaned_overrides().front().key.id == "a");
  world.send(registration("b"));
  CHECK(world.read("b").state.entry->visible == Status::up);
  CHECK(world.send(drain("b")).result == Result::ok);
  world.pass(25h);
  CHECK(world.node.orphaned_overrides().empty());
}

TEST_CASE("an override ends after a year at the latest, even if a later end was requested") {
  World first;
  first.send(registration("a"));
  SetOverride command = drain("a");
  command.ttl = std::chrono::seconds::max();
  const EntryPtr entry = first.send(command).state.entry;
  const WallMs year_ms = 365LL * 24 * 3600 * 1000;
  CHECK(entry->record.override_->until_ms == World::start_ms + year_ms);
  CHECK(first.pass(1s).empty());

  const auto [until_ms, visible] =
      GENERATE(table<WallMs, Status>({{std::numeric_limits<WallMs>::max(), Status::out_of_service},
                                      {World::start_ms + 2 * year_ms, Status::out_of_service},
                                      {World::start_ms - 1, Status::up},
                                      {std::numeric_limits<WallMs>::min(), Status::up}}));
  KeyedRecord kept{{"orders", "a"}, entry->record};
  auto override_ = std::make_shared<model::Override>(*entry->record.override_);
  override_->until_ms = until_ms;
  kept.record.override_ = model::ShownOverride(*override_);
  World second;
  second.node.restore(kept);
  second.node.restored({}, {});
  second.pass(5s);
  CHECK(second.read("a").state.entry->visible == visible);
}

TEST_CASE("a drain ends at its time, even if its instance restarted in between") {
  World world;
  world.send(registration("a"));
  SetOverride command = drain("a");
  command.ttl = 48h;
  world.send(command);
  world.send(Cancel{{"orders", "a"}});
  Register again = registration("a");
  again.lease = {20'000u, 80'000u};
  world.send(again);
  for (int hour = 0; hour < 47; hour += 10) {
    world.pass(10h);
    if (hour < 40) CHECK(world.read("a").state.entry->visible == Status::out_of_service);
    world.send(Renew{{"orders", "a"}});
  }
  CHECK(world.read("a").state.entry->visible == Status::up);
}

TEST_CASE("removing metadata that was never set does not count towards the limit of metadata overrides") {
  Settings settings;
  settings.limits.metadata_override_entries = 2;
  World world(settings);
  world.send(registration("a"));
  for (const std::string key : {"p", "q", "r", "s"})
    CHECK(world.send(PatchMetadata{{"orders", "a"}, {{key, std::nullopt}}}).result == Result::ok);
  CHECK(world.send(PatchMetadata{{"orders", "a"}, {{"x", "1"}, {"y", "2"}}}).result == Result::ok);
  CHECK(world.send(PatchMetadata{{"orders", "a"}, {{"z", "3"}}}).limit == "limits.metadata_override_entries");
}

TEST_CASE("a removed metadata key stays in the record, so that other nodes remove it too") {
  Settings settings;
  settings.limits.metadata_override_entries = 2;
  World world(settings);
  world.send(registration("a"));
  world.send(PatchMetadata{{"orders", "a"}, {{"x", "1"}}});
  CHECK(world.send(PatchMetadata{{"orders", "a"}, {{"x", std::nullopt}, {"y", "1"}, {"z", "1"}}}).result == Result::ok);
  CHECK(world.read("a").state.entry->record.metadata_overrides->contains("x"));
}

TEST_CASE("a cancel after a dirty timestamp of the far future is a write that peers accept") {
  const model::Origin peer{2, 20};
  World world;
  world.node.handle(PeerUp{peer}, world.now);
  model::Registration registered;
  registered.payload = registration("a").payload;
  registered.incarnation = registered.rank = 1;
  registered.dirty_ms = 1;
  for (std::uint64_t clock = 1; clock <= 2; ++clock) {
    registered.version = {clock, peer};
    Record record;
    record.registration = registered;
    record.home = {{1, peer}, peer};
    world.node.handle(PeerMessage{peer, Changes{peer, clock - 1, clock, false, {{{"orders", "a"}, record}}}},
                      world.now);
    registered.dirty_ms = std::numeric_limits<std::int64_t>::max();
  }
  REQUIRE(world.send(Cancel{{"orders", "a"}}).result == Result::ok);
  CHECK(world.node.snapshot().dead.list().at(0)->record.tombstone->fenced <= model::incarnation_max);
}

TEST_CASE("a command waits for a peer only if it was executed") {
  World world;
  const auto replies = [&](Command command) {
    return world.node.handle(Request{1, nullptr, std::move(command), /*confirm=*/true}, world.now).replies.size();
  };
  world.node.handle(PeerUp{{2, 20}}, world.now);
  CHECK(replies(SetStatus{{"orders", "a"}, Status::down}) == 1);
  CHECK(replies(registration("a")) == 0);
}

TEST_CASE("readers share one delta until a change is added or becomes too old") {
  World world;
  world.send(registration("a"));
  const DeltaViewPtr first = world.node.delta();
  world.send(Renew{{"orders", "a"}});
  CHECK(world.node.delta() == first);

  world.send(SetStatus{{"orders", "a"}, Status::down});
  const DeltaViewPtr second = world.node.delta();
  CHECK(second != first);
  REQUIRE(second->entries.size() == 1);
  CHECK(second->entries.front()->visible == Status::down);

  for (int i = 0; i < 4; ++i) {
    world.pass(50s);
    world.send(Renew{{"orders", "a"}});
  }
  CHECK(world.node.delta()->entries.empty());
}

TEST_CASE("if the log dropped changes early, the delta lists all instances") {
  Settings settings;
  settings.limits.changes = 8;
  World world(settings);
  for (const std::string id : {"a", "b"}) world.send(registration(id));
  world.send(Cancel{{"orders", "b"}});
  for (int i = 0; i < 100; ++i) world.send(PatchMetadata{{"orders", "a"}, {{"k", std::to_string(i)}}});
  // One instance that changes often does not displace the changes of others.
  CHECK(world.node.delta()->entries.size() == 2);
  for (int i = 0; i < 20; ++i) world.send(registration("n" + std::to_string(i)));
  const auto delta = world.node.delta();
  CHECK(delta->entries.size() == 22);
  CHECK(std::count_if(delta->entries.begin(), delta->entries.end(),
                      [](const EntryPtr& entry) { return entry->action == Action::deleted; }) == 1);
  CHECK(world.node.gauges().changes <= 8);
  for (int i = 0; i < 4; ++i) {
    world.pass(50s);
    world.send(Renew{{"orders", "a"}});
    for (int n = 0; n < 20; ++n) world.send(Renew{{"orders", "n" + std::to_string(n)}});
  }
  CHECK(world.node.delta()->entries.empty());
}

TEST_CASE("a reader that returns learns nothing new if an override ends after its instance was forgotten") {
  World world;
  world.send(registration("a"));
  world.send(drain("a"));
  world.send(Cancel{{"orders", "a"}});
  world.pass(601s);
  const model::VersionVector known = world.node.known();
  world.send(ClearOverride{{"orders", "a"}});
  CHECK(world.node.update({"orders"}, Position{known, {}}).empty());
}

TEST_CASE("after a large save, the next one waits for less than a second, and not at all if a client waits") {
  Settings with_disk;
  with_disk.has_disk = true;
  World world(with_disk);
  const auto saves_within = [&](Monotonic span) {
    for (; span > 0ms; span -= 50ms) {
      world.now.monotonic += 50ms;
      world.now.wall_ms += 50;
      if (world.node.handle(Timer{}, world.now).save) return true;
    }
    return false;
  };
  for (int i = 0; i < 202; ++i) world.send(registration(std::to_string(i)));
  for (int i = 0; i < 200; ++i) world.send(Cancel{{"orders", std::to_string(i)}});
  REQUIRE(saves_within(50ms));
  world.node.handle(DiskReport::saved, world.now);
  world.send(Cancel{{"orders", "200"}});
  CHECK_FALSE(saves_within(200ms));
  SECTION("nobody waits") {
    CHECK(saves_within(300ms));
  }
  SECTION("a drain waits") {
    CHECK(world.node.handle(Request{2, nullptr, drain("201")}, world.now).save != nullptr);
  }
}

TEST_CASE("a peer that leaves and returns between two ticks is reported both times") {
  World world;
  world.node.handle(PeerUp{{2, 20}}, world.now);
  world.pass(100ms);
  world.node.handle(PeerDown{{2, 20}, /*left=*/true}, world.now);
  world.node.handle(PeerUp{{2, 21}}, world.now);
  const std::vector<NodeChange> reported = world.node.handle(Timer{}, world.now).nodes;
  REQUIRE(reported.size() == 2);
  CHECK(reported[0].reach == Reach::left);
  CHECK(reported[1].reach == Reach::linked);
  CHECK(reported[1].known);
  CHECK(world.node.handle(Timer{}, world.now).nodes.empty());
}
