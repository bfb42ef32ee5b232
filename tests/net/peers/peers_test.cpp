// Goal: nodes with the same list find each other, and each pair keeps exactly one link. Method: several nodes run on
// loopback ports and on one event loop.
#include <catch2/catch.hpp>

#include <algorithm>
#include <memory>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "tests/net/cluster.hpp"

namespace muster {

using net::PeerState;
using std::chrono::milliseconds;
using test::identity;
using test::LinkedNode;
using test::message;
using test::run_for;
using test::run_until;

namespace {

using Nodes = std::vector<std::unique_ptr<LinkedNode>>;

std::size_t links(Nodes& nodes) {
  std::size_t out = 0;
  for (auto& node : nodes) out += node->peers().status().links.size();
  return out;
}

/// Whether every pair of nodes has its final link, which is the one that the node with the lower id dialed. Before
/// that, a pair may have another link for a moment, which is then replaced.
bool is_full(Nodes& nodes) {
  for (auto& a : nodes) {
    for (auto& b : nodes) {
      if (a == b) continue;
      if (!a->has(b->origin()) || a->up[b->origin()].dialed != (a->origin() < b->origin())) return false;
    }
  }
  return links(nodes) == nodes.size() * (nodes.size() - 1);
}

/// Whether each node knows for every address of its list that it leads to a linked node, or to itself.
bool all_known(Nodes& nodes) {
  for (auto& node : nodes)
    for (const net::PeerAddressStatus& one : node->peers().status().addresses)
      if (one.state != PeerState::connected && one.state != PeerState::ourselves) return false;
  return true;
}

/// Checks that the nodes link with each other, and that no link ends afterwards.
void check_links(boost::asio::io_context& loop, Nodes& nodes) {
  REQUIRE(run_until(loop, [&] { return is_full(nodes) && all_known(nodes); }));
  for (auto& node : nodes) node->downs.clear();
  run_for(loop, milliseconds(600));
  CHECK(is_full(nodes));
  CHECK(all_known(nodes));
  for (auto& node : nodes) CHECK(node->downs.empty());
}

}  // namespace

TEST_CASE("nodes find each other by one list that names them all, twice and under several names", "[net]") {
  const std::size_t count = GENERATE(2u, 3u, 5u);
  CAPTURE(count);
  boost::asio::io_context loop(1);
  Nodes nodes;
  std::vector<std::string> list;
  for (std::size_t i = 0; i < count; ++i) {
    nodes.push_back(std::make_unique<LinkedNode>(loop, identity(10 + i)));
    const std::string port = std::to_string(nodes.back()->port());
    for (const std::string& name : {"http://127.0.0.1:" + port, "localhost:" + port, "127.0.0.1:" + port + "/",
                                    "http://localhost:" + port + "/eureka/"})
      list.insert(i % 2 == 0 ? list.end() : list.begin(), name);
  }
  for (auto& node : nodes) node->peers().set_addresses(list);
  check_links(loop, nodes);
  for (auto& node : nodes) {
    const auto addresses = node->peers().status().addresses;
    CHECK(std::count_if(addresses.begin(), addresses.end(),
                        [](const auto& one) { return one.state == PeerState::ourselves; }) == 4);
  }
  // When two nodes dial each other, one link is refused. No refusal is reported for that.
  for (auto& node : nodes)
    for (const std::string& refusal : node->refusals) CHECK(refusal.find("have a link already") == std::string::npos);
}

TEST_CASE("nodes with many addresses have only one link", "[net]") {
  boost::asio::io_context loop(1);
  Nodes nodes;
  std::vector<std::string> list;
  for (std::uint64_t i = 0; i < 3; ++i) {
    nodes.push_back(std::make_unique<LinkedNode>(loop, identity(10 + i), test::quick(), 0, "0.0.0.0"));
    for (const char* address : {"127.0.0.1:", "127.0.0.2:", "127.0.0.3:", "127.0.0.4:"})
      list.push_back(address + std::to_string(nodes.back()->port()));
  }
  for (auto& node : nodes) node->peers().set_addresses(list);
  check_links(loop, nodes);
}

TEST_CASE("an address that does not answer is unavailable, with the reason", "[net]") {
  boost::asio::io_context loop(1);
  net::PeerOptions options = test::quick();
  options.link.greet_timeout = milliseconds(100);
  LinkedNode node(loop, identity(1), options);
  std::string reason;
  // The kernel accepts connections for a process that is frozen.
  boost::asio::ip::tcp::acceptor frozen(loop, {boost::asio::ip::make_address("127.0.0.1"), 0});
  const std::string port = std::to_string(frozen.local_endpoint().port());
  SECTION("a frozen process") {
    reason = "it did not complete the handshake in time";
  }
  SECTION("no process") {
    frozen.close();
    reason = "Connection refused";
  }
  node.peers().set_addresses({"127.0.0.1:" + port});
  REQUIRE(run_until(loop, [&] { return node.first().state == PeerState::unavailable; }));
  CHECK(node.first().reason == reason);
  CHECK(node.refusals.empty());
}

TEST_CASE("a link that only the node with the higher id can dial is accepted", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode low(loop, identity(1));
  LinkedNode high(loop, identity(2));
  high.peers().set_addresses({low.url()});
  REQUIRE(run_until(loop, [&] { return low.has(high.origin()) && high.has(low.origin()); }));
  CHECK(high.up[low.origin()].dialed);
  CHECK(low.up[high.origin()].version == "1.2.3");

  // When the other node may dial too, both nodes keep the link that it dials.
  low.peers().set_addresses({high.url()});
  REQUIRE(run_until(loop, [&] { return high.has(low.origin()) && !high.up[low.origin()].dialed; }));
  REQUIRE(run_until(loop, [&] { return low.has(high.origin()) && low.up[high.origin()].dialed; }));
  run_for(loop, milliseconds(200));
  CHECK(low.peers().status().links.size() == 1);
  CHECK(high.peers().status().links.size() == 1);
}

TEST_CASE("a node that starts later, or again with a new boot, is found", "[net]") {
  boost::asio::io_context loop(1);
  auto first = std::make_unique<LinkedNode>(loop, identity(7, 1));
  LinkedNode other(loop, identity(GENERATE(3u, 9u)));
  const std::uint16_t port = first->port();
  const std::vector<std::string> list{first->url(), other.url()};
  other.peers().set_addresses(list);
  first->peers().set_addresses(list);
  REQUIRE(run_until(loop, [&] { return other.has({7, 1}) && first->has(other.origin()); }));
  first.reset();
  REQUIRE(run_until(loop, [&] { return !other.has({7, 1}); }));
  REQUIRE(run_until(loop, [&] { return other.first().state == PeerState::unavailable; }));
  CHECK_FALSE(other.first().reason.empty());

  LinkedNode second(loop, identity(7, 2), test::quick(), port);
  second.peers().set_addresses(list);
  REQUIRE(run_until(loop, [&] { return other.has({7, 2}) && second.has(other.origin()); }));
  CHECK(other.first().state == PeerState::connected);
  CHECK(other.first().endpoints.at(0).node->boot == 2);
  CHECK(other.first().reason.empty());
}

TEST_CASE("a newer boot replaces an older one that is still linked, and never the other way", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode node(loop, identity(1));
  LinkedNode before(loop, identity(7, 5));
  before.peers().set_addresses({node.url()});
  REQUIRE(run_until(loop, [&] { return node.has({7, 5}) && before.has(node.origin()); }));
  LinkedNode after(loop, identity(7, 6));
  after.peers().set_addresses({node.url()});
  REQUIRE(run_until(loop, [&] { return node.has({7, 6}) && after.has(node.origin()); }));
  CHECK_FALSE(node.has({7, 5}));
  REQUIRE(node.downs.size() == 1);
  CHECK(node.downs[0].second == "the node has restarted");
  // The older node keeps trying, and gets the reason for the refusal.
  REQUIRE(run_until(loop, [&] {
    return before.first().state == PeerState::refused && before.first().reason.find("newer boot") != std::string::npos;
  }));
  CHECK(node.has({7, 6}));
}

TEST_CASE("a copy of a data directory does not replace the running node", "[net]") {
  boost::asio::io_context loop(1);
  net::PeerOptions options = test::quick();
  options.alive = milliseconds(60'000);
  LinkedNode node(loop, identity(1), options);
  LinkedNode original(loop, identity(7, 5));
  original.peers().set_addresses({node.url()});
  REQUIRE(run_until(loop, [&] { return node.has({7, 5}) && original.has(node.origin()); }));
  LinkedNode copy(loop, identity(7, 6));
  copy.peers().set_addresses({node.url()});
  node.peers().set_addresses({copy.url(), original.url()});
  const auto refused = [](const net::PeerAddressStatus& status) {
    return status.state == PeerState::refused && status.reason.find("copy") != std::string::npos;
  };
  REQUIRE(run_until(loop, [&] { return refused(copy.first()) && refused(node.first()); }));
  CHECK(node.has({7, 5}));
  CHECK(node.peers().status().addresses.at(1).state == PeerState::connected);
}

TEST_CASE("the list changes while the node runs", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode a(loop, identity(1));
  LinkedNode b(loop, identity(2));
  LinkedNode c(loop, identity(3));
  a.peers().set_addresses({b.url()});
  REQUIRE(run_until(loop, [&] { return a.has(b.origin()) && b.has(a.origin()); }));
  a.peers().set_addresses({c.url(), "http://localhost:" + std::to_string(b.port()), "ftp://b", "nowhere.invalid"});
  REQUIRE(run_until(loop, [&] { return a.has(c.origin()) && c.has(a.origin()); }));
  REQUIRE(run_until(loop, [&] {
    const auto status = a.peers().status().addresses;
    return status.at(1).state != PeerState::connecting && status.at(1).state != PeerState::unresolved &&
           status.at(3).state == PeerState::unresolved && !status.at(3).reason.empty();
  }));
  const auto status = a.peers().status().addresses;
  CHECK(status.at(1).state == PeerState::connected);
  CHECK(status.at(2).state == PeerState::invalid);
  CHECK(status.at(2).reason.find("only http") != std::string::npos);
  // A node that is found under another name keeps its link.
  CHECK(a.downs.empty());

  a.peers().set_addresses({c.url()}, /*keep_links=*/true);
  run_for(loop, milliseconds(100));
  CHECK(a.downs.empty());
  a.peers().set_addresses({c.url()});
  REQUIRE(run_until(loop, [&] { return !a.has(b.origin()) && !b.has(a.origin()); }));
  CHECK(a.has(c.origin()));
  REQUIRE(b.downs.size() == 1);
  CHECK(b.downs[0].second == "it reports: the node was removed from the list of peers");
  CHECK(b.last_end_cause == net::EndCause::removed_from_list);
  a.peers().set_addresses({});
  REQUIRE(run_until(loop, [&] { return a.up.empty(); }));
  CHECK(a.peers().status().addresses.empty());
}

TEST_CASE("nodes that must not be linked are not, and both learn the reason", "[net]") {
  boost::asio::io_context loop(1);
  net::PeerIdentity mine = identity(1);
  net::PeerIdentity theirs = identity(2);
  std::string reason;
  SECTION("another cluster") {
    theirs.cluster = "other";
    reason = "it reports: its cluster.id differs";
  }
  SECTION("another secret") {
    mine.secret = "one";
    theirs.secret = "two";
    reason = "it reports: its cluster.secret differs";
  }
  SECTION("only one has a secret") {
    theirs.secret.clear();
    reason = "it has no cluster.secret, this node has one";
  }
  SECTION("only the other has a secret") {
    mine.secret.clear();
    reason = "it has a cluster.secret, this node has none";
  }
  SECTION("a copy of the data directory") {
    theirs.origin.node = 1;
    theirs.origin.boot = 2;
    reason = "it has this node's id: one data_dir is a copy of the other's";
  }
  LinkedNode me(loop, mine);
  LinkedNode they(loop, theirs);
  me.peers().set_addresses({they.url()});
  REQUIRE(run_until(loop, [&] { return me.first().state == PeerState::refused; }));
  CHECK(me.first().reason == reason);
  // The node keeps trying, since an operator may correct the configuration.
  REQUIRE(run_until(loop, [&] { return me.refusals.size() >= 3 && !they.refusals.empty(); }));
  CHECK(me.up.empty());
  CHECK(they.up.empty());
}

TEST_CASE("a node that listens on every address is shown under the address at which it is reached", "[net]") {
  boost::asio::io_context loop(1);
  net::PeerIdentity everywhere = identity(1);
  everywhere.address = ":1234";
  LinkedNode a(loop, everywhere, test::quick(), 0, "0.0.0.0");
  LinkedNode b(loop, identity(2));
  b.peers().set_addresses({"127.0.0.3:" + std::to_string(a.port())});
  REQUIRE(run_until(loop, [&] { return b.has(a.origin()); }));
  CHECK(b.up.at(a.origin()).address == "127.0.0.3:1234");
  CHECK(b.peers().status().links.at(0).address == "127.0.0.3:1234");

  net::PeerIdentity caller = identity(3);
  caller.address = ":4321";
  LinkedNode c(loop, caller);
  c.peers().set_addresses({b.url()});
  REQUIRE(run_until(loop, [&] { return b.has(c.origin()); }));
  CHECK(b.up.at(c.origin()).address == "127.0.0.1:4321");  // the address that it connected from
}

TEST_CASE("nodes with the same secret are linked", "[net]") {
  boost::asio::io_context loop(1);
  net::PeerIdentity one = identity(1);
  net::PeerIdentity two = identity(2);
  one.secret = two.secret = "known to both";
  LinkedNode a(loop, one);
  LinkedNode b(loop, two);
  a.peers().set_addresses({a.url(), b.url()});
  b.peers().set_addresses({a.url(), b.url()});
  REQUIRE(run_until(loop, [&] { return a.has(b.origin()) && b.has(a.origin()); }));
}

TEST_CASE("a server that is not a node is refused, and the reason has its response", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode node(loop, identity(1));
  LinkedNode deaf(loop, identity(2));
  deaf.server().set_upgrades(nullptr);
  node.peers().set_addresses({deaf.url()});
  REQUIRE(run_until(loop, [&] { return node.first().state == PeerState::refused; }));
  CHECK(node.first().reason.starts_with("it responds 400 Bad Request and accepts no link"));
}

TEST_CASE("a node that shuts down sends the queued messages, and then the reason", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode a(loop, identity(1));
  LinkedNode b(loop, identity(2));
  a.peers().set_addresses({b.url()});
  REQUIRE(run_until(loop, [&] { return a.has(b.origin()) && b.has(a.origin()); }));
  for (int i = 0; i < 100; ++i) CHECK(a.peers().send(b.origin(), message(std::string(10'000, 'x'))));
  bool done = false;
  a.peers().drain(std::chrono::seconds(10), [&] { done = true; });
  REQUIRE(run_until(loop, [&] { return done && !b.has(a.origin()); }));
  CHECK(b.messages[a.origin()].size() == 100);
  CHECK(b.downs.at(0).second == "it reports: the node is shutting down");
  CHECK(b.last_end_cause == net::EndCause::shutting_down);
  CHECK(a.downs.size() == 1);
  CHECK_FALSE(a.peers().has_room());
}

}  // namespace muster
