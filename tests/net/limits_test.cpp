// Goal: no client can use unlimited memory, time or connections. Method: the test exceeds each limit on real
// connections.
#include <catch2/catch.hpp>

#include <string>
#include <vector>

#include "tests/net/client.hpp"
#include "tests/net/toy_server.hpp"

namespace muster {

using std::chrono::milliseconds;
using test::Client;
using test::eventually;
using test::Reply;
using test::request;
using test::ToyServer;

namespace {

constexpr milliseconds short_time{60};

}  // namespace

TEST_CASE("a request with too large or too many headers gets a 431", "[net]") {
  net::Limits limits;
  limits.header_bytes = 2000;
  limits.headers = 20;
  ToyServer server(limits);
  SECTION("large") {
    Client client(server.port());
    client.send("GET /v1/x HTTP/1.1\r\nHost: h\r\nX: " + std::string(5000, 'x'));
    const Reply reply = client.reply();
    CHECK(reply.status == 431);
    CHECK(reply.header("Content-Type") == "application/problem+json");
    CHECK_THAT(reply.body, Catch::Contains("http.header_bytes"));
  }
  SECTION("a long target") {
    Client client(server.port());
    client.send("GET /eureka/" + std::string(5000, 'x'));
    const Reply reply = client.reply();
    CHECK(reply.status == 431);
    CHECK(reply.header("Content-Length") == "0");
  }
  SECTION("many") {
    Client client(server.port());
    std::string headers;
    for (int count = 0; count < 20; ++count) headers += "X: y\r\n";
    client.send(request("GET", "/v1/x", headers));
    CHECK(client.reply().status == 431);
    client.shut_down();
    CHECK(client.is_closed());
  }
  CHECK(server.stats().malformed == 1);
}

TEST_CASE("a request with a body that is too large gets a 413, even if the body is chunked", "[net]") {
  net::Limits limits;
  limits.body_bytes = 1000;
  ToyServer server(limits);
  {
    Client client(server.port());
    client.send(request("POST", "/echo", {}, std::string(1000, 'x')));
    CHECK(client.reply().status == 200);
    client.send(request("POST", "/echo", {}, std::string(1001, 'x')));
    CHECK(client.reply().status == 413);
  }
  Client client(server.port());
  client.send(request("POST", "/echo", "Transfer-Encoding: chunked\r\n") + "200\r\n" + std::string(512, 'x') + "\r\n");
  client.send("200\r\n" + std::string(512, 'x') + "\r\n0\r\n\r\n");
  CHECK(client.reply().status == 413);
}

TEST_CASE("headers sent byte by byte must be complete in time", "[net]") {
  net::Limits limits;
  limits.header_timeout = short_time;
  ToyServer server(limits);
  Client client(server.port());
  CHECK(client.get("/echo").status == 200);
  // Each byte comes long before the time-out, but the headers as a whole take too long.
  const std::string slow = "GET /v1/x HTTP/1.1\r\nHost: h\r\nX: " + std::string(100'000, 'x');
  const auto begin = std::chrono::steady_clock::now();
  auto next = begin;
  std::size_t sent = 0;
  while (server.stats().header_timeouts == 0 && sent < slow.size()) {
    if (std::chrono::steady_clock::now() < next) continue;
    next += short_time / 20;
    if (!client.try_send(slow.substr(sent++, 1))) break;
  }
  CHECK(server.stats().header_timeouts == 1);
  CHECK(std::chrono::steady_clock::now() - begin >= short_time);
  const Reply reply = client.reply();
  CHECK(reply.status == 408);
  CHECK(reply.header("Connection") == "close");
  client.shut_down();
  CHECK(client.is_closed());
}

TEST_CASE("a body must be complete in time", "[net]") {
  net::Limits limits;
  limits.body_timeout = short_time;
  ToyServer server(limits);
  Client client(server.port());
  client.send(request("POST", "/eureka/apps/A", "Content-Length: 10\r\n") + "some");
  const Reply reply = client.reply();
  CHECK(reply.status == 408);
  CHECK(reply.header("Content-Length") == "0");
  CHECK(client.is_closed());
  CHECK(server.stats().body_timeouts == 1);
}

TEST_CASE("idle connections are closed without a response", "[net]") {
  net::Limits limits;
  limits.idle_timeout = short_time;
  ToyServer server(limits);
  Client silent(server.port());
  Client served(server.port());
  CHECK(served.get("/echo").status == 200);
  CHECK(silent.is_closed());
  CHECK(served.is_closed());
  CHECK(server.stats().open == 0);
}

TEST_CASE("a slow handler is not cut off", "[net]") {
  net::Limits limits;
  limits.header_timeout = limits.body_timeout = limits.idle_timeout = limits.write_timeout = milliseconds(20);
  ToyServer server(limits);
  Client waiting(server.port());
  waiting.send(request("GET", "/later"));
  server.await_kept(1);
  // While it waits, the server closes five idle connections.
  for (int count = 0; count < 5; ++count) CHECK(Client(server.port()).is_closed());
  server.answer_kept("answer");
  CHECK(waiting.reply().body == "answer");
}

TEST_CASE("a refused client that keeps its connection open is disconnected", "[net]") {
  ToyServer server;
  Client client(server.port());
  client.send("nonsense\r\n\r\n");
  CHECK(client.reply().status == 400);
  // The client does not close the connection, so the server must.
  CHECK(eventually([&] { return server.stats().open == 0; }));
}

TEST_CASE("a new connection gets a 503 if all allowed connections are busy", "[net]") {
  net::Limits limits;
  limits.connections = 2;
  ToyServer server(limits);
  std::vector<Client> clients;
  for (int count = 0; count < 2; ++count) {
    clients.emplace_back(server.port());
    clients.back().send(request("GET", "/later"));
  }
  server.await_kept(2);
  {
    Client refused(server.port());
    refused.send(request("GET", "/echo"));
    const Reply reply = refused.reply();
    CHECK(reply.status == 503);
    CHECK(reply.header("Retry-After") == "1");
    CHECK(reply.header("Connection") == "close");
    CHECK(reply.header("Content-Length") == "0");
    CHECK(refused.is_closed());
  }
  CHECK(server.stats().refused_full == 1);
  CHECK(server.stats().accepted == 2);
  CHECK(server.stats().open == 2);
  server.answer_kept("answer");
  for (Client& client : clients) CHECK(client.reply().body == "answer");
  clients.pop_back();
  CHECK(eventually([&] { return server.stats().open == 1; }));
  CHECK(Client(server.port()).get("/echo").status == 200);
}

TEST_CASE("a full server serves one request of py-eureka-client, and refuses a silent client", "[net]") {
  net::Limits limits;
  limits.connections = 1;
  ToyServer server(limits);
  Client busy(server.port());
  busy.send(request("GET", "/later"));
  server.await_kept(1);
  Client python(server.port());
  python.send(request("GET", "/eureka/apps/delta", "Accept-Encoding: gzip, deflate\r\n"));
  CHECK(python.reply().status == 200);
  CHECK(python.is_closed());
  CHECK(Client(server.port()).reply().status == 503);
  server.answer_kept("answer");
  CHECK(busy.reply().body == "answer");
}

TEST_CASE("an idle connection makes room for a new one", "[net]") {
  net::Limits limits;
  limits.connections = 3;
  ToyServer server(limits);
  const std::string waiting =
      GENERATE("", "GET /ec", "POST /echo HTTP/1.1\r\nHost: h\r\nContent-Length: 9\r\n\r\nhalf");
  std::vector<Client> clients;
  for (int count = 0; count < 3; ++count) {
    clients.emplace_back(server.port());
    clients.back().send(waiting);
  }
  CHECK(eventually([&] { return server.stats().open == 3; }));
  for (int count = 0; count < 10; ++count) CHECK(Client(server.port()).get("/echo").status == 200);
  CHECK(clients.front().is_closed());
  CHECK(server.stats().refused_full == 0);
  CHECK(server.stats().replaced > 0);
  REQUIRE(!server.reports().empty());
  CHECK_THAT(server.reports()[0], Catch::Contains("3 of them by 127.0.0.1") && Catch::Contains("http.connections"));
}

TEST_CASE("a client that does not read its response makes room for a new one", "[net]") {
  net::Limits limits;
  limits.connections = 1;
  ToyServer server(limits);
  Client slow(server.port(), 4096);
  slow.send(request("GET", "/big?30000000"));
  CHECK(eventually([&] { return server.stats().unsent_bytes > 0; }));
  CHECK(Client(server.port()).get("/echo").status == 200);
}

TEST_CASE("unfinished requests use limited memory, and other clients are served", "[net]") {
  net::Limits limits;
  limits.request_bytes = 4 << 20;
  ToyServer server(limits);
  const std::string head = request("POST", "/echo", "Content-Length: 1000000\r\n");
  std::vector<Client> clients;
  for (int count = 0; count < 20; ++count) {
    clients.emplace_back(server.port());
    clients.back().send(head + std::string(999'999, 'x'));
    CHECK(server.stats().request_bytes <= limits.request_bytes + 2 * limits.body_bytes);
  }
  CHECK(eventually([&] { return server.stats().refused_for_space >= 15; }));
  const Reply refused = clients.front().reply();
  CHECK(refused.status == 503);
  CHECK(refused.header("Retry-After") == "1");
  Client other(server.port());
  other.send(request("POST", "/echo", {}, std::string(100'000, 'y')));
  CHECK(other.reply().status == 200);
  clients.back().send("x");
  CHECK(clients.back().reply().status == 200);
  clients.clear();
  CHECK(eventually([&] { return server.stats().request_bytes <= 100'000; }));
}

TEST_CASE("new limits apply to open connections, too", "[net]") {
  ToyServer server;
  Client client(server.port());
  CHECK(client.get("/echo").status == 200);
  net::Limits limits;
  limits.body_bytes = 10;
  limits.idle_timeout = short_time;
  server.on_loop([&](net::Server& running) { running.set_limits(limits); });
  client.send(request("POST", "/echo", {}, "0123456789"));
  CHECK(client.reply().status == 200);
  CHECK(client.is_closed());  // Idle for longer than the new limit.
  Client other(server.port());
  other.send(request("POST", "/echo", {}, "0123456789a"));
  CHECK(other.reply().status == 413);
}

}  // namespace muster
