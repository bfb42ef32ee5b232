// Goal: the HTTP client reads each form of response, and ends every wait. Method: a server on the client's loop that
// sends given bytes.
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <catch2/catch.hpp>
#include <list>

#include "proto/http/client.hpp"

namespace muster::http::testing {
namespace {

using boost::asio::awaitable;
using boost::asio::use_awaitable;
using boost::asio::ip::tcp;

constexpr const char* ok_line = "HTTP/1.1 200 OK\r\n";

/// A client, and a server that reads the head of one request on each connection.
struct Dialogue {
  enum class Ending : std::uint8_t { closes, stays_silent };

  Dialogue() {
    request.host = "127.0.0.1";
    request.port = acceptor.local_endpoint().port();
    request.method = "GET";
    request.target = "/";
    request.connect_timeout = request.timeout = std::chrono::hours(1);
    request.body_bytes_max = 1 << 20;
  }

  awaitable<void> serve(std::string response, Ending ending, std::size_t piece_bytes) {
    tcp::socket accepted = co_await acceptor.async_accept(use_awaitable);
    tcp::socket& socket = sockets.emplace_back(std::move(accepted));
    socket.set_option(tcp::no_delay(true));
    received.clear();
    co_await boost::asio::async_read_until(socket, boost::asio::dynamic_buffer(received), "\r\n\r\n", use_awaitable);
    for (std::string_view rest = response; !rest.empty();)
      rest.remove_prefix(co_await socket.async_write_some(boost::asio::buffer(rest, piece_bytes), use_awaitable));
    if (ending == Ending::closes) socket.shutdown(tcp::socket::shutdown_send);
  }

  void will_respond(std::string response, Ending ending, std::size_t piece_bytes = 1 << 20) {
    boost::asio::co_spawn(loop, serve(std::move(response), ending, piece_bytes), [](const std::exception_ptr&) {});
  }

  /// Runs the loop until it has no work, so a timer that is left behind makes the test hang.
  template <class Value>
  Value run(awaitable<Value> task) {
    Value result;
    boost::asio::co_spawn(loop, std::move(task), [&](const std::exception_ptr& thrown, Value value) {
      if (thrown) std::rethrow_exception(thrown);
      result = std::move(value);
      acceptor.cancel();
    });
    loop.restart();
    loop.run();
    return result;
  }

  Response send() { return run(client.send(request, stop)); }

  boost::asio::io_context loop;
  tcp::acceptor acceptor{loop, tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0)};
  std::list<tcp::socket> sockets;
  std::string received;
  Client client{loop, nullptr};
  Request request;
  Stop stop;
};

}  // namespace

TEST_CASE("a request has each header once, and a length if its method expects a body") {
  Dialogue dialogue;
  dialogue.request.method = GENERATE("GET", "DELETE", "PUT", "POST");
  dialogue.request.headers = {{"Accept", "text/plain"}, {"accept", "*/*"}};
  dialogue.will_respond("HTTP/1.1 204 No Content\r\n\r\n", Dialogue::Ending::stays_silent);
  CHECK(dialogue.send().status == 204);
  const std::string length = dialogue.request.method[0] == 'P' ? "Content-Length: 0\r\n" : "";
  CHECK(dialogue.received ==
        dialogue.request.method + " / HTTP/1.1\r\nAccept-Encoding: identity\r\naccept: */*\r\n" + length + "\r\n");
}

TEST_CASE("a body ends by its length, its last chunk or the end of the connection") {
  const std::string rest =
      GENERATE("Content-Length: 5\r\n\r\nhello",
               "Transfer-Encoding: chunked\r\n\r\n2\r\nhe\r\n3;x=y\r\nllo\r\n0\r\nA: b\r\n\r\n", "\r\nhello");
  Dialogue dialogue;
  dialogue.will_respond(std::string(ok_line) + "ETag: 7\r\n" + rest,
                        rest == "\r\nhello" ? Dialogue::Ending::closes : Dialogue::Ending::stays_silent,
                        GENERATE(1U, 1000U));
  const Response response = dialogue.send();
  REQUIRE(!response.failure);
  CHECK(response.header("etag") == "7");
  CHECK(response.body == "hello");
}

TEST_CASE("interim responses and trailers add nothing to a response") {
  Dialogue dialogue;
  dialogue.will_respond("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nETag: 1\r\n\r\n" +
                            std::string(ok_line) + "Transfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\nETag: 2\r\n\r\n",
                        Dialogue::Ending::stays_silent, GENERATE(1U, 1000U));
  const Response response = dialogue.send();
  CHECK(response.status == 200);
  CHECK(response.header("ETag").empty());
  CHECK(response.body == "hi");
}

TEST_CASE("the response to HEAD has no body, whatever its length") {
  Dialogue dialogue;
  dialogue.request.method = "HEAD";
  dialogue.will_respond(std::string(ok_line) + "Content-Length: 9999999\r\n\r\n", Dialogue::Ending::stays_silent);
  CHECK(dialogue.send().status == 200);
}

