// Goal: clients of /v1/peer that are not nodes get a reason, and cannot use memory, links or connections for long.
// Method: the test sends requests and frames that no node would send.
#include <catch2/catch.hpp>

#include <memory>
#include <vector>

#include "server/net/peers/links.hpp"
#include "tests/net/cluster.hpp"
#include "tests/net/raw_peer.hpp"

namespace muster {

using std::chrono::milliseconds;
using test::binary_frame;
using test::frame_of;
using test::identity;
using test::item;
using test::LinkedNode;
using test::RawPeer;
using test::run_until;
using test::text_frame;

namespace {

constexpr const char* good =
    "Upgrade: websocket\r\nConnection: keep-alive, Upgrade\r\nSec-WebSocket-Version: 13\r\n"
    "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n";

std::string without(std::string text, const std::string& part, const std::string& with = "") {
  return text.replace(text.find(part), part.size(), with);
}

}  // namespace

TEST_CASE("a malformed request for a link is refused with a sentence", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode node(loop, identity(1));
  struct Case {
    std::string request;
    unsigned status;
    std::string detail;
  };
  const std::string get = "GET /v1/peer HTTP/1.1\r\nHost: h\r\n";
  const std::vector<Case> cases = {
      {get + "\r\n", 426, "nodes of a cluster connect to each other here"},
      {"POST /v1/peer HTTP/1.1\r\nHost: h\r\nContent-Length: 0\r\n\r\n", 426, "over a WebSocket"},
      {"POST /v1/peer HTTP/1.1\r\nHost: h\r\n" + std::string(good) + "Content-Length: 0\r\n\r\n", 400, "GET"},
      {get + good + "Origin: http://page\r\n\r\n", 403, "not for browsers"},
      {get + without(good, "13", "8") + "\r\n", 426, "only version 13"},
      {get + without(good, "keep-alive, Upgrade", "close") + "\r\n", 400, "Connection"},
      {get + without(good, "AAAAAAAAAAAAAAAAAAAAAA==", "AAAA") + "\r\n", 400, "Sec-WebSocket-Key"},
      {get + without(good, "AAAAAAAAAAAAAAAAAAAAAA==", "AAAAAAAAAA AAAAAAAAAAA==") + "\r\n", 400, "Sec-WebSocket-Key"},
      {get + good + "Content-Length: 1\r\n\r\nx", 400, "no body"},
      {get + good + "\r\n" + std::string(2000, 'x'), 400, "waits for the response"},
      {"GET /v1/peer HTTP/1.0\r\nHost: h\r\n" + std::string(good) + "\r\n", 400, "HTTP/1.1"},
  };
  for (const Case& one : cases) {
    INFO(one.request);
    RawPeer stranger(loop, node.port());
    stranger.send(one.request);
    CHECK(stranger.status() == one.status);
    if (one.status == 426) {
      CHECK(stranger.head().find("Upgrade: websocket") != std::string::npos);
      CHECK(stranger.head().find("Sec-WebSocket-Version: 13") != std::string::npos);
    }
    CHECK(stranger.head().find("application/problem+json") != std::string::npos);
    CHECK(stranger.rest().find(one.detail) != std::string::npos);
  }
  CHECK(node.server().stats().upgraded == 0);
}

TEST_CASE("a link ends when the client certificate of its connection has expired", "[net]") {
  struct WithExpiredCertificate final : net::Upgrades {
    explicit WithExpiredCertificate(net::Upgrades& real) : peers(real) {}
    std::string_view path() const override { return peers.path(); }
    bool has_room() const override { return true; }
    std::uint64_t messages_received() const override { return peers.messages_received(); }
    void accept(net::UpgradedConnection connection) override {
      connection.certificate_expiry = {};
      peers.accept(std::move(connection));
    }
    net::Upgrades& peers;
  };
  boost::asio::io_context loop(1);
  LinkedNode node(loop, identity(1));
  WithExpiredCertificate upgrades(node.peers());
  node.server().set_upgrades(&upgrades);
  RawPeer other(loop, node.port());
  other.greet(identity(2));
  CHECK(other.farewell() == "the client certificate of this link has expired");
  node.server().set_upgrades(nullptr);
}

TEST_CASE("an upgrade for another target is ignored, and the request goes to the handler", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode node(loop, identity(1));
  RawPeer client(loop, node.port());
  client.send("GET /v1/node HTTP/1.1\r\nHost: h\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\n\r\n");
  CHECK(client.status() == 200);
  client.send("GET /v1/peers HTTP/1.1\r\nHost: h\r\n\r\n");
  CHECK(client.status() == 200);
}

TEST_CASE("a peer may send its greeting before it gets the response to its upgrade", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode node(loop, test::open_identity(1));
  node.peers().set_addresses({"127.0.0.1:1"});
  RawPeer hasty(loop, node.port());
  const std::string hello = test::handshake_of(test::open_identity(2), net::Handshake::Role::dialed).opening();
  hasty.send("GET /v1/peer HTTP/1.1\r\nHost: h\r\n" + std::string(good) + "\r\n" + frame_of(item(hello)) +
             frame_of(item(peer::write_greeting(peer::Welcome{}))));
  CHECK(hasty.status() == 101);
  REQUIRE(run_until(loop, [&] { return node.has({2, 1}); }));
}

namespace {

using Strangers = std::vector<std::unique_ptr<RawPeer>>;

/// Opens connections that send nothing after the upgrade.
void add_silent(Strangers& strangers, boost::asio::io_context& loop, const LinkedNode& node, std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    strangers.push_back(std::make_unique<RawPeer>(loop, node.port()));
    REQUIRE(strangers.back()->upgrade() == 101);
  }
}

net::PeerOptions patient() {
  net::PeerOptions options = test::quick();
  options.link.greet_timeout = options.link.accepted_greet_timeout = std::chrono::seconds(60);
  return options;
}

}  // namespace

