// Goal: a node links with nodes of 0.7.0 and later, and tells the operator of an older one what to do.
// Method: a raw peer that announces the capabilities of each release.
#include <catch2/catch.hpp>

#include "tests/net/cluster.hpp"
#include "tests/net/raw_peer.hpp"

namespace muster {
namespace {

using Capabilities = std::vector<std::string>;

Capabilities capabilities_of_0_6() {
  return {"successors", "extensions", "data-report", "settings", "watchers", "checks", "notices"};
}

net::Handshake handshake_of_release(const std::string& version, Capabilities capabilities) {
  const net::PeerIdentity identity = test::identity(2);
  peer::Hello hello;
  hello.capabilities = std::move(capabilities);
  hello.cluster = identity.cluster;
  hello.origin = identity.origin;
  hello.version = version;
  return {net::Handshake::Role::dialed, hello, identity.secret};
}

}  // namespace

TEST_CASE("a node of a release before 0.7.0 is refused, and both sides learn what to do", "[net]") {
  boost::asio::io_context loop(1);
  test::LinkedNode node(loop, test::identity(1));
  test::RawPeer old(loop, node.port());
  const Capabilities capabilities = GENERATE(Capabilities{}, capabilities_of_0_6());
  const std::string reason =
      "release 0.6.0 cannot link with 1.2.3: upgrade it to 0.7.0 first, or stop all nodes before you upgrade";
  CHECK_THROWS_WITH(old.greet(handshake_of_release("0.6.0", capabilities)), Catch::EndsWith(reason));
  CHECK(node.up.empty());
  const net::PeersStatus status = node.peers().status();
  REQUIRE(status.refusals.size() == 1);
  CHECK(status.refusals[0].reason == reason);
  CHECK(status.refusals[0].cause == net::RefusalCause::protocol);
  CHECK(status.refusals[0].end_cause == net::EndCause::release_refused);
}

TEST_CASE("a node of 0.7.0 is accepted, and so is a later one without port notes", "[net]") {
  boost::asio::io_context loop(1);
  test::LinkedNode node(loop, test::identity(1));
  test::RawPeer other(loop, node.port());
  Capabilities capabilities = capabilities_of_0_6();
  capabilities.emplace_back(GENERATE("port-notes", "since-0.8"));
  other.greet(handshake_of_release("0.7.0", capabilities));
  CHECK(test::run_until(loop, [&] { return node.has({2, 1}); }));
}

TEST_CASE("a node announces the capabilities of the messages that it reads from 0.7.0", "[net]") {
  const peer::Hello hello = net::hello_of(test::identity(1), std::nullopt);
  CHECK_THAT(hello.capabilities, Catch::Contains(capabilities_of_0_6()));
  CHECK_THAT(hello.capabilities, Catch::VectorContains(std::string("since-0.8")));
  CHECK_THAT(hello.capabilities, !Catch::VectorContains(std::string("port-notes")));  // it would wait for replies
}

}  // namespace muster
