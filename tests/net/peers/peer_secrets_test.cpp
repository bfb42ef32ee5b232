// Goal: nodes link if they share any of their secrets, and a caller without one learns nothing about the cluster.
// Method: nodes and raw peers on loopback.
#include <catch2/catch.hpp>

#include "tests/net/cluster.hpp"
#include "tests/net/raw_peer.hpp"

namespace muster {
namespace {

net::PeerIdentity with_secrets(std::uint64_t node, const std::vector<std::string>& secrets) {
  net::PeerIdentity out = test::identity(node);
  out.secret = secrets.front();
  out.other_secrets.assign(secrets.begin() + 1, secrets.end());
  return out;
}

/// Sends a hello and a wrong proof. Returns all that the node sends until it closes the link.
std::string shown_to_caller(boost::asio::io_context& loop, const test::LinkedNode& node, const peer::Hello& hello) {
  test::RawPeer caller(loop, node.port(), 0, "127.0.0.1", "127.0.0.9");
  REQUIRE(caller.upgrade() == 101);
  caller.send(test::frame_of(test::item(peer::write_greeting(hello))) +
              test::frame_of(test::item(peer::write_greeting(peer::Proof{}))));
  std::string out;
  while (const auto payload = caller.frame()) {
    out += *payload;
    if (caller.opcode() != test::binary_frame) break;
  }
  return out;
}

}  // namespace

TEST_CASE("two nodes link if they have a secret in common, whichever of them dials", "[net]") {
  const std::vector<std::vector<std::string>> steps{{"old"}, {"old", "new"}, {"new", "old"}, {"new"}};
  const std::size_t caller_step = GENERATE(0u, 1u, 2u, 3u);
  const std::size_t called_step = GENERATE(0u, 1u, 2u, 3u);
  CAPTURE(caller_step, called_step);
  boost::asio::io_context loop(1);
  test::LinkedNode caller(loop, with_secrets(1, steps[caller_step]));
  test::LinkedNode called(loop, with_secrets(2, steps[called_step]));
  caller.peers().set_addresses({called.url()});
  if (steps[caller_step].size() + steps[called_step].size() == 2 && caller_step != called_step) {
    REQUIRE(test::run_until(loop, [&] { return caller.refusals.size() >= 3; }));
    CHECK(called.up.empty());
  } else {
    REQUIRE(test::run_until(loop, [&] { return caller.has(called.origin()) && called.has(caller.origin()); }));
    CHECK(caller.up.at(called.origin()).key == called.up.at(caller.origin()).key);
  }
}

TEST_CASE("a link ends when its secret is no longer accepted", "[net]") {
  boost::asio::io_context loop(1);
  test::LinkedNode node(loop, with_secrets(1, {"new", "old"}));
  test::LinkedNode left_behind(loop, with_secrets(2, {"old"}));
  test::LinkedNode switched(loop, with_secrets(3, {"new"}));
  left_behind.peers().set_addresses({node.url()});
  switched.peers().set_addresses({node.url()});
  REQUIRE(test::run_until(loop, [&] { return node.up.size() == 2 && left_behind.has(node.origin()); }));
  node.peers().set_secrets("new", {});
  REQUIRE(test::run_until(loop, [&] { return left_behind.first().state == net::PeerState::refused; }));
  CHECK_FALSE(node.has(left_behind.origin()));
  CHECK(node.has(switched.origin()));
  CHECK(node.downs.size() == 1);
}

TEST_CASE("only a caller with the secret learns the addresses, the URL and the version", "[net]") {
  boost::asio::io_context loop(1);
  net::PeerIdentity own = test::identity(1);
  own.url = "https://first.example";
  test::LinkedNode node(loop, own);
  test::LinkedNode other(loop, test::identity(2));
  other.peers().set_addresses({node.url()});
  REQUIRE(test::run_until(loop, [&] { return node.has(other.origin()) && other.has(node.origin()); }));
  CHECK(other.peers().status().links.at(0).url == own.url);
  CHECK(other.up.at(node.origin()).version == own.version);

  peer::Hello hello;
  hello.cluster = own.cluster;
  hello.origin = {GENERATE(1u, 9u), 1};
  hello.has_secret = GENERATE(false, true);
  const std::string shown = shown_to_caller(loop, node, hello);
  CHECK(shown.find("hello") != std::string::npos);
  for (const char* detail : {"127.0.0.1", "first.example", "1.2.3"}) CHECK(shown.find(detail) == std::string::npos);
  hello.cluster = "guessed";
  hello.origin.node = 9;
  CHECK(shown_to_caller(loop, node, hello).substr(2) == "its cluster.id differs");
}

TEST_CASE("without a secret, an unlisted caller does not learn the addresses of other nodes", "[net]") {
  boost::asio::io_context loop(1);
  test::LinkedNode node(loop, test::open_identity(1));
  test::LinkedNode other(loop, test::open_identity(2));
  node.peers().set_addresses({other.url()});
  other.peers().set_addresses({node.url()});
  REQUIRE(test::run_until(loop, [&] { return node.has(other.origin()); }));
  peer::Hello hello;
  hello.cluster = "muster";
  hello.origin = {9, 1};
  const std::string shown = shown_to_caller(loop, node, hello);
  CHECK(shown.find("not in cluster.peers") != std::string::npos);
  CHECK(shown.find("127.0.0.1:" + std::to_string(other.port())) == std::string::npos);
}

}  // namespace muster
