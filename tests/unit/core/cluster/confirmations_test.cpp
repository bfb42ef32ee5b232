// Goal: a reply waits until a peer has the write, but not for long. Method: the confirmations of one node, with one
// peer.
#include <catch2/catch.hpp>

#include "server/core/cluster/confirmations.hpp"
#include "tests/unit/core/records_world.hpp"

namespace muster::core::test {

struct ConfirmationsWorld : RecordsWorld {
  Confirmations confirmations{here, time, membership, replication, outbox};

  ConfirmationsWorld() { membership.up(there, true, time.running()); }

  /// Waits for the last write. `entry` is the record that the command found.
  void await(RequestId id, EntryPtr entry) {
    Outcome outcome;
    outcome.state.entry = std::move(entry);
    confirmations.await(id, std::move(outcome));
  }
  std::vector<Reply> applied(std::uint64_t clock) { return confirmations.receive(there, {here, clock}); }
};

TEST_CASE("a reply waits until a peer has applied the write, and is returned once") {
  ConfirmationsWorld world;
  world.await(1, world.add("a").entry);
  const std::uint64_t first = world.replication.written_until();
  world.await(2, world.add("b").entry);
  CHECK(world.applied(first - 1).empty());
  const auto replies = world.applied(first);
  REQUIRE(replies.size() == 1);
  CHECK(replies[0].id == 1);
  CHECK(replies[0].outcome.nodes == 2);
  CHECK(world.applied(first).empty());
  CHECK(world.applied(world.replication.written_until()).size() == 1);
  CHECK(world.confirmations.size() == 0);
}

TEST_CASE("all peers are asked to confirm the write") {
  ConfirmationsWorld world;
  const EntryPtr entry = world.add("a").entry;
  world.outbox.take();
  world.await(1, entry);
  const auto messages = world.outbox.take();
  REQUIRE(messages.size() == 1);
  CHECK_FALSE(messages[0].to);
  const auto& changes = std::get<Changes>(messages[0].message);
  CHECK(changes.confirm);
  CHECK(changes.to == world.replication.written_until());
}

TEST_CASE("a reply that no peer confirms is returned after confirmation_patience") {
  ConfirmationsWorld world;
  world.await(1, world.add("a").entry);
  world.pass(confirmation_patience - 1ms);
  CHECK(world.confirmations.pass_time().empty());
  world.pass(1ms);
  const auto replies = world.confirmations.pass_time();
  REQUIRE(replies.size() == 1);
  CHECK(replies[0].outcome.nodes == 1);
  CHECK(replies[0].outcome.asked_a_peer);
  CHECK(world.applied(world.replication.written_until()).empty());
}

TEST_CASE("a command that changed nothing is confirmed once the peer has the write of the other node") {
  ConfirmationsWorld world;
  constexpr model::Origin third{3, 30};
  auto entry = std::make_shared<Entry>(*world.add("a").entry);
  entry->record.registration->version = {500, third};
  world.await(1, entry);
  const std::uint64_t clock = world.replication.written_until();
  CHECK(world.applied(clock).empty());
  peer::Beacon beacon;
  beacon.tick = 1;
  beacon.known.raise(third, 500);
  REQUIRE(world.membership.apply(there, beacon, world.time.running()));
  CHECK(world.applied(clock).size() == 1);
}

}  // namespace muster::core::test
