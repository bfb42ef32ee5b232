// Goal: messages arrive complete and in order, in few batches, and a peer that stops reading does not affect others.
// Method: two nodes, or one node and a RawPeer, run on one event loop.
#include <catch2/catch.hpp>

#include <numeric>

#include "server/net/peers/refusals.hpp"
#include "tests/net/cluster.hpp"
#include "tests/net/raw_peer.hpp"

namespace muster {

using std::chrono::milliseconds;
using std::chrono::seconds;
using test::identity;
using test::LinkedNode;
using test::message;
using test::RawPeer;
using test::run_until;

namespace {

struct Pair {
  explicit Pair(net::PeerOptions options = test::quick())
      : a(loop, identity(1), options), b(loop, identity(2), options) {
    a.peers().set_addresses({b.url()});
    if (!run_until(loop, [&] { return a.has(b.origin()) && b.has(a.origin()); })) throw std::runtime_error("no link");
  }

  boost::asio::io_context loop{1};
  LinkedNode a;
  LinkedNode b;
};

std::string pattern(std::size_t size) {
  std::string out(size, '\0');
  for (std::size_t place = 0; place < size; ++place) out[place] = static_cast<char>(place * 31 + place / 251);
  return out;
}

}  // namespace

TEST_CASE("a message that is refused ends the link, and both sides know why", "[net]") {
  Pair pair;
  pair.b.received = [&](model::Origin from, std::string_view) { pair.b.peers().refuse(from, "its clock is wrong"); };
  pair.a.peers().send(pair.b.origin(), message("first"));
  pair.a.peers().send(pair.b.origin(), message("second"));
  REQUIRE(run_until(pair.loop, [&] { return !pair.a.downs.empty() && !pair.b.downs.empty(); }));
  CHECK(pair.b.downs.front().second == "refused: its clock is wrong");
  CHECK(pair.b.last_end_cause == net::EndCause::message_refused);
  CHECK(pair.a.downs.front().second.find("its clock is wrong") != std::string::npos);
  CHECK(pair.b.messages[pair.a.origin()].size() == 1);
  // The nodes link again and again. The reason stays visible to operators.
  REQUIRE(run_until(pair.loop, [&] { return pair.a.has(pair.b.origin()) && pair.b.has(pair.a.origin()); }));
  const auto reasons = [](LinkedNode& node) {
    std::vector<std::string> out;
    for (const net::PeerRefusalStatus& refused : node.peers().status().refusals) out.push_back(refused.reason);
    return out;
  };
  CHECK(reasons(pair.a) == std::vector<std::string>{"it reports: refused: its clock is wrong"});
  CHECK(reasons(pair.b) == std::vector<std::string>{"refused: its clock is wrong"});
}

TEST_CASE("a message that was refused is forgotten some time after the last one", "[net]") {
  net::Refusals refusals;
  refusals.add({"10.0.0.2", "", 2, false, net::RefusalCause::message, "refused: its clock is wrong",
                net::EndCause::message_refused},
               seconds(1));
  refusals.add({"10.0.0.2", "", 2, false, net::RefusalCause::secret, "its cluster.secret differs"}, seconds(1));
  refusals.forget(2, "10.0.0.2");
  REQUIRE(refusals.status(seconds(11)).size() == 1);
  CHECK(refusals.status(seconds(11)).front().cause == net::RefusalCause::message);
  CHECK(refusals.status(seconds(12)).empty());
}

TEST_CASE("each refused node is listed, even if several have one IP address", "[net]") {
  net::Refusals refusals;
  for (const char* address : {"10.0.0.2:1", "10.0.0.2:2", "10.0.0.2:1"})
    refusals.add({"10.0.0.2", address, 7, false, net::RefusalCause::secret, "its cluster.secret differs"}, seconds(1));
  const auto status = refusals.status(seconds(1));
  REQUIRE(status.size() == 2);
  CHECK((status[0].address == "10.0.0.2:1" && status[0].count == 2));
  CHECK((status[1].address == "10.0.0.2:2" && status[1].count == 1));
  // Strangers can report any address, so the list has a limit.
  for (std::size_t port = 0; port < 2 * net::Refusals::kept_max; ++port)
    refusals.add({"10.0.0.3", ":" + std::to_string(port), 7, false, net::RefusalCause::other, "no"}, seconds(2));
  CHECK(refusals.status(seconds(2)).size() == net::Refusals::kept_max);
}

TEST_CASE("messages of all sizes pass in order, both ways", "[net]") {
  Pair pair;
  std::vector<std::string> sent;
  for (const std::size_t size :
       {std::size_t{1}, std::size_t{0}, std::size_t{125}, std::size_t{126}, std::size_t{65'531}, std::size_t{65'532},
        std::size_t{65'533}, std::size_t{3 << 20}, std::size_t{7}})
    sent.push_back(pattern(size));
  std::uint64_t last = 0;
  for (const std::string& one : sent) {
    last = pair.a.peers().send(pair.b.origin(), message(one)).value();
    CHECK(pair.b.peers().send(pair.a.origin(), message(one)) == last);
  }
  CHECK(last == sent.size());
  REQUIRE(run_until(pair.loop, [&] {
    return pair.b.messages[pair.a.origin()].size() == sent.size() &&
           pair.a.messages[pair.b.origin()].size() == sent.size();
  }));
  CHECK((pair.b.messages[pair.a.origin()] == sent));
  CHECK((pair.a.messages[pair.b.origin()] == sent));
  REQUIRE(run_until(pair.loop, [&] { return pair.a.peers().flushed(pair.b.origin()) == last; }));
  CHECK(pair.a.deliveries > 0);
  CHECK(pair.a.peers().queued(pair.b.origin()) == 0);
}

TEST_CASE("the largest message passes, a larger one ends the link", "[net]") {
  Pair pair;
  CHECK(pair.a.peers().send(pair.b.origin(), message(pattern(net::item_bytes_max))));
  REQUIRE(run_until(pair.loop, [&] { return pair.b.messages[pair.a.origin()].size() == 1; }));
  CHECK((pair.b.messages[pair.a.origin()][0] == pattern(net::item_bytes_max)));
  CHECK_FALSE(pair.a.peers().send(pair.b.origin(), message(std::string(net::item_bytes_max + 1, 'x'))));
  CHECK(pair.a.has(pair.b.origin()));  // Not from within the call.
  REQUIRE(run_until(pair.loop, [&] { return !pair.a.downs.empty() && !pair.b.downs.empty(); }));
  CHECK(pair.a.downs[0].second == "a message is larger than nodes accept");
  REQUIRE(run_until(pair.loop, [&] { return pair.a.has(pair.b.origin()) && pair.b.has(pair.a.origin()); }));
}

TEST_CASE("many small messages are joined", "[net]") {
  Pair pair;
  constexpr std::size_t count = 10'000;
  const auto before = pair.b.peers().status().links.at(0).counts;
  for (std::size_t i = 0; i < count; ++i) CHECK(pair.a.peers().send(pair.b.origin(), message("0123456789")));
  REQUIRE(run_until(pair.loop, [&] { return pair.b.messages[pair.a.origin()].size() == count; }));
  REQUIRE(run_until(pair.loop, [&] { return pair.a.peers().flushed(pair.b.origin()) == count; }));
  CHECK(pair.a.deliveries <= 4);  // 140 kB are three batches.
  const auto counts = pair.b.peers().status().links.at(0).counts;
  CHECK(counts.messages_in - before.messages_in == count);
  CHECK(counts.bytes_in - before.bytes_in < count * 14 + 100);
  CHECK(pair.a.peers().status().links.at(0).counts.bytes_out >= count * 14);
}

TEST_CASE("a peer that stops reading loses its link when its queue is full, and no other peer notices", "[net]") {
  net::PeerOptions options = test::quick();
  options.link.queue_bytes = 1 << 20;
  Pair pair(options);
  RawPeer frozen(pair.loop, pair.a.port(), 4096);
  frozen.greet(identity(9));
  REQUIRE(run_until(pair.loop, [&] { return pair.a.has({9, 1}); }));
  const net::Message load = message(std::string(50'000, 'x'));
  std::size_t sent = 0;
  std::size_t most = 0;
  // The kernel buffers some megabytes; then the queue fills.
  REQUIRE(run_until(pair.loop, [&] {
    while (pair.a.has({9, 1}) && pair.a.peers().send({9, 1}, load) && ++sent % 10 != 0) continue;
    most = std::max(most, pair.a.peers().queued({9, 1}));
    return !pair.a.has({9, 1});
  }));
  CHECK(most <= options.link.queue_bytes);
  CHECK(pair.a.downs.at(0).second == "it reads too slowly: its queue is full");
  CHECK(load.use_count() == 1);  // the node keeps no part of it
  CHECK_FALSE(pair.a.peers().send({9, 1}, load));
  CHECK(pair.a.peers().send(pair.b.origin(), message("well")));
  REQUIRE(run_until(pair.loop, [&] { return pair.b.messages[pair.a.origin()] == std::vector<std::string>{"well"}; }));
}

TEST_CASE("a peer that is silent for too long loses its link", "[net]") {
  net::PeerOptions options = test::quick();
  options.link.silence = milliseconds(200);
  boost::asio::io_context loop(1);
  LinkedNode node(loop, identity(1), options);
  RawPeer silent(loop, node.port());
  silent.greet(identity(2));
  REQUIRE(run_until(loop, [&] { return node.has({2, 1}); }));
  const auto begin = std::chrono::steady_clock::now();
  while (std::chrono::steady_clock::now() - begin < milliseconds(400)) {
    silent.send(test::frame_of(test::item("beacon")));
    test::run_for(loop, milliseconds(20));
  }
  CHECK(node.has({2, 1}));
  CHECK(silent.farewell() == "nothing has arrived from it for too long");
  CHECK_FALSE(node.has({2, 1}));
}

TEST_CASE("a peer that sends much does not keep the loop busy", "[net]") {
  boost::asio::io_context loop(1);
  LinkedNode node(loop, identity(1));
  RawPeer talker(loop, node.port());
  talker.greet(identity(2));
  std::string payload;
  constexpr std::size_t count = 10'000;
  for (std::size_t i = 0; i < count; ++i) payload += test::item("x");
  talker.send(test::frame_of(payload));
  REQUIRE(run_until(loop, [&] { return node.received_bytes > 0; }));
  CHECK(node.received_bytes <= 64);  // One turn of the loop.
  REQUIRE(run_until(loop, [&] { return node.received_bytes == count; }));
}

TEST_CASE("a link may be ended by the handler of one of its messages", "[net]") {
  Pair pair;
  pair.b.received = [&](model::Origin, std::string_view) { pair.a.peers().set_addresses({}); };
  for (int i = 0; i < 200; ++i) CHECK(pair.a.peers().send(pair.b.origin(), message("x")));
  REQUIRE(run_until(pair.loop, [&] { return pair.a.up.empty() && pair.b.up.empty(); }));
}

}  // namespace muster
