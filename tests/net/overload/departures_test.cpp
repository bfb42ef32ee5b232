// Goal: clients that give up show that a server is behind, but not those of a single stop, nor those that wanted no
// answer. Method: clients send and leave while nothing reads their sockets.
#include <catch2/catch.hpp>

#include <list>
#include <string>
#include <thread>

#include <boost/asio/ip/tcp.hpp>

#include "server/net/overload/departures.hpp"
#include "tests/net/one_loop.hpp"

namespace muster::test {
namespace {

/// Stands for a CPU limit.
void stop_for_over_a_second() {
  std::this_thread::sleep_for(std::chrono::milliseconds(1'050));
}

struct EmptyResponses final : api::Handler {
  void handle(const api::Request&, api::Responder& responder) override { responder.respond({}); }
};

}  // namespace

TEST_CASE("only clients that have waited for an answer count, and only in three ticks in a row") {
  using boost::asio::ip::tcp;
  boost::asio::io_context loop;
  tcp::acceptor acceptor(loop, {boost::asio::ip::address_v4::loopback(), 0});
  std::list<tcp::socket> sockets;
  const auto sends_and_leaves = [&](const std::string& bytes) {
    Client(acceptor.local_endpoint().port()).send(bytes);
    return sockets.emplace_back(acceptor.accept()).native_handle();
  };
  const auto verdicts = [](int socket, const std::string& ticks) {
    net::Departures departures;
    std::string out;
    for (const char tick : ticks) {
      if (tick == 'x') departures.note(socket);
      out += departures.check() ? 'B' : '-';
    }
    return out;
  };
  const int waited = sends_and_leaves(request("GET", "/a/list/of/instances"));
  const int silent = sends_and_leaves("");
  const int said_goodbye = sends_and_leaves(std::string(31, '\25'));
  stop_for_over_a_second();
  CHECK(verdicts(waited, "xx.xx.xxxx.x") == "--------BB--");
  CHECK(verdicts(silent, "xxxx") == "----");
  CHECK(verdicts(said_goodbye, "xxxx") == "----");
  CHECK(verdicts(sends_and_leaves(request("GET", "/a/list/of/instances")), "xxxx") == "----");
}

TEST_CASE("a server is behind if its clients leave before two ticks have seen them wait") {
  EmptyResponses handler;
  OneLoop one(handler);
  std::list<Client> clients;
  for (int i = 0; i < 10; ++i) clients.emplace_back(one.port());
  REQUIRE(one.until([&] { return one.open() == clients.size(); }));
  int stops = 0;
  for (; clients.size() > 1 && !one.server->stats().behind; ++stops) {
    clients.front().send(request("GET", "/a/list/of/instances"));
    stop_for_over_a_second();
    clients.pop_front();
    REQUIRE(one.until([&] { return one.open() == clients.size(); }));
  }
  CHECK(one.server->stats().behind);
  CHECK(stops >= 3);
}

}  // namespace muster::test
