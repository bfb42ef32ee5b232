// Goal: all nodes show the same lease states as the home node. Method: the lease states of one node, with one peer.
#include <catch2/catch.hpp>

#include "server/core/leases/lease_states.hpp"
#include "tests/unit/core/records_world.hpp"

namespace muster::core::test {

struct LeaseStatesWorld : RecordsWorld {
  TimerWheel wheel{now.monotonic};
  SelfPreservation self_preservation{SelfPreservationSettings{}, wheel};
  LeaseStates states{time, membership, outbox, records, self_preservation};

  LeaseStatesWorld() { membership.up(there, true, time.running()); }

  /// The states that the node sends now, by id.
  std::vector<std::pair<std::string, LeaseState>> sent() {
    outbox.take();
    states.pass_time();
    std::vector<std::pair<std::string, LeaseState>> out;
    for (const Outgoing& outgoing : outbox.take())
      for (const auto& [key, state] : std::get<peer::LeaseStates>(outgoing.message).lease_states)
        out.emplace_back(key.id, state);
    return out;
  }
};

TEST_CASE("the home node sends each change of a lease state once, and all states every ten seconds") {
  LeaseStatesWorld world;
  Slot& slot = world.add("a");
  CHECK(world.sent().empty());
  world.states.set(slot, LeaseState::late);
  CHECK(world.sent() == std::vector{std::pair(std::string("a"), LeaseState::late)});
  CHECK(world.sent().empty());
  world.pass(10s);
  CHECK(world.sent() == std::vector{std::pair(std::string("a"), LeaseState::late)});
  world.states.set(slot, LeaseState::ok);
  CHECK(world.sent() == std::vector{std::pair(std::string("a"), LeaseState::ok)});
  world.pass(10s);
  CHECK(world.sent().empty());
}

TEST_CASE("a lease that became ok is reported, even if the other states need several messages") {
  LeaseStatesWorld world;
  const std::string long_id(message_bytes_max / 4, 'x');
  for (const char* end : {"1", "2", "3", "4", "5", "6"}) world.states.set(world.add(long_id + end), LeaseState::late);
  Slot& slot = world.add("a");
  world.states.set(slot, LeaseState::late);
  world.sent();
  world.pass(10s);
  world.states.set(slot, LeaseState::ok);
  const auto sent = world.sent();
  CHECK(std::count(sent.begin(), sent.end(), std::pair(std::string("a"), LeaseState::ok)) == 1);
}

TEST_CASE("the states that a home node reports apply to its own leases, and leases that it does not list are ok") {
  LeaseStatesWorld world;
  Slot &a = world.add("a", "10.0.0.1", there), &b = world.add("b", "10.0.0.1", there), &own = world.add("own");
  const auto hash = world.records.catalog().service_view("orders")->hash;
  const auto revision = world.records.catalog().service_view("orders")->revision;
  world.states.receive(
      there,
      {true, {{a.key(), LeaseState::late}, {b.key(), LeaseState::preserved}, {own.key(), LeaseState::preserved}}});
  CHECK(a.lease_state() == LeaseState::late);
  CHECK(b.lease_state() == LeaseState::preserved);
  CHECK(own.lease_state() == LeaseState::ok);
  CHECK(world.states.reported(a));
  world.states.receive(there, {true, {{b.key(), LeaseState::preserved}}});
  CHECK(a.lease_state() == LeaseState::ok);
  CHECK_FALSE(world.states.reported(a));
  CHECK(b.lease_state() == LeaseState::preserved);
  CHECK(world.records.catalog().service_view("orders")->hash == hash);
  CHECK(world.records.catalog().service_view("orders")->revision == revision);
}

TEST_CASE("the full list of lease states has neither those of other homes nor those of earlier lives") {
  LeaseStatesWorld world;
  Slot &moved = world.add("moved"), &own = world.add("own");
  world.states.set(moved, LeaseState::late);
  world.states.set(own, LeaseState::late);
  world.states.set(own, LeaseState::preserved);
  world.states.drop(moved);
  world.cancel(moved);
  world.add("moved", "10.0.0.1", there);
  world.states.receive(there, {true, {{moved.key(), LeaseState::late}}});
  REQUIRE(moved.lease_state() == LeaseState::late);
  world.sent();
  world.pass(10s);
  CHECK(world.sent() == std::vector{std::pair(std::string("own"), LeaseState::preserved)});
}

TEST_CASE("each overdue lease is listed once") {
  LeaseStatesWorld world;
  const Record record = world.add("ok").entry->record;
  std::vector<Slot*> slots(9);
  for (std::size_t i = 0; i < slots.size(); ++i) {
    slots[i] = &world.records.slot({std::to_string(i % 3), std::to_string(i)});
    world.records.commit(*slots[i], record, {}, Cause::registered, Action::added);
    world.states.set(*slots[i], LeaseState::late);
  }
  world.states.set(*slots[4], LeaseState::preserved);
  world.states.set(*slots[0], LeaseState::ok);
  world.cancel(*slots[8]);
  world.states.set(*slots[7], LeaseState::ok);
  const std::vector<Slot*> listed = world.records.catalog().overdue();
  CHECK(std::is_permutation(listed.begin(), listed.end(), slots.begin() + 1, slots.begin() + 7));
}

}  // namespace muster::core::test
