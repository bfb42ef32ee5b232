// Goal: the right instances are listed after registrations, heartbeats and cancels, even with wrong clocks, copied ids
// and late requests. Method: a node on a clock that the test moves.
#include "tests/unit/core/node_world.hpp"

using namespace muster;
using namespace muster::core;
using namespace muster::core::test;

TEST_CASE("an older dirty timestamp is ignored for a minute; later it means that the client's clock was set back") {
  World world;
  world.send(eureka("a", 2000));
  Register older = eureka("a", 1000);
  older.reported = Status::down;
  world.pass(59s);
  CHECK(world.send(older).result == Result::ignored_as_late);
  CHECK(world.read("a").state.entry->visible == Status::up);
  world.pass(2s);
  CHECK(world.send(older).result == Result::ok);
  CHECK(world.read("a").state.entry->visible == Status::down);
}

TEST_CASE("heartbeats compare dirty timestamps as Eureka does") {
  World world;
  world.send(eureka("a", 2000));
  CHECK(world.send(Renew{{"orders", "a"}, 2000, renewal_rules}).result == Result::unchanged);
  CHECK(world.send(Renew{{"orders", "a"}, 2001, renewal_rules}).result == Result::client_is_newer);
  CHECK(world.send(Renew{{"orders", "a"}, 1999, renewal_rules}).result == Result::client_is_older);
  Register unknown = eureka("a", 3000);
  unknown.reported = Status::unknown;
  world.send(unknown);
  CHECK(world.send(Renew{{"orders", "a"}, 3000, renewal_rules}).result == Result::unknown_status);
  CHECK(world.send(Renew{{"orders", "a"}, {}, RenewalRules{}}).result == Result::unchanged);
}

TEST_CASE("a cancel blocks its incarnation, but not the next one") {
  World world;
  Register first = registration("a");
  first.incarnation = 5;
  world.send(first);
  CHECK(world.send(Cancel{{"orders", "a"}, Incarnation{4}}).result == Result::ignored_as_late);
  CHECK(world.send(Cancel{{"orders", "a"}}).result == Result::ok);
  CHECK(world.send(first).result == Result::cancelled);
  CHECK(world.send(Renew{{"orders", "a"}}).result == Result::cancelled);
  CHECK(world.send(SetStatus{{"orders", "a"}, Status::up}).result == Result::cancelled);
  Register next = registration("a");
  next.incarnation = 6;
  CHECK(world.send(next).result == Result::created);
  CHECK(world.send(first).result == Result::ignored_as_late);
  CHECK(world.send(Cancel{{"orders", "b"}}).result == Result::unknown_instance);
}

TEST_CASE("a registration without an incarnation after a cancel is a new incarnation") {
  World world;
  world.send(registration("a"));
  world.send(Cancel{{"orders", "a"}});
  const Outcome again = world.send(registration("a"));
  CHECK(again.result == Result::created);
  CHECK(again.state.entry->record.registration->incarnation == static_cast<Incarnation>(World::start_ms) + 1);
}

TEST_CASE("a cancelled instance registers again in the Eureka API, whatever its timestamp") {
  const std::int64_t dirty_ms = GENERATE(999, 1000, 1001);
  World world;
  const Incarnation cancelled = world.send(eureka("a", 1000)).state.entry->record.registration->incarnation;
  world.send(Cancel{{"orders", "a"}});
  const Outcome again = world.send(eureka("a", dirty_ms));
  CHECK(again.result == Result::created);
  CHECK(again.state.entry->record.registration->incarnation > cancelled);
  CHECK(again.state.dirty_ms == dirty_ms);
  CHECK(world.send(Renew{{"orders", "a"}, dirty_ms, renewal_rules}).result == Result::unchanged);
}

TEST_CASE(
    "after its own cancel Spring registers as DOWN; this is not listed, unless the node asked the client to register") {
  World world;
  world.send(eureka("a", 1000));
  world.send(Cancel{{"orders", "a"}});
  Register down = eureka("a", 2000);
  down.reported = Status::down;
  Register other = down;
  other.key.id = "b";
  model::Instance elsewhere;
  elsewhere.address = elsewhere.host_name = "10.0.0.2";
  other.payload = model::pack(elsewhere);
  world.send(eureka("b", 1000));
  world.send(Cancel{{"orders", "b"}});
  CHECK(world.send(other).result == Result::created);  // the client has started again
  CHECK(world.send(down).result == Result::ignored_as_late);
  CHECK_FALSE(world.read("a").state.entry);
  CHECK(world.send(Renew{{"orders", "a"}, 2000, renewal_rules}).result == Result::cancelled);
  CHECK(world.send(down).result == Result::created);
  CHECK(world.read("a").state.entry->visible == Status::down);
}

TEST_CASE("only registrations and heartbeats renew a lease") {
  World world;
  Register command = eureka("a", 1000);
  command.lease = {30, 90};
  world.send(command);
  SetOverride other;
  other.key = command.key;
  other.kind = OverrideKind::status;
  for (int i = 0; i < 8; ++i) {
    world.pass(10s);
    other.value = i % 2 == 0 ? Status::out_of_service : Status::down;
    world.send(other);
    world.send(SetStatus{command.key, i % 2 == 0 ? Status::starting : Status::up, {}});
    world.send(PatchMetadata{command.key, {{"round", std::to_string(i)}}});
    world.send(ClearOverride{command.key, {}, OverrideKind::status});
  }
  REQUIRE(world.read("a").state.entry);
  world.pass(11s);
  CHECK_FALSE(world.read("a").state.entry);
}

