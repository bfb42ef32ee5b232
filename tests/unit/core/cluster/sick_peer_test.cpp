#include <catch2/catch.hpp>
#include <memory>

#include "proto/peer/decode.hpp"
#include "proto/peer/encode.hpp"
#include "server/core/base/hybrid_clock.hpp"
#include "server/core/node.hpp"

// Goal: a faulty peer with a valid link can neither block a node nor fill its memory. Method: a node on a clock that
// the test moves, and a peer that sends messages that no correct node would send.
namespace muster::core {
namespace {

using namespace std::chrono_literals;

constexpr model::Origin self{1, 5}, sick{2, 5}, well{3, 5};

struct World {
  Now now{1000s, 1'800'000'000'000};
  Settings settings;
  std::unique_ptr<Node> node;

  explicit World(std::size_t peers) {
    settings.origin = self;
    settings.peers = peers;
    node = std::make_unique<Node>(settings, now, 7);
  }

  std::vector<Outgoing> handle(Event event) { return node->handle(std::move(event), now).messages; }
  std::vector<Outgoing> pass(Monotonic time) {
    std::vector<Outgoing> out;
    for (const Monotonic until = now.monotonic + time; now.monotonic < until;) {
      now.monotonic += 100ms;
      now.wall_ms += 100;
      for (Outgoing& message : handle(Timer{})) out.push_back(std::move(message));
    }
    return out;
  }
  std::uint64_t clock() const { return HybridClock::clock_at(now.wall_ms); }
};

Request registration(const std::string& id) {
  model::Instance instance;
  instance.address = instance.host_name = "10.0.0.1";
  Register command;
  command.key = {"orders", id};
  command.payload = model::pack(instance);
  command.incarnation = 1;
  return {1, nullptr, std::move(command)};
}

/// The number of pulls that the node has sent to this peer.
std::size_t pulls(const std::vector<Outgoing>& messages, const model::Origin& peer) {
  std::size_t count = 0;
  for (const Outgoing& message : messages)
    count += message.to == peer && std::holds_alternative<peer::Pull>(message.message) ? 1 : 0;
  return count;
}

peer::Beacon beacon(std::uint64_t tick, const model::VersionVector& known) {
  peer::Beacon out;
  out.tick = tick;
  out.full = true;
  out.known = known;
  out.known_digest = known.digest();
  return out;
}

}  // namespace

TEST_CASE("a peer that sends beacons but answers no pull cannot keep a node from becoming ready") {
  World world(2);
  world.node->restored({}, {});
  world.handle(registration("a"));
  world.handle(PeerUp{sick, true});
  // It gives the peer up after 10 s, and then waits for clients, since it has no instances from its disk.
  for (std::uint64_t tick = 1; tick <= 24 + Startup::warming_time / 500ms; ++tick) {
    model::VersionVector more;
    more.raise(sick, world.clock());
    world.handle(PeerMessage{sick, beacon(tick, more)});
    world.pass(500ms);
  }
  CHECK(world.node->state() == NodeState::ready);
}

TEST_CASE("a peer that did not answer a pull is asked again only if no other peer can help") {
  World world(2);
  world.handle(PeerUp{sick, true});
  world.handle(PeerUp{well, true});
  model::VersionVector more;
  more.raise(well, world.clock());
  std::vector<Outgoing> sent;
  for (std::uint64_t tick = 1; tick <= 14; ++tick) {
    for (const model::Origin& peer : {sick, well})
      for (Outgoing& message : world.handle(PeerMessage{peer, beacon(tick, more)})) sent.push_back(std::move(message));
    world.pass(500ms);
  }
  CHECK(pulls(sent, sick) == 0);
  CHECK(pulls(sent, well) == 1);
}

TEST_CASE("if a peer requests the state but does not read it, the state is dropped after three minutes") {
  for (const bool in_time : {true, false}) {
    World world(1);
    for (int i = 0; i < 2'000; ++i) world.handle(registration(std::to_string(i)));
    world.handle(PeerUp{sick, true});
    world.handle(PeerMessage{sick, peer::Pull{1, {}}});
    world.pass(in_time ? 170s : 190s);
    CHECK(world.handle(PeerMessage{sick, peer::ChunkApplied{1, 3}}).empty() == !in_time);
  }
}

TEST_CASE("a peer that confirms chunks before they are sent gets no more chunks at once") {
  World world(1);
  for (int i = 0; i < 4'000; ++i) world.handle(registration(std::to_string(i)));
  world.handle(PeerUp{sick, true});
  world.handle(PeerMessage{sick, peer::Pull{1, {}}});
  CHECK(world.handle(PeerMessage{sick, peer::ChunkApplied{1, 1'000'000}}).empty());
  CHECK(world.handle(PeerMessage{sick, peer::ChunkApplied{1, 0}}).size() == 1);
}

TEST_CASE("a repair with an empty record leaves nothing behind") {
  World world(0);
  world.pass(5s);
  world.handle(PeerUp{sick, true});
  peer::Beacon ready = beacon(1, {});
  ready.ready = true;
  world.handle(PeerMessage{sick, ready});
  world.handle(PeerMessage{sick, peer::Repair{1, {{{"orders", "a"}, {}}}, {}}});
  world.settings.limits.services = 1;
  world.node->reconfigure(world.settings);
  Request other = registration("b");
  std::get<Register>(other.command).key.service = "other";
  CHECK(world.node->handle(other, world.now).replies.at(0).outcome.result == Result::created);
}

TEST_CASE("a peer can send only its own writes") {
  World world(1);
  world.handle(PeerUp{sick, true});
  for (std::uint64_t i = 0; i < 1000; ++i)
    world.handle(PeerMessage{sick, peer::Changes{{100 + i, 1}, 0, world.clock(), false, {}}});
  world.handle(PeerMessage{sick, peer::Changes{self, 0, world.clock(), false, {}}});
  CHECK(world.node->known().clocks().empty());
  world.handle(PeerMessage{sick, peer::Changes{sick, 0, world.clock(), false, {}}});
  CHECK(world.node->known().clocks().size() == 1);
}

TEST_CASE("a version vector that is too long for one message is sent in several") {
  World world(1);
  model::VersionVector known;
  for (std::uint64_t i = 0; i < 90'000; ++i) known.raise({10 + i, 1}, world.clock());
  world.node->restored(known, known);
  std::vector<Outgoing> sent = world.handle(PeerUp{sick, true});
  for (Outgoing& message : world.handle(PeerMessage{sick, peer::Pull{1, {}}})) sent.push_back(std::move(message));
  model::VersionVector known_so_far, cover, floors;
  for (const Outgoing& message : sent) {
    CHECK(peer::encode(message.message).size() < 2'000'000);
    if (const auto* one = std::get_if<peer::Beacon>(&message.message)) known_so_far.raise(one->known);
    const auto* chunk = std::get_if<peer::StateChunk>(&message.message);
    if (chunk && chunk->head) cover.raise(chunk->head->cover), floors.raise(chunk->head->floors);
  }
  CHECK(known_so_far == known);
  CHECK(cover == known);
  CHECK(floors == known);
}

TEST_CASE("the earlier boots of a node become one entry when all nodes know the same writes") {
  World world(1);
  model::VersionVector known;
  for (std::uint64_t boot = 1; boot <= 500; ++boot) known.raise({2, boot}, boot);
  world.node->restored(known, known);
  const model::Origin last{2, 500};
  world.handle(PeerUp{last, true});
  model::VersionVector less = known;
  SECTION("not while a node knows less") {
    less = {};
    less.raise(last, 500);
  }
  for (std::uint64_t tick = 1; tick <= 40; ++tick) {
    world.handle(PeerMessage{last, beacon(tick, less)});
    world.pass(500ms);
  }
  if (!(less == known)) {
    CHECK(world.node->known().clocks().size() == 500);
    return;
  }
  CHECK(world.node->known().clocks().size() == 2);
  CHECK(world.node->known().covers(known));
  for (std::uint64_t tick = 41; tick <= 44; ++tick) {
    world.handle(PeerMessage{last, beacon(tick, world.node->known())});
    world.pass(500ms);
  }
  const Snapshot snapshot = world.node->snapshot();
  CHECK(snapshot.floors.clocks().size() == 2);
  CHECK(snapshot.floors.covers(model::Version{499, {2, 499}}));
}

TEST_CASE("peers can read every write of a node, whatever its wall clock shows") {
  World world(1);
  world.handle(PeerUp{well, true});
  for (const WallMs wall : {WallMs{-1'000'000'000'000'000}, WallMs{1'000'000'000'000'000}}) {
    world.now.wall_ms = wall;
    const auto sent = world.handle(registration(std::to_string(wall)));
    REQUIRE_FALSE(sent.empty());
    for (const Outgoing& message : sent) {
      const auto read = peer::decode(peer::encode(message.message));
      CHECK(std::holds_alternative<peer::Message>(read));
    }
  }
}

}  // namespace muster::core
