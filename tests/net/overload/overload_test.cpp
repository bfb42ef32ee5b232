// Goal: a server notices that it is behind. It then does no work for clients that have left, and still reaches health
// checks and new clients. Method: the handler is slow until the server says that it is behind. Further requests arrive
// while the loop does not run, and the handler notes their order.
#include <catch2/catch.hpp>

#include <algorithm>
#include <functional>
#include <future>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <boost/system/system_error.hpp>

#include "tests/net/grpc_client.hpp"
#include "tests/net/one_loop.hpp"
#include "tests/net/toy_service.hpp"

namespace muster::test {
namespace {

struct ServerBehind final : api::Handler {
  static constexpr std::size_t crowd_size = 300;
  static constexpr const char* checker = "127.0.0.2";

  ServerBehind() {
    one.server->set_health_paths({"/health"});
    one.server->on_behind([this](bool behind) { changes.push_back(behind); });
    Client first_check(one.port(), 0, checker);
    first_check.send(request("GET", "/health"));
    await(1);
    for (std::size_t i = 0; i < crowd_size; ++i) crowd.emplace_back(one.port());
    REQUIRE(one.until([&] { return one.open() > crowd_size; }));
    for (Client& client : crowd) client.send(request("GET", "/slow"));
    await(crowd_size);
    REQUIRE(changes == std::vector{true});
    REQUIRE(one.server->stats().behind);
  }
  void handle(const api::Request& request, api::Responder& responder) override {
    // This stands for costly work.
    if (request.target == "/slow") std::this_thread::sleep_for(std::chrono::milliseconds(changes.empty() ? 20 : 0));
    if (request.target == "/list") std::this_thread::sleep_for(std::chrono::milliseconds(1));
    if (during_request) std::exchange(during_request, nullptr)();
    handled.push_back(std::string(request.method_name) + " " + std::string(request.target));
    request.connection->renews |= request.target == "/renew";
    responder.respond({});
  }
  /// Returns the next requests that reach the handler.
  std::vector<std::string> await(std::size_t count) {
    REQUIRE(one.until([&] { return handled.size() >= count; }));
    return std::exchange(handled, {});
  }

  std::vector<std::string> handled;
  std::vector<bool> changes;
  std::function<void()> during_request;  ///< is called once
  OneLoop one{*this};
  std::vector<Client> crowd;
};

/// Each connection sends its next heartbeat once its last one and one more have their responses.
struct SharedConnections final : api::Handler {
  explicit SharedConnections(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) clients.emplace_back(one.port());
    for (std::size_t i = 1; i < count; ++i) renew(i);
  }
  void renew(std::size_t client) { clients[client].send(request("PUT", "/" + std::to_string(client))); }
  void handle(const api::Request& request, api::Responder& responder) override {
    std::this_thread::sleep_for(std::chrono::milliseconds(5));  // This stands for costly work.
    request.connection->renews = true;
    renew(std::exchange(answered_last, std::stoul(std::string(request.target.substr(1)))));
    ++handled;
    responder.respond({});
  }
  /// Whether the server is behind within so many heartbeats, of which it serves at most 200 a second.
  bool falls_behind(std::size_t heartbeats) {
    for (std::size_t goal = 10; goal <= heartbeats && !one.server->stats().behind; goal += 10)
      REQUIRE(one.until([&] { return handled >= goal; }));
    return one.server->stats().behind;
  }

  OneLoop one{*this};
  std::vector<Client> clients;
  std::size_t answered_last = 0, handled = 0;
};

std::size_t place_of(const std::string& request, const std::vector<std::string>& handled) {
  return static_cast<std::size_t>(std::ranges::find(handled, request) - handled.begin());
}

}  // namespace

