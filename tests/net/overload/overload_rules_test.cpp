// Goal: the rules for overload shorten the queue of connections, divide the loop, and keep room for health checks.
// Method: each rule gets made-up figures and times.
#include <catch2/catch.hpp>

#include <sys/socket.h>

#include <map>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "server/net/io/precedence.hpp"
#include "server/net/overload/accept_limit.hpp"
#include "server/net/overload/flooding_callers.hpp"
#include "server/net/overload/reserved_callers.hpp"

namespace muster::test {
namespace {

using namespace std::chrono_literals;
using net::AcceptLimit;
using net::ReservedCallers;
using net::Work;

/// Adds the sample for a second, and returns the last verdict.
bool add_for_a_second(AcceptLimit& limit, AcceptLimit::Sample sample) {
  sample.elapsed = 250ms;
  for (int i = 0; i < 3; ++i) limit.add(sample);
  return limit.add(sample);
}

std::map<Work, int> turns_in_1280_rounds(net::Precedence& precedence) {
  std::map<Work, int> turns;
  for (int round = 0; round < 1280; ++round)
    for (const Work work : {Work::heartbeats, Work::requests, Work::handshakes, Work::accepts})
      turns[work] += precedence.sits_out(work) ? 0 : 1;
  return turns;
}

}  // namespace

TEST_CASE("a long queue of connections is cut to what is accepted in a quarter of a second") {
  AcceptLimit limit;
  CHECK(add_for_a_second(limit, {.accepted = 100, .queued = 3'000}));
  CHECK(limit.value() == 100);
  CHECK(add_for_a_second(limit, {.accepted = 1, .dropped = true, .queued = 100}));
  CHECK(limit.value() == AcceptLimit::lowest);
  CHECK(add_for_a_second(limit, {.accepted = 9, .emptied = true, .dropped = true}));
  CHECK(limit.value() == 18);
  for (int i = 0; i < 7; ++i) CHECK_FALSE(add_for_a_second(limit, {.emptied = true}));
  CHECK(limit.value() == AcceptLimit::highest);
}

TEST_CASE("a queue of connections that is never empty, but short, is no overload") {
  AcceptLimit limit;
  CHECK_FALSE(add_for_a_second(limit, {.accepted = 1'000, .queued = 200}));
  CHECK(limit.value() == AcceptLimit::highest);
}

TEST_CASE("dropped packets are no overload unless the queue can have been full") {
  AcceptLimit limit;
  CHECK_FALSE(add_for_a_second(limit, {.accepted = 100, .emptied = true, .dropped = true, .allowed = 128}));
  CHECK(add_for_a_second(limit, {.accepted = 100, .emptied = true, .dropped = true, .queued = 29, .allowed = 128}));
}

TEST_CASE("connections that arrived while the process was stopped are no overload") {
  AcceptLimit limit;
  for (int stop = 0; stop < 5; ++stop) {
    CHECK_FALSE(limit.add({.elapsed = 10s, .queued = 500}));
    CHECK_FALSE(limit.add({.elapsed = 10s, .accepted = 500, .emptied = true, .queued = 500}));
  }
  CHECK(limit.value() == AcceptLimit::highest);
}

TEST_CASE("crowded work holds back what is less urgent, only while the server is behind, and never wholly") {
  net::Precedence precedence;
  precedence.set_crowded(Work::heartbeats, true);
  for (const auto& [work, turns] : turns_in_1280_rounds(precedence)) CHECK(turns == 1280);
  precedence.set_behind(true);
  CHECK(
      turns_in_1280_rounds(precedence) ==
      std::map<Work, int>{{Work::heartbeats, 160}, {Work::requests, 40}, {Work::handshakes, 20}, {Work::accepts, 10}});
  precedence.set_crowded(Work::heartbeats, false);
  precedence.set_crowded(Work::requests, true);
  CHECK(
      turns_in_1280_rounds(precedence) ==
      std::map<Work, int>{{Work::heartbeats, 160}, {Work::requests, 160}, {Work::handshakes, 80}, {Work::accepts, 40}});
  precedence.set_crowded(Work::requests, false);
  for (const auto& [work, turns] : turns_in_1280_rounds(precedence)) CHECK(turns == 160);
}

TEST_CASE("an address that checks health keeps its reserved place, unless it also forwards a flood") {
  constexpr ReservedCallers::Key kubelet = 1, proxy = 2, stranger = 3;
  ReservedCallers callers;
  ReservedCallers::Time now{1h};
  callers.note(kubelet, now);
  callers.note(proxy, now);
  CHECK_FALSE(callers.admit(stranger, now));
  int admitted = 0;
  for (int i = 0; i < 200; ++i, now += 100ms) {
    REQUIRE(callers.admit(kubelet, now));
    callers.note(kubelet, now);
    for (int each = 0; each < 20; ++each) admitted += callers.admit(proxy, now) ? 1 : 0;
    callers.note(proxy, now);
  }
  CHECK(admitted == 16);
  CHECK(callers.keys(now) == std::vector{kubelet});
  CHECK(callers.keys(now + 1min) == std::vector{kubelet, proxy});
}

TEST_CASE("new addresses take only the reserved places of quiet ones") {
  ReservedCallers callers;
  const ReservedCallers::Time now{1h};
  for (ReservedCallers::Key key = 0; key < 1'000; ++key) callers.note(key, now);
  CHECK(callers.keys(now).size() == ReservedCallers::callers_max);
  callers.note(0, now + 1min);
  callers.note(999, now + 2min);
  CHECK(callers.keys(now).size() == ReservedCallers::callers_max);
  CHECK(callers.admit(0, now + 2min));
  CHECK(callers.admit(999, now + 2min));
}

TEST_CASE("an address floods if it opens a quarter of the connections, and only 16 are kept") {
  using Keys = std::vector<ReservedCallers::Key>;
  net::FloodingCallers callers;
  const auto note = [&](ReservedCallers::Key key, int count) {
    for (int i = 0; i < count; ++i) callers.note(key);
  };
  note(1, 31);
  CHECK_FALSE(callers.find_more());
  for (ReservedCallers::Key key = 100; key < 200; ++key) note(key, 7);
  CHECK_FALSE(callers.find_more());
  for (int again = 0; again < 2; ++again) {
    note(2, 17);
    note(3, 7);
    note(4, 8);
    CHECK(callers.find_more() == (again == 0));
    CHECK(callers.keys() == Keys{2, 4});
  }
  for (ReservedCallers::Key key = 100; key < 200; ++key) {
    note(key, 32);
    callers.find_more();
  }
  CHECK(callers.keys().size() == net::FloodingCallers::callers_max);
}

TEST_CASE("the kernel gives the connections of reserved and of flooding callers to listeners of their own") {
  using boost::asio::ip::tcp;
  const auto address = boost::asio::ip::make_address(GENERATE("127.0.0.1", "::1"));
  boost::asio::io_context loop;
  tcp::endpoint endpoint(address, 0);
  std::vector<tcp::acceptor> listeners;
  for (int i = 0; i < 3; ++i) {
    tcp::acceptor& listener = listeners.emplace_back(loop);
    boost::system::error_code error;
    const int on = 1;
    listener.open(endpoint.protocol(), error);
    ::setsockopt(listener.native_handle(), SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
    listener.bind(endpoint, error);
    if (error && address.is_v6()) {
      WARN("this machine has no IPv6");
      return;
    }
    listener.listen();
    listener.non_blocking(true);
    endpoint = listener.local_endpoint();
  }
  const ReservedCallers::Key key = ReservedCallers::key_of(address);
  for (const std::size_t place : {1U, 2U, 0U}) {
    const std::vector<ReservedCallers::Key> second{key + 1, place == 1 ? key : key + 2};
    const std::vector<ReservedCallers::Key> third{key + 3, place != 0 ? key : key + 4};
    REQUIRE(net::steer_connections(listeners[0].native_handle(), second, third));
    for (int i = 0; i < 10; ++i) {
      tcp::socket client(loop);
      client.connect(endpoint);
      bool arrived = false;
      listeners[place].async_accept([&](const auto& error, tcp::socket) { arrived = !error; });
      loop.restart();
      loop.run_for(20s);
      REQUIRE(arrived);
    }
  }
}

TEST_CASE("after a long turn, clients wait for peers, but only while their messages keep coming") {
  net::Precedence precedence;
  std::uint64_t messages = 0;
  precedence.count_peer_messages([&] { return messages; });
  const auto waits_after_long_turn = [&] {
    precedence.note_turn(std::chrono::steady_clock::now() - 1h);
    return precedence.sits_out(Work::requests);
  };
  CHECK_FALSE(waits_after_long_turn());
  bool waits = false;
  for (int attempt = 0; attempt < 1000 && !waits; ++attempt) {  // the wait may pass while this process is interrupted
    ++messages;
    waits = waits_after_long_turn();
  }
  REQUIRE(waits);
  SECTION("the peers fall silent") {
    for (int round = 0; round < 3; ++round) precedence.sits_out(Work::requests);
  }
  SECTION("the peers never stop") {
    while (messages < 100'000'000 && precedence.sits_out(Work::requests)) ++messages;
  }
  CHECK_FALSE(precedence.sits_out(Work::requests));
  CHECK_FALSE(precedence.sits_out(Work::heartbeats));
}

}  // namespace muster::test
