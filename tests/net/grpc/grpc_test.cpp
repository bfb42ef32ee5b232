// Calls, streams and the end of connections on a gRPC port.
#include <catch2/catch.hpp>

#include "tests/net/grpc_client.hpp"
#include "tests/net/grpc_server.hpp"

namespace muster::test {

TEST_CASE("a gRPC message may be empty, or arrive in any pieces") {
  GrpcServer server;
  GrpcClient client(server.port());
  CHECK(client.call("").empty());
  CHECK(client.call(big_body(40'000)) == big_body(40'000));
  const auto stream = client.begin("/toy/call", {{"content-type", "application/grpc+proto"}});
  for (const char byte : GrpcClient::message("hello")) client.send_data(stream, {&byte, 1});
  client.send_data(stream, {}, GrpcClient::end_stream);
  const GrpcClient::Call& call = client.await_end(stream);
  CHECK(call.messages() == std::vector<std::string>{"hello"});
  CHECK(call.headers ==
        GrpcClient::Headers{{":status", "200"}, {"content-type", "application/grpc"}, {"grpc-status", "0"}});
  CHECK(server.toy.stats().requests == 3);
  CHECK(server.toy.stats().request_bytes == 0);
}

TEST_CASE("a deferred gRPC response holds up no other call, and is dropped if its call was cancelled") {
  GrpcServer server;
  GrpcClient client(server.port());
  const auto cancelled = client.ask("later"), deferred = client.ask("later");
  client.socket.send(GrpcClient::frame(GrpcClient::reset, 0, cancelled, GrpcClient::number(8)));
  CHECK(client.call("now") == "now");
  server.toy.on_loop([&](net::Server&) { server.service.answer_kept(); });
  CHECK(client.await_end(deferred).messages().at(0) == "at last");
  CHECK(client.calls[cancelled].headers.empty());
}

TEST_CASE("the status of a gRPC call is sent with its text encoded") {
  GrpcServer server;
  GrpcClient client(server.port());
  const auto stream = client.begin(GENERATE("/toy/call", "/toy/stream"));
  client.send_data(stream, GrpcClient::message("deny"));
  CHECK(client.await_end(stream).status() == "14");
  CHECK(client.await_end(stream).headers.at("grpc-message") == "%20100%25%0D%0Awrong %C3%BC%20");
  CHECK(server.read(server.service.ended_streams) == 0);
}

TEST_CASE("a gRPC stream carries messages both ways until the client ends or cancels it") {
  GrpcServer server;
  GrpcClient client(server.port());
  const auto ended = client.begin("/toy/stream"), cancelled = client.begin("/toy/stream");
  client.send_data(ended, GrpcClient::message("a") + GrpcClient::message("b"));
  CHECK(client.await_messages(ended, 2) == std::vector<std::string>{"a", "b"});
  client.send_data(ended, GrpcClient::message("c"), GrpcClient::end_stream);
  CHECK(client.await_end(ended).status() == "0");
  CHECK(client.await_end(ended).messages().size() == 3);
  client.socket.send(GrpcClient::frame(GrpcClient::reset, 0, cancelled, GrpcClient::number(8)));
  CHECK(client.call("still") == "still");
  CHECK(server.read(server.service.ended_streams) == 2);
}

TEST_CASE("a gRPC stream refuses messages while the client lags, and loses none") {
  GrpcServer server;
  GrpcClient client(server.port());
  const auto stream = client.begin("/toy/stream");
  client.send_data(stream, GrpcClient::message("flood"));
  client.await_messages(stream, 3);
  REQUIRE(eventually([&] { return server.toy.stats().unsent_bytes > 0; }));
  CHECK(server.toy.stats().unsent_bytes < 110'000);
  client.grant(stream, 1'000'000);
  char expected = 0;
  for (const std::string& message : client.await_messages(stream, ToyService::flood_messages))
    CHECK((message == std::string(20'000, expected++)));
  CHECK(server.toy.stats().unsent_bytes == 0);
}

TEST_CASE("gRPC responses that fill the socket arrive whole") {
  GrpcServer server;
  GrpcClient client(server.port(), /*receive_buffer=*/65'536);
  const std::string initial_window = std::string("\0\4", 2) + GrpcClient::number(1'000'000);
  client.socket.send(GrpcClient::frame(GrpcClient::settings, 0, 0, initial_window));
  client.grant(0, 50'000'000);
  std::vector<std::uint32_t> streams(50);
  for (auto& stream : streams) stream = client.ask("big");
  REQUIRE(eventually([&] { return server.toy.stats().unsent_bytes > 0; }));
  for (const auto stream : streams)
    CHECK((client.await_end(stream).messages().at(0) == "<" + std::string(ToyService::big_bytes - 1, 'b')));
}

TEST_CASE("a gRPC handler that throws ends only its call") {
  GrpcServer server;
  GrpcClient client(server.port());
  const auto stream = client.begin(GENERATE("/toy/call", "/toy/stream"));
  client.send_data(stream, GrpcClient::message("throw"));
  CHECK(client.await_end(stream).status() == "13");
  CHECK(client.call("next") == "next");
  CHECK(server.toy.stats().handler_exceptions == 1);
  CHECK(server.toy.reports() == std::vector<std::string>{"a gRPC handler failed: a fault of the toy"});
}

TEST_CASE("a throttled gRPC connection gets its response late") {
  GrpcServer server;
  GrpcClient client(server.port());
  const auto start = std::chrono::steady_clock::now();
  CHECK(client.call("throttle") == "throttle");
  CHECK(std::chrono::steady_clock::now() - start >= std::chrono::milliseconds(100));
}

TEST_CASE("crash detection learns who has closed a gRPC connection, and the service frees its client") {
  GrpcServer server;
  auto client = std::make_unique<GrpcClient>(server.port());
  client->call("hello");
  bool by_client = false;
  SECTION("the client closes") {
    client.reset();
    by_client = true;
  }
  SECTION("the client resets") {
    client->socket.reset();
    by_client = true;
  }
  SECTION("the service closes") {
    client->ask("close");
    CHECK(client->await_close() == 0U);
  }
  SECTION("the client closes after it has broken a rule") {
    client->socket.send(GrpcClient::frame(GrpcClient::ping, 0, 0, "short"));
    client->await_close();
    client.reset();
  }
  SECTION("the port is closed") {
    server.toy.on_loop([&](net::Server&) { server.ports.reset(); });
    client->await_close();
    CHECK(Client(server.toy.port()).get("/").status == 200);
  }
  CHECK(server.ended_by_client() == by_client);
  CHECK(server.read(server.service.toys).empty());
}

TEST_CASE("at shutdown, gRPC calls get their responses, and then connections are closed despite their streams") {
  GrpcServer server;
  GrpcClient client(server.port());
  const auto stream = client.begin("/toy/stream"), deferred = client.ask("later");
  client.await_pong();
  const auto drained = server.toy.drain(std::chrono::minutes(1));
  CHECK_THROWS(Client(server.port()));
  server.toy.on_loop([&](net::Server&) { server.service.answer_kept(); });
  CHECK(client.await_close() == 0U);
  CHECK(client.calls[deferred].status() == "0");
  CHECK_FALSE(client.calls[stream].ended);  // Nacos's client for Python would not reconnect
  CHECK(drained.wait_for(Client::patience) == std::future_status::ready);
  CHECK(server.read(server.service.toys).empty());
}

TEST_CASE("a gRPC service decides itself what a change of access means") {
  GrpcServer server;
  GrpcClient client(server.port());
  client.call("hello");
  server.toy.on_loop([](net::Server& net) { net.check_watchers([](api::Connection&) { return false; }); });
  CHECK(server.read(server.service.access_changes) == 1);
  CHECK(client.call("still") == "still");
}

TEST_CASE("a pair of ports is found, or refused with the reason") {
  GrpcServer server;
  const std::uint16_t http = server.ports->http_port();
  CHECK(server.port() == http + 1000);
  CHECK(Client(http).get("/echo").header("X-Caller") == "127.0.0.1");
  const auto problem = [&](int offset) {
    std::string out;
    server.toy.on_loop([&](net::Server& net) {
      auto wanted = server.wanted(0);
      wanted.grpc_offset = static_cast<std::uint16_t>(offset);
      try {
        net.listen(wanted);
      } catch (const net::CannotListen& error) {
        out = error.what();
      }
    });
    return out;
  };
  CHECK(problem(0).find(" + 0, for gRPC) of 127.0.0.1: Address already in use") != std::string::npos);
  CHECK(problem(65'000).ends_with(" + 65000, which does not exist; choose a port up to 535"));
}

}  // namespace muster::test
