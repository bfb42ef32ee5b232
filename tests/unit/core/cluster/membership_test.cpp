#include <catch2/catch.hpp>

#include <utility>

#include "proto/peer/encode.hpp"
#include "server/core/cluster/membership.hpp"

// Goal: a beacon contains only what changed, even after lost beacons, and a node counts as reachable if any path leads
// to it. Method: the beacons of one node are delivered to another, or dropped.
namespace muster::core {
namespace {

using namespace std::chrono_literals;

constexpr model::Origin a{1, 10}, b{2, 20}, c{3, 30};

/// The membership of one node, and the beacons that it sends.
struct Side {
  explicit Side(model::Origin self) : origin(self), membership(self, outbox) {}

  OwnState own() const { return {known, 0, {}, true}; }
  /// Sends the beacons of one round, and returns them by receiver.
  std::map<model::Origin, peer::Beacon> round(Monotonic now) {
    membership.pass_time(own(), expected, now, now);
    std::map<model::Origin, peer::Beacon> out;
    for (Outgoing& message : outbox.take()) out[*message.to] = std::get<peer::Beacon>(std::move(message.message));
    return out;
  }

  model::Origin origin;
  Outbox outbox;
  Membership membership;
  model::VersionVector known;
  std::size_t expected = 0;
};

void link(Side& one, Side& other) {
  one.membership.up(other.origin, true, 1s);
  other.membership.up(one.origin, true, 1s);
}

}  // namespace

TEST_CASE("after the first beacon only changes are sent") {
  Side left(a), right(b);
  link(left, right);
  for (std::uint64_t boot = 1; boot <= 100; ++boot) left.known.raise({9, boot}, boot);
  auto beacon = left.round(2s).at(b);
  CHECK(beacon.known.clocks().size() == 100);
  const Membership::Member* seen = right.membership.apply(a, beacon, 2s);
  REQUIRE(seen);
  CHECK(seen->known_complete);

  beacon = left.round(3s).at(b);
  CHECK(beacon.known.clocks().empty());
  CHECK(peer::encode(beacon).size() < 60);  // the number of past boots does not matter

  left.known.raise(a, 7);
  beacon = left.round(4s).at(b);
  CHECK(beacon.known.clocks().size() == 1);
  CHECK(right.membership.apply(a, beacon, 4s)->known == left.known);
}

TEST_CASE("a node that missed a beacon requests the full state and gets it") {
  Side left(a), right(b);
  link(left, right);
  right.membership.apply(a, left.round(2s).at(b), 2s);
  left.known.raise(a, 7);
  left.round(3s);  // this beacon is lost
  const auto* seen = right.membership.apply(a, left.round(4s).at(b), 4s);
  CHECK_FALSE(seen->known_complete);
  const auto answer = right.round(4s).at(a);
  CHECK(answer.repeat);
  left.membership.apply(b, answer, 4s);
  const auto full = left.round(5s).at(b);
  CHECK(full.full);
  seen = right.membership.apply(a, full, 5s);
  CHECK(seen->known_complete);
  CHECK(seen->known == left.known);
}

TEST_CASE("a repeated or late beacon changes nothing") {
  Side left(a), right(b);
  link(left, right);
  const auto first = left.round(2s).at(b);
  const auto second = left.round(3s).at(b);
  CHECK(right.membership.apply(a, second, 3s));
  CHECK_FALSE(right.membership.apply(a, first, 3s));
  CHECK_FALSE(right.membership.apply(a, second, 3s));
}

TEST_CASE("a node can be reached through another one, which also shows when it becomes silent") {
  Side far(a), middle(b), near(c);
  link(far, middle);
  link(middle, near);
  const auto pass = [&](Monotonic now, bool far_speaks) {
    const auto from_far = far.round(now);
    if (far_speaks) middle.membership.apply(a, from_far.at(b), now);
    near.membership.apply(b, middle.round(now).at(c), now);
  };
  pass(2s, true);
  CHECK(near.membership.is_reachable(a.node, 2s));
  CHECK(near.membership.confirmed(a) == 2s);
  pass(3s, true);
  CHECK(near.membership.confirmed(a) == 3s);
  for (Monotonic now = 4s; now <= 8s; now += 500ms) pass(now, false);
  CHECK_FALSE(near.membership.is_reachable(a.node, 8s));
  CHECK(near.membership.confirmed(a) <= 3s);  // an old tick renews nothing
}

TEST_CASE("a late beacon of an earlier boot does not affect the current one") {
  Side far_before(a), middle(b), near(c);
  const model::Origin again{a.node, a.boot + 1};
  Side far_after(again);
  link(far_before, near);
  for (Monotonic now = 2s; now < 20s; now += 500ms) far_before.round(now);
  const auto late = far_before.round(20s).at(c);  // this beacon waits in a socket
  link(far_after, middle);
  link(middle, near);
  middle.membership.apply(again, far_after.round(21s).at(b), 21s);
  near.membership.apply(b, middle.round(21s).at(c), 21s);
  CHECK_FALSE(near.membership.apply(a, late, 21s));
  near.membership.down(a);
  middle.membership.apply(again, far_after.round(22s).at(b), 22s);
  near.membership.apply(b, middle.round(22s).at(c), 22s);
  CHECK(near.membership.confirmed(again) == 22s);
  CHECK_FALSE(near.membership.find(again)->linked);
}

TEST_CASE("a node that reaches less than half of the others is isolated") {
  Side node(a);
  CHECK_FALSE(node.membership.isolated(0, 1s));
  CHECK(node.membership.isolated(2, 1s));
  node.membership.up(b, true, 1s);
  CHECK_FALSE(node.membership.isolated(2, 1s));
  CHECK(node.membership.isolated(4, 1s));
  CHECK(node.membership.isolated(2, 4s));  // no message has arrived since then
  CHECK(node.membership.isolated(0, 4s));  // the other node was reachable, even if it is not in the list of peers
  CHECK_FALSE(node.membership.isolated(0, 62min));
}

TEST_CASE("a node that returns with a new id counts once, so one more failure isolates nobody") {
  constexpr model::Origin new_c{4, 40};
  Side node(a);
  for (const model::Origin& peer : {b, c}) node.membership.up(peer, true, 1s);
  if (GENERATE(false, true)) node.membership.down(c, /*left=*/true, 1s);
  node.membership.up(new_c, true, 2s);
  peer::Beacon late_relay;
  late_relay.tick = 1;
  late_relay.relayed.emplace_back(c, 7);
  if (GENERATE(false, true)) node.membership.apply(b, late_relay, 2500ms);
  const bool new_node_survives = GENERATE(false, true);
  node.membership.up(new_node_survives ? new_c : b, true, 10s);
  node.membership.note_progress(new_node_survives ? new_c : b, 10s);
  node.membership.down(new_node_survives ? b : new_c);
  CHECK_FALSE(node.membership.isolated(2, 10s));
  CHECK(node.membership.isolated(2, 13s));
}

TEST_CASE("nodes that have left the list count for isolation, since they may have restarted beyond a partition") {
  constexpr model::Origin d{4, 40}, e{5, 50}, restarted_b{2, 21};
  const bool left = GENERATE(false, true);
  Side node(a);
  node.expected = 2;
  for (const model::Origin& peer : {b, c, d, e}) node.membership.up(peer, true, 1s);
  for (const model::Origin& peer : {d, e}) node.membership.down(peer, left, 1s);
  node.round(2s);
  node.membership.down(c);
  node.membership.up(restarted_b, true, 10s);
  CHECK(node.membership.isolated(2, 10s));
}

TEST_CASE("a node without a data directory is remembered for an hour, since it may only be cut off") {
  Side node(a);
  node.membership.up(b, false, 1s);
  node.membership.up(c, true, 1s);
  node.membership.down(b);
  node.membership.down(c);
  node.round(50min);
  CHECK(node.membership.members().contains(b.node));
  node.round(61min);
  CHECK_FALSE(node.membership.members().contains(b.node));
  CHECK(node.membership.members().contains(c.node));
}

TEST_CASE("a node that was replaced by another one is forgotten after a while") {
  Side node(a);
  node.expected = 1;
  node.membership.up(b, true, 1s);
  node.membership.down(b);
  node.round(90s);
  CHECK(node.membership.members().contains(b.node));  // no other node has replaced it
  node.membership.up(c, true, 90s);
  node.round(91s);
  CHECK_FALSE(node.membership.members().contains(b.node));
  CHECK(node.membership.members().contains(c.node));
}

}  // namespace muster::core