TEST_CASE("links do not count as clients, and have a limit of their own", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode node(loop, identity(1), patient());
  node.peers().set_addresses({"127.0.0.1:1"});
  Strangers peers;
  add_silent(peers, loop, node, net::Links::waiting_max);
  CHECK(node.server().stats().open == 0);
  CHECK(node.server().stats().upgraded == 32);
  // One more such connection replaces the oldest. A node's connection also replaces one, and stays.
  RawPeer one_more(loop, node.port());
  CHECK(one_more.upgrade() == 101);
  CHECK(peers.front()->is_closed());
  LinkedNode other(loop, identity(2), patient());
  other.peers().set_addresses({node.url()});
  REQUIRE(run_until(loop, [&] { return node.has(other.origin()) && other.has(node.origin()); }));
  CHECK(peers[1]->is_closed());
  for (std::size_t i = 0; i < 40; ++i) CHECK(RawPeer(loop, node.port()).upgrade() == 101);
  CHECK(node.has(other.origin()));
  CHECK(node.downs.empty());
}

TEST_CASE("an unlisted address may have only a few connections in their handshake", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode node(loop, identity(1), patient());
  Strangers strangers;
  add_silent(strangers, loop, node, net::Links::waiting_of_stranger_max + 1);
  CHECK(strangers.front()->is_closed());
  const auto refusals = node.peers().status().refusals;
  REQUIRE(refusals.size() == 1);
  CHECK(refusals[0].cause == net::RefusalCause::room);
  CHECK(refusals[0].remote == "127.0.0.1");
}