TEST_CASE("if two hosts have the same id, the heartbeats of the replaced host do not renew the other") {
  const bool stamped = GENERATE(true, false);  // the two are distinguished by timestamp, or by the caller's address
  const auto from = [&](const char* address, std::int64_t dirty_ms) {
    Register command = eureka("a", dirty_ms);
    model::Instance instance;
    instance.address = instance.host_name = address;
    command.payload = model::pack(instance);
    if (!stamped) command.dirty_ms.reset();
    return command;
  };
  const auto beat = [&](std::int64_t dirty_ms) {
    return Renew{{"orders", "a"}, stamped ? std::optional(dirty_ms) : std::nullopt, renewal_rules};
  };
  World world;
  world.send(from("10.0.0.1", 1000), stamped ? "" : "10.0.0.1");
  world.send(from("10.0.0.2", 2000), stamped ? "" : "10.0.0.2");
  CHECK(world.conflicts.empty());  // an instance may come back at another address
  for (int i = 0; i < 4; ++i) {
    world.pass(10s);
    const Outcome out = world.send(beat(1000), stamped ? "" : "10.0.0.1");
    CHECK(out.result == Result::replaced);
    CHECK(out.other_host == "10.0.0.1:7001");
  }
  REQUIRE(world.conflicts.size() == 1);
  CHECK(world.conflicts[0].by == "10.0.0.1:7001");
  CHECK(world.send(beat(2000), stamped ? "" : "10.0.0.2").result == Result::unchanged);
  world.pass(44s);
  CHECK(world.send(beat(1000), stamped ? "" : "10.0.0.1").result == Result::replaced);
  world.pass(2s);  // the listed host is late
  CHECK(world.send(beat(1000), stamped ? "" : "10.0.0.1").result == Result::unknown_instance);
  world.pass(45s);
  CHECK_FALSE(world.read("a").state.entry);
  CHECK(world.send(from("10.0.0.1", 1000), stamped ? "" : "10.0.0.1").result == Result::created);
}

TEST_CASE("if four hosts have the same id, none renews another") {
  World world;
  const auto from = [](int host) {
    Register command = eureka("a", 1000 + host);
    model::Instance instance;
    instance.address = instance.host_name = "10.0.0.1";
    instance.port.number = static_cast<std::uint16_t>(8000 + host);
    command.payload = model::pack(instance);
    return command;
  };
  for (int host = 0; host < 4; ++host) world.send(from(host));
  for (int i = 0; i < 4; ++i) {
    for (int host = 0; host < 3; ++host)
      CHECK(world.send(Renew{{"orders", "a"}, 1000 + host, renewal_rules}).result == Result::replaced);
    world.pass(10s);
  }
  CHECK(world.conflicts.size() == 1);
  world.pass(10s);
  CHECK(world.send(Renew{{"orders", "a"}, 1001, renewal_rules}).result == Result::unknown_instance);
}

TEST_CASE("an instance that is taken for a host with the same id registers again before its lease ends") {
  World world;
  const auto at = [](const char* address) {
    Register command = registration("a");
    model::Instance instance;
    instance.address = instance.host_name = address;
    command.payload = model::pack(instance);
    return command;
  };
  world.send(at("10.0.0.1"), "192.0.2.1");
  world.send(at("10.0.0.2"), "192.0.2.2");  // the same host, behind two gateways
  for (int i = 0; i < 20; ++i) {
    world.pass(30s);
    const Outcome out = world.send(Renew{{"orders", "a"}}, "192.0.2.1");
    if (out.result == Result::unknown_instance) world.send(at("10.0.0.2"), "192.0.2.1");
    REQUIRE(world.read("a").state.entry);
  }
}

TEST_CASE("a host whose own address changes is still the same host") {
  World world;
  for (const char* address : {"10.0.0.1", "172.17.0.1", "10.0.0.1"}) {
    Register command = eureka("a", 0);
    command.dirty_ms.reset();
    model::Instance instance;
    instance.address = instance.host_name = address;
    command.payload = model::pack(instance);
    world.send(command, "10.0.0.1");
    CHECK(world.send(Renew{{"orders", "a"}, {}, renewal_rules}, "10.0.0.1").result == Result::unchanged);
  }
  CHECK(world.conflicts.empty());
}

TEST_CASE("an incarnation that was made from a dirty timestamp can be sent back") {
  World world;
  const std::int64_t dirty_ms =
      GENERATE(std::numeric_limits<std::int64_t>::min(), -1, 0, 1, std::numeric_limits<std::int64_t>::max());
  const Incarnation incarnation = world.send(eureka("a", dirty_ms)).state.entry->record.registration->incarnation;
  CHECK(incarnation >= 1);
  CHECK(incarnation <= model::incarnation_max);
}