TEST_CASE("a server that is behind executes only the heartbeats and cancels of clients that have left") {
  ServerBehind server;
  const std::size_t open = server.crowd.size();
  server.crowd[0].send(request("GET", "/list"));
  server.crowd[1].send(request("PUT", "/register", "", "body"));
  server.crowd[2].send(request("PUT", "/renew"));
  server.crowd[3].send(request("DELETE", "/cancel"));
  for (std::size_t i = 0; i < 4; ++i) server.crowd[i].shut_down();
  REQUIRE(server.one.until([&] { return server.one.open() <= open - 4; }));
  CHECK_THAT(server.await(2), Catch::UnorderedEquals<std::string>({"PUT /renew", "DELETE /cancel"}));

  const std::uint64_t accepted = server.one.server->stats().accepted;
  for (const std::string& sent : {request("GET", "/list"), request("PUT", "/register", "", "body"),
                                  request("PUT", "/renew"), request("DELETE", "/cancel")})
    Client(server.one.port()).send(sent);
  CHECK_THAT(server.await(2), Catch::UnorderedEquals<std::string>({"PUT /renew", "DELETE /cancel"}));
  CHECK(server.one.server->stats().accepted == accepted + 2);

  REQUIRE(server.one.until([&] { return server.changes == std::vector{true, false}; }));
  server.crowd[4].send(request("GET", "/list"));
  server.crowd[4].shut_down();
  server.await(1);
  CHECK(server.crowd[4].reply().status == 200);
}

TEST_CASE("heartbeats that keep queueing are an overload, although none waits for long") {
  CHECK(SharedConnections(60).falls_behind(6'000));
}

TEST_CASE("heartbeats that come one after the other are no overload, however busy they keep the server") {
  CHECK_FALSE(SharedConnections(2).falls_behind(1'200));
}

TEST_CASE("a server that is behind skips a request whose client leaves during the one before") {
  ServerBehind server;
  server.crowd[0].send(request("GET", "/before"));
  server.crowd[1].send(request("GET", "/left"));
  server.crowd[2].send(request("GET", "/after"));
  server.during_request = [&] { server.crowd[1].shut_down(); };
  CHECK(server.await(2) == std::vector<std::string>{"GET /before", "GET /after"});
}

TEST_CASE("a server that is behind skips the gRPC calls that were cancelled, or whose client has left") {
  ServerBehind server;
  ToyService service;
  const auto ports = server.one.server->listen({"127.0.0.1", 0, 1000, server, api::refusal, &service});
  const net::Stats& stats = server.one.server->stats();
  const std::uint64_t before = stats.requests;
  GrpcClient leaves(ports->grpc_port()), stays(ports->grpc_port());
  leaves.ask("never");
  leaves.socket.shut_down();
  stays.socket.send(GrpcClient::frame(GrpcClient::reset, 0, stays.ask("cancelled"), GrpcClient::number(8)));
  const auto wanted = stays.ask("wanted");
  // The response may need a further turn of the loop.
  auto response = std::async(std::launch::async, [&] { return stays.await_end(wanted).messages().at(0); });
  REQUIRE(server.one.until([&] { return response.wait_for(std::chrono::seconds(0)) == std::future_status::ready; }));
  CHECK(response.get() == "wanted");
  CHECK(stats.requests == before + 1);
}

TEST_CASE("a health check overtakes the connections that wait for a server that is behind") {
  constexpr std::size_t waiting = 200;
  ServerBehind server;
  std::vector<Client> clients;
  for (std::size_t i = 0; i < waiting; ++i) clients.emplace_back(server.one.port()).send(request("GET", "/"));
  clients.emplace_back(server.one.port(), 0, ServerBehind::checker).send(request("GET", "/health"));
  CHECK(place_of("GET /health", server.await(waiting + 1)) < waiting / 4);

  net::Server other(server.one.loop, server, api::refusal, {}, {});
  CHECK_THROWS_AS(other.listen("127.0.0.1", server.one.port()), boost::system::system_error);
}

TEST_CASE("a server that is behind serves a new client before most requests of kept connections") {
  ServerBehind server;
  for (Client& client : server.crowd) client.send(request("GET", "/list"));
  Client newcomer(server.one.port());
  newcomer.send(request("GET", "/first"));
  CHECK(place_of("GET /first", server.await(server.crowd.size() + 1)) < server.crowd.size() / 4);
}

}  // namespace muster::test