TEST_CASE("listed addresses have priority over others", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode node(loop, identity(1), patient(), 0, "0.0.0.0");
  node.peers().set_addresses({"127.0.0.1:1"});
  Strangers strangers;
  const auto add_from = [&](const std::string& address) {
    strangers.push_back(std::make_unique<RawPeer>(loop, node.port(), 0, "127.0.0.1", address));
  };
  SECTION("a listed one replaces a stranger") {
    for (std::size_t i = 0; i < net::Links::waiting_max; ++i) {
      add_from("127.0.1." + std::to_string(i / net::Links::waiting_of_stranger_max + 1));
      REQUIRE(strangers.back()->upgrade() == 101);
    }
    RawPeer listed(loop, node.port());
    CHECK(listed.upgrade() == 101);
    CHECK(strangers.front()->is_closed());
  }
  SECTION("a stranger replaces none of them") {
    add_silent(strangers, loop, node, net::Links::waiting_max);
    add_from("127.0.1.1");
    CHECK_THROWS(strangers.back()->upgrade());
    strangers.pop_back();
    add_silent(strangers, loop, node, 1);
    CHECK(strangers.front()->is_closed());  // the one that has waited longest
  }
}

TEST_CASE("a stranger that greets and then stays silent does not keep a node out", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode node(loop, test::open_identity(1), patient());
  LinkedNode other(loop, test::open_identity(2), patient());
  node.peers().set_addresses({other.url(), "127.0.0.1:1"});
  other.peers().set_addresses({node.url()});
  REQUIRE(run_until(loop, [&] { return node.has(other.origin()); }));
  Strangers strangers;
  for (std::uint64_t i = 0; i < 40; ++i) {
    add_silent(strangers, loop, node, 1);
    const auto hello = test::handshake_of(test::open_identity(100 + i), net::Handshake::Role::dialed).opening();
    strangers.back()->send(frame_of(item(hello)));
    strangers.back()->frame();  // its first message
  }
  LinkedNode third(loop, test::open_identity(3), patient());
  node.peers().set_addresses({other.url(), third.url(), "127.0.0.1:1"});
  third.peers().set_addresses({node.url()});
  REQUIRE(run_until(loop, [&] { return node.has(third.origin()) && third.has(node.origin()); }));
  CHECK(node.has(other.origin()));
}

TEST_CASE("if the limit is reached by links that are up, a further caller is refused", "[net]") {
  boost::asio::io_context loop(1);
  net::PeerOptions options = test::quick();
  options.accepted_max = 1;
  LinkedNode node(loop, identity(1), options);
  LinkedNode other(loop, identity(2));
  other.peers().set_addresses({node.url()});
  REQUIRE(run_until(loop, [&] { return node.has(other.origin()); }));
  CHECK(RawPeer(loop, node.port()).upgrade() == 503);
}

TEST_CASE("a connection that does not greet like a node is refused with a reason and closed", "[net]") {
  boost::asio::io_context loop(1);
  net::PeerOptions options = test::quick();
  options.link.greet_timeout = milliseconds(300);
  LinkedNode node(loop, identity(1), options);
  RawPeer stranger(loop, node.port());
  REQUIRE(stranger.upgrade() == 101);
  const std::string hello = test::handshake_of(identity(2), net::Handshake::Role::dialed).opening();
  SECTION("text") {
    stranger.send(frame_of(item(hello), text_frame));
    CHECK(stranger.is_closed());
    CHECK(node.refusals.size() + node.downs.size() <= 1);
  }
  SECTION("garbage") {
    stranger.send(frame_of(item("garbage")));
    CHECK(stranger.farewell() == "the greeting is not CBOR");
  }
  SECTION("nothing but a hello") {
    stranger.send(frame_of(item(hello)));
    CHECK(stranger.farewell() == "it did not complete the handshake in time");
  }
  SECTION("nothing at all") {
    CHECK(stranger.farewell() == "it did not complete the handshake in time");
  }
  SECTION("an item without its end") {
    stranger.send(frame_of(item(hello).substr(0, 20)));
    CHECK(stranger.farewell() == "it sent a malformed message: its lengths are wrong");
  }
  SECTION("less than a length") {
    stranger.send(frame_of("ab"));
    CHECK(stranger.farewell() == "it sent a malformed message: its lengths are wrong");
  }
  SECTION("a long greeting") {
    stranger.send(frame_of(item(std::string(5000, 'x'))));
    CHECK(stranger.is_closed());
  }
  SECTION("a frame that claims to be huge") {
    stranger.send(frame_of("x", binary_frame, std::size_t{1} << 62));
    CHECK(stranger.is_closed());
  }
  SECTION("replication before the welcome") {
    stranger.send(frame_of(item(hello) + item("changes")));
    CHECK(stranger.farewell() == "the greeting is not CBOR");
  }
  SECTION("no WebSocket at all") {
    stranger.send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
    CHECK(stranger.is_closed());
  }
  SECTION("this node itself") {
    stranger.send(frame_of(item(test::handshake_of(identity(1), net::Handshake::Role::dialed).opening())));
    CHECK(stranger.farewell() == "this node itself");
  }
  CHECK(node.up.empty());
  CHECK(node.messages.empty());
  REQUIRE(run_until(loop, [&] { return node.peers().status().links.empty(); }));
}

