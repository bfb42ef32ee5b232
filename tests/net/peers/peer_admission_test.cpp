// Goal: without a secret, a node links only with nodes that its list names, whatever address they connect from. Both
// sides learn the reason for a refusal. Method: nodes and raw peers run on several loopback addresses.
#include <catch2/catch.hpp>

#include <memory>
#include <vector>

#include "tests/net/cluster.hpp"
#include "tests/net/raw_peer.hpp"

namespace muster {

using net::PeerState;
using net::RefusalCause;
using std::chrono::milliseconds;
using test::LinkedNode;
using test::open_identity;
using test::RawPeer;
using test::run_for;
using test::run_until;

TEST_CASE("a node without peers and without a secret accepts no link", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode node(loop, open_identity(1));
  LinkedNode caller(loop, open_identity(2));
  caller.peers().set_addresses({node.url()});
  REQUIRE(run_until(loop, [&] { return caller.first().state == PeerState::refused; }));
  CHECK(caller.first().reason ==
        "it reports: the node that was called accepts no links: it has neither cluster.secret nor cluster.peers; set "
        "one");
  const auto refusals = node.peers().status().refusals;
  REQUIRE(refusals.size() == 1);
  CHECK(refusals[0].cause == RefusalCause::unlisted);
  CHECK(refusals[0].address == "127.0.0.1:" + std::to_string(caller.port()));
  CHECK(refusals[0].node == 2);
  CHECK(node.peers().status().refusal_counts[static_cast<std::size_t>(RefusalCause::unlisted)] >= 1);
  CHECK(node.up.empty());
}

TEST_CASE("a node accepts links from the addresses in its list", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode node(loop, open_identity(1));
  LinkedNode listed(loop, open_identity(2));
  LinkedNode other(loop, open_identity(3));
  node.peers().set_addresses({node.url(), listed.url()});
  listed.peers().set_addresses({node.url()});
  other.peers().set_addresses({node.url()});
  REQUIRE(run_until(loop, [&] { return node.has(listed.origin()) && listed.has(node.origin()); }));
  // The same address with another port is another node. This also keeps two clusters apart when an address moves from
  // one to the other.
  REQUIRE(run_until(loop, [&] { return other.first().state == PeerState::refused; }));
  const std::string caller = "127.0.0.1:" + std::to_string(other.port());
  CHECK(other.first().reason.starts_with("it reports: " + caller + " is not in cluster.peers of the called node"));
  CHECK_FALSE(node.has(other.origin()));
  // Once the list names the node, it is accepted, and the earlier refusal is forgotten.
  node.peers().set_addresses({listed.url(), other.url()});
  REQUIRE(run_until(loop, [&] { return node.has(other.origin()) && other.has(node.origin()); }));
  CHECK(node.peers().status().refusals.empty());
  // When the list no longer names the node, the link ends, whichever side dialed.
  node.peers().set_addresses({listed.url()});
  REQUIRE(run_until(loop, [&] { return !node.has(other.origin()) && !other.has(node.origin()); }));
  run_for(loop, milliseconds(300));
  CHECK_FALSE(node.has(other.origin()));
  CHECK(node.has(listed.origin()));
}

TEST_CASE("nodes that call from other addresses than they are listed by are linked all the same", "[net]") {
  // Connections to any loopback address come from 127.0.0.1, which is in no list.
  const std::size_t count = GENERATE(2u, 3u);
  CAPTURE(count);
  boost::asio::io_context loop(1);
  std::vector<std::unique_ptr<LinkedNode>> nodes;
  std::vector<std::string> list;
  for (std::size_t i = 0; i < count; ++i) {
    const std::string address = "127.0.0." + std::to_string(i + 2);
    nodes.push_back(std::make_unique<LinkedNode>(loop, open_identity(i + 1), test::quick(), 0, address));
    list.push_back(address + ":" + std::to_string(nodes.back()->port()));
  }
  for (auto& node : nodes) node->peers().set_addresses(list);
  const auto complete = [&] {
    for (auto& node : nodes)
      if (node->up.size() != count - 1) return false;
    return true;
  };
  REQUIRE(run_until(loop, complete));
  run_for(loop, milliseconds(500));
  CHECK(run_until(loop, complete));  // a paused machine may lose a link and connect again
  for (auto& node : nodes) CHECK(node->peers().status().refusals.empty());
  // An unknown node that connects from there is refused.
  RawPeer stranger(loop, nodes[0]->port(), 0, "127.0.0.2");
  CHECK_THROWS_WITH(stranger.greet(open_identity(9)), Catch::Contains("not in cluster.peers"));
}

}  // namespace muster
