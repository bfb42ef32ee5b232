// Broken input on a gRPC port, and its limits.
#include <catch2/catch.hpp>

#include "server/net/grpc/channel.hpp"
#include "tests/net/grpc_client.hpp"
#include "tests/net/grpc_server.hpp"

namespace muster::test {
namespace {

constexpr std::chrono::milliseconds brief_time{100};

/// Begins a call, and sends only `bytes` of its message.
std::uint32_t send_part(GrpcClient& client, std::size_t bytes, const std::string& path = "/toy/call") {
  const auto stream = client.begin(path);
  client.send_data(stream, GrpcClient::message(std::string(bytes + 1, 'p')).substr(0, 5 + bytes));
  client.await_pong();
  return stream;
}

}  // namespace

TEST_CASE("a wrong gRPC call gets a status with the cause, and the connection serves on") {
  struct Case {
    GrpcClient::Headers headers;
    std::string data, http_status, status, cause;
  };
  const std::string good = GrpcClient::message("x");
  GrpcClient::Headers many;
  for (int i = 0; i < 100; ++i) many["h" + std::to_string(i)] = "";
  const std::vector<Case> cases{
      {{{":path", "/toy/other"}}, good, "200", "12", "no method /toy/other"},
      {{{":method", "PUT"}}, good, "405", "13", "POST"},
      {{{"content-type", "application/grpc-web"}}, good, "415", "13", "must be application/grpc"},
      {{{"large", std::string(2'000, 'h')}}, good, "431", "8", "too large"},
      {many, good, "431", "8", "too many"},
      {{{"grpc-encoding", "gzip"}}, GrpcClient::message("x", 1), "200", "12", "compression"},
      {{}, GrpcClient::message("x", 2), "200", "13", "zero byte"},
      {{}, GrpcClient::message(std::string(101, 'm')), "200", "8", "http.body_bytes, 100 bytes"},
      {{{":path", "/toy/stream"}}, '\0' + GrpcClient::number(0xffffffff), "200", "8", "http.body_bytes"},
      {{}, "", "200", "13", "without a complete message"},
      {{{":path", "/toy/stream"}}, good.substr(0, 5), "200", "13", "without a complete message"},
      {{}, GrpcClient::message("later") + good, "200", "13", "one message"}};
  net::Limits limits;
  limits.header_bytes = 2'000;
  limits.body_bytes = 100;
  GrpcServer server(limits);
  GrpcClient client(server.port());
  for (const Case& one : cases) {
    CAPTURE(one.cause);
    const auto stream = client.begin("/toy/call", one.headers);
    client.send_data(stream, one.data, GrpcClient::end_stream);
    const GrpcClient::Call& call = client.await_end(stream);
    CHECK(call.headers.at(":status") == one.http_status);
    CHECK(call.status() == one.status);
    CHECK(call.headers.at("grpc-message").find(one.cause) != std::string::npos);
    CHECK(client.call(std::string(100, 'm')).size() == 100);
  }
  CHECK(server.toy.stats().malformed == cases.size());
  CHECK(server.read(server.service.ended_streams) == 2);
}

TEST_CASE("HTTP/1.1 on the gRPC port is told so") {
  GrpcServer server;
  const Reply reply = Client(server.port()).get("/nacos/v1/ns/operator/metrics");
  CHECK(reply.status == 400);
  CHECK(reply.body.find("this port serves gRPC") != std::string::npos);
}

TEST_CASE("a broken frame or a flood ends that gRPC connection alone") {
  GrpcServer server;
  GrpcClient other(server.port()), client(server.port());
  std::size_t expected = 0;
  SECTION("a frame of the wrong size") {
    client.socket.send(GrpcClient::frame(GrpcClient::ping, 0, 0, "short"));
    expected = 6;
  }
  SECTION("headers that cannot be decoded") {
    client.socket.send(GrpcClient::frame(GrpcClient::headers, GrpcClient::end_headers, 1, "\x80"));
    expected = 9;
  }
  SECTION("frames without content") {
    const std::string empty = GrpcClient::frame(GrpcClient::data, 0, client.begin("/toy/stream"), {});
    std::string flood;
    for (int i = 0; i < 2 * net::grpc::empty_frames_max; ++i) flood += empty;
    client.socket.send(flood);
    expected = 11;
  }
  CHECK(client.await_close() == expected);
  CHECK(server.toy.reports().at(0).starts_with("closed the gRPC connection of 127.0.0.1: "));
  CHECK(other.call("fine") == "fine");
}

TEST_CASE("a busy gRPC client may send more pings than an idle one") {
  GrpcServer server;
  GrpcClient client(server.port());
  std::string pings;
  for (int i = 0; i < 15; ++i) pings += GrpcClient::frame(GrpcClient::ping, 0, 0, "12345678");
  for (int round = 0; round < net::grpc::empty_frames_max / 10; ++round) {
    client.socket.send(pings);
    REQUIRE(client.call("x") == "x");
  }
}

TEST_CASE("a gRPC call beyond the number of open ones is reset") {
  GrpcServer server;
  GrpcClient client(server.port());
  for (std::uint32_t i = 0; i < net::grpc::calls_max; ++i) client.ask("later");
  CHECK(client.await_end(client.ask("one more")).headers.empty());
  server.toy.on_loop([&](net::Server&) { server.service.answer_kept(); });
  CHECK(client.await_end(2 * net::grpc::calls_max - 1).status() == "0");
}

TEST_CASE("a gRPC client has limited time for the preface, for headers and for a message") {
  net::Limits limits;
  limits.header_timeout = 5 * brief_time;
  limits.body_timeout = brief_time;
  GrpcServer server(limits);
  Client silent(server.port());
  silent.send("PRI * HTTP/2.0\r\n");
  GrpcClient in_headers(server.port()), in_message(server.port());
  in_headers.begin("/toy/call", {}, /*flags=*/0);
  const auto quiet = in_message.begin("/toy/stream");
  for (const auto stream : {send_part(in_message, 10), send_part(in_message, 10, "/toy/stream")})
    CHECK(in_message.await_end(stream).status() == "4");
  CHECK(silent.is_closed());
  CHECK(in_headers.await_close() == 8U);
  in_message.send_data(quiet, GrpcClient::message("still"));
  CHECK(in_message.await_messages(quiet, 1).at(0) == "still");
  CHECK(server.toy.stats().request_bytes == 0);
}

TEST_CASE("a gRPC connection is not idle while it has a stream") {
  GrpcServer server;
  net::Limits limits;
  GrpcClient streaming(server.port()), idle(server.port());
  streaming.begin("/toy/stream");
  streaming.await_pong();
  limits.idle_timeout = brief_time;
  server.toy.on_loop([&](net::Server& net) { net.set_limits(limits); });
  for (GrpcClient* client : {&streaming, &idle}) client->call("last");
  CHECK(idle.await_close() == 0U);
  CHECK(streaming.call("still") == "still");
}

TEST_CASE("a gRPC client that takes no more of a response is disconnected") {
  net::Limits limits;
  limits.write_timeout = brief_time;
  GrpcServer server(limits);
  GrpcClient client(server.port());
  client.ask(std::string(40'000, 'a'));
  client.await_pong();
  client.ask(std::string(40'000, 'b'));
  CHECK_FALSE(server.ended_by_client());
  CHECK(server.toy.stats().write_timeouts == 1);
  CHECK(server.toy.stats().unsent_bytes == 0);
}

TEST_CASE("unsent gRPC messages count against the server's limit, and a shared one counts once") {
  net::Limits limits;
  limits.unsent_bytes = ToyService::big_bytes + 10'000;
  GrpcServer server(limits);
  GrpcClient first(server.port()), second(server.port()), third(server.port());
  for (GrpcClient* client : {&first, &second}) {
    client->ask("big");
    client->await_pong();
    client->await_pong();
  }
  CHECK(server.toy.stats().unsent_bytes >= ToyService::big_bytes);
  CHECK(server.toy.stats().cut_for_space == 0);
  third.send_data(third.begin("/toy/stream"), GrpcClient::message("flood"));
  CHECK(eventually([&] { return server.toy.stats().cut_for_space > 0; }));
  CHECK(server.toy.stats().unsent_bytes <= limits.unsent_bytes);
}

TEST_CASE("incomplete gRPC messages share the memory for requests") {
  net::Limits limits;
  SECTION("with other connections") {
    limits.request_bytes = 15'000;
    GrpcServer server(limits);
    GrpcClient first(server.port()), second(server.port());
    const auto refused = send_part(first, 10'000), served = send_part(second, 10'000);
    CHECK(first.await_end(refused).status() == "14");
    second.send_data(served, "p", GrpcClient::end_stream);
    CHECK(second.await_end(served).status() == "0");
  }
  SECTION("of which one connection gets only a part") {
    limits.body_bytes = 20'000;
    GrpcServer server(limits);
    GrpcClient client(server.port());
    std::uint32_t last = 0;
    for (std::size_t sent = 0; sent <= net::grpc::buffered_messages_max * net::grpc::batch_bytes; sent += 10'000)
      last = send_part(client, 10'000);
    CHECK(client.await_end(last).status() == "8");
  }
}

TEST_CASE("all ports share the limit and the numbers of connections") {
  net::Limits limits;
  limits.connections = 2;
  GrpcServer server(limits);
  Client main(server.toy.port());
  main.get("/");
  GrpcClient first(server.port());
  first.call("hello");
  CHECK(server.read(server.service.toys).contains(2));
  GrpcClient second(server.port());
  second.ask("later");
  second.await_pong();
  CHECK(main.is_closed());
  CHECK(Client(server.ports->http_port()).get("/").status == 200);
  CHECK(first.socket.is_closed());
  CHECK_FALSE(server.read(server.service.toys).contains(2));
  CHECK(second.call("busy") == "busy");
}

}  // namespace muster::test