TEST_CASE("a peer that sends wrong lengths loses its link", "[net]") {
  boost::asio::io_context loop(1);
  net::PeerOptions options = test::quick();
  options.link.silence = milliseconds(300);
  LinkedNode node(loop, identity(1), options);
  RawPeer liar(loop, node.port());
  liar.greet(identity(2));
  REQUIRE(run_until(loop, [&] { return node.has({2, 1}); }));
  const std::string good_item = item("good");
  SECTION("beyond the end") {
    liar.send(frame_of(good_item + std::string("\x05\0\0\0four", 8)));
    CHECK(liar.farewell() == "it sent a malformed message: its lengths are wrong");
    CHECK(node.messages[{2, 1}] == std::vector<std::string>{"good"});
  }
  SECTION("four gigabytes") {
    liar.send(frame_of(std::string("\xff\xff\xff\xff", 4)));
    CHECK(liar.farewell() == "it sent a malformed message: its lengths are wrong");
  }
  SECTION("a frame longer than any message") {
    liar.send(frame_of("x", binary_frame, net::item_bytes_max + 5));
    CHECK(liar.is_closed());
  }
  REQUIRE(run_until(loop, [&] { return !node.has({2, 1}); }));
}

TEST_CASE("a stranger without the secret cannot replace a linked node", "[net]") {
  boost::asio::io_context loop(1);
  net::PeerIdentity mine = identity(1);
  net::PeerIdentity theirs = identity(2);
  mine.secret = theirs.secret = "known to both";
  LinkedNode node(loop, mine);
  LinkedNode other(loop, theirs);
  other.peers().set_addresses({node.url()});
  REQUIRE(run_until(loop, [&] { return node.has({2, 1}) && other.has({1, 1}); }));
  RawPeer stranger(loop, node.port());
  net::PeerIdentity forged = identity(2, 99);
  forged.secret = "guessed";
  CHECK_THROWS(stranger.greet(forged));
  test::run_for(loop, milliseconds(100));
  CHECK(node.has({2, 1}));
  CHECK(node.downs.empty());
  CHECK(node.refusals == std::vector<std::string>{"its cluster.secret differs"});
}

TEST_CASE("a peer that dials again replaces its own link", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode node(loop, identity(GENERATE(1u, 9u)));
  RawPeer first(loop, node.port());
  first.greet(identity(5));
  REQUIRE(run_until(loop, [&] { return node.has({5, 1}); }));
  RawPeer second(loop, node.port());
  second.greet(identity(5));
  CHECK(first.farewell() == "another link between both nodes replaces it");
  second.send(frame_of(item("hear me")));
  REQUIRE(run_until(loop, [&] { return node.messages[{5, 1}] == std::vector<std::string>{"hear me"}; }));
  CHECK(node.peers().status().links.size() == 1);
}

}  // namespace muster
