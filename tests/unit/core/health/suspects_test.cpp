// Goal: what a node tells its peers of a suspect, and what it makes of their reports. Method: the test plays the peer.
#include <catch2/catch.hpp>

#include "tests/unit/core/health/detecting.hpp"

namespace muster::core::test {

namespace {

constexpr model::Origin other_node{2, 1};

/// A node with four instances and one peer.
struct WithPeer : Detecting {
  WithPeer() {
    handle(PeerUp{other_node});
    add_fleet(4);
  }
  /// The peer reports on the port that this node has reported on last.
  void hear(peer::PortState state) {
    handle(PeerMessage{other_node, peer::PortReports{{{reports.back().first, {state, reports.back().second.port}}}}});
  }
};

}  // namespace

TEST_CASE("suspects: a node asks its peers at the first refusal, and records the crash once one is refused too") {
  WithPeer node;
  node.kill(1);
  node.run(1s);
  CHECK(node.reports.back().second.state == peer::PortState::refused);
  CHECK(node.reports.back().second.asks);
  CHECK(node.down() == 0);
  node.hear(peer::PortState::refused);
  node.run(100ms);
  CHECK(node.evidence("1") == Evidence::crashed);
}

TEST_CASE("suspects: an open port at a peer ends the suspicion") {
  WithPeer node;
  node.kill(1);
  node.run(1s);
  node.hear(peer::PortState::open);
  node.connections.clear();
  node.run(10s);
  CHECK(node.connections.empty());
  CHECK(node.down() == 0);
}

TEST_CASE("suspects: a heartbeat ends it too, and the peers are told") {
  WithPeer node;
  node.unplug(1);
  node.run(1s);
  node.command(Renew{{"orders", "1"}}, Caller{Detecting::address_of(1)});
  node.run(200ms);
  CHECK(node.reports.back().second.state == peer::PortState::alive);
}

}  // namespace muster::core::test