TEST_CASE("bytes after a response are not taken for the next one") {
  Dialogue dialogue;
  const std::string head = std::string(ok_line) + "Content-Length: 1\r\n\r\n";
  for (const std::string body : {"1", "2"}) {
    dialogue.will_respond(std::string(head).append(body).append(head).append("x"), Dialogue::Ending::stays_silent);
    CHECK(dialogue.send().body == body);
  }
}

TEST_CASE("a response that is cut short or has no end is a failure") {
  const std::string chunked = "Transfer-Encoding: chunked\r\n\r\n";
  const std::string endless(300'000, '0');
  const std::string rest = GENERATE_COPY(as<std::string>(), "Content-", "Content-Length: 5\r\n\r\nhell",
                                         chunked + "5\r\nhello\r\n", "A: " + endless, chunked + endless);
  Dialogue dialogue;
  dialogue.will_respond(ok_line + rest,
                        rest.size() < endless.size() ? Dialogue::Ending::closes : Dialogue::Ending::stays_silent);
  const Response response = dialogue.send();
  REQUIRE(response.failure);
  CHECK(response.failure->kind == Failure::Kind::no_response);
}

TEST_CASE("a field of any size is read or is a failure, in the head and among the trailers") {
  const std::size_t bytes = GENERATE(65'000U, 65'533U, 65'534U, 70'000U);
  const std::string field = "A:" + std::string(bytes, 'v') + "\r\n";
  const std::string body = "Transfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n";
  Dialogue dialogue;
  dialogue.will_respond(ok_line + (GENERATE(true, false) ? field + body : body + field) + "\r\n",
                        Dialogue::Ending::stays_silent);
  CHECK(dialogue.send().status == (bytes == 65'000 ? 200 : 0));
}

TEST_CASE("a body above the limit is refused before its end") {
  Dialogue dialogue;
  dialogue.request.body_bytes_max = 4;
  const std::string rest =
      GENERATE("Content-Length: 5\r\n\r\n", "Transfer-Encoding: chunked\r\n\r\n9\r\nhello", "\r\nhello");
  dialogue.will_respond(ok_line + rest, Dialogue::Ending::stays_silent);
  const Response response = dialogue.send();
  REQUIRE(response.failure);
  CHECK(response.failure->kind == Failure::Kind::too_large);
}

TEST_CASE("the time limit ends the wait for a head and for a body") {
  Dialogue dialogue;
  dialogue.request.timeout = std::chrono::milliseconds(20);
  const std::string rest = GENERATE("", "Content-Length: 5\r\n\r\nhe");
  dialogue.will_respond(ok_line + rest, Dialogue::Ending::stays_silent);
  const Response response = dialogue.send();
  REQUIRE(response.failure);
  CHECK_THAT(response.failure->reason, Catch::Contains("timeout"));
}

TEST_CASE("a stream gives what has arrived, and ends when it stays silent") {
  Dialogue dialogue;
  dialogue.will_respond(std::string(ok_line) + "Transfer-Encoding: chunked\r\n\r\n9\r\nhello",
                        Dialogue::Ending::stays_silent);
  const Response response = dialogue.run(dialogue.client.open(dialogue.request, dialogue.stop));
  REQUIRE(response.stream);
  std::string text;
  CHECK(!dialogue.run(response.stream->read(text, std::chrono::hours(1))));
  CHECK(text == "hello");
  CHECK_THAT(dialogue.run(response.stream->read(text, std::chrono::milliseconds(1))).message(),
             Catch::Contains("timeout"));
}

TEST_CASE("a stream gives all chunks that have arrived at once, and waits for no further one") {
  Dialogue dialogue;
  const std::string rest = GENERATE("", "\r", "\r\n", "\r\n100", "\r\n1\r\n", "\r\n0\r\n");
  dialogue.will_respond(std::string(ok_line) + "Transfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n6\r\n world" + rest,
                        Dialogue::Ending::stays_silent);
  const Response response = dialogue.run(dialogue.client.open(dialogue.request, dialogue.stop));
  REQUIRE(response.stream);
  std::string text;
  CHECK(!dialogue.run(response.stream->read(text, std::chrono::seconds(60))));
  CHECK(text == "hello world");
  CHECK_THAT(dialogue.run(response.stream->read(text, std::chrono::milliseconds(1))).message(),
             Catch::Contains("timeout"));
}

TEST_CASE("a request is sent again if the server has closed the kept connection") {
  Dialogue dialogue;
  for (const std::string body : {"1", "2"}) {
    dialogue.will_respond(std::string(ok_line) + "Content-Length: 1\r\n\r\n" + body, Dialogue::Ending::closes);
    CHECK(dialogue.send().body == body);
  }
}

}  // namespace muster::http::testing
