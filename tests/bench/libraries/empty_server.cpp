// Responds to every request with an empty 200: with our own listener, or with only Asio and Beast.
// Usage: libraries_server own|beast PORT [CERTIFICATE KEY]
#include <cstdint>
#include <fstream>
#include <functional>
#include <iostream>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <boost/beast/ssl.hpp>

#include "server/api/http/problem.hpp"
#include "server/net/server.hpp"

namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using asio::ip::tcp;
using boost::system::error_code;
using Socket = asio::basic_stream_socket<tcp, asio::io_context::executor_type>;
using SecureSocket = boost::beast::ssl_stream<Socket>;

std::string content_of(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

class EmptyAnswers final : public muster::api::Handler {
 public:
  void handle(const muster::api::Request&, muster::api::Responder& responder) override { responder.respond({}); }
};

void serve_with_own(asio::io_context& loop, std::uint16_t port, const std::vector<std::string>& pem) {
  EmptyAnswers answers;
  muster::net::Server server(loop, answers, muster::api::refusal, {},
                             [](const std::string& sentence) { std::cerr << sentence << '\n'; });
  if (!pem.empty())
    server.set_tls(std::get<muster::net::TlsContextPtr>(muster::net::TlsContext::for_server({pem[0], pem[1], {}})));
  server.listen("127.0.0.1", port);
  loop.run();
}

/// It has no time-outs and no limits, which is an advantage.
template <class Stream>
struct BeastSession : std::enable_shared_from_this<BeastSession<Stream>> {
  explicit BeastSession(Stream opened) : stream(std::move(opened)) {}

  void read(const error_code& error = {}, std::size_t /*bytes*/ = 0) {
    if (error) return;
    request = {};
    http::async_read(stream, buffer, request, std::bind_front(&BeastSession::write, this->shared_from_this()));
  }
  void write(const error_code& error, std::size_t /*bytes*/) {
    if (error) return;
    response = {http::status::ok, 11};
    response.set(http::field::date, "Mon, 28 Dec 2026 06:00:00 GMT");
    response.prepare_payload();
    http::async_write(stream, response, std::bind_front(&BeastSession::read, this->shared_from_this()));
  }

  Stream stream;
  boost::beast::flat_buffer buffer;
  http::request<http::string_body> request;
  http::response<http::empty_body> response;
};

void accept(tcp::acceptor& acceptor, asio::io_context& loop, asio::ssl::context* tls) {
  acceptor.async_accept(loop, [&acceptor, &loop, tls](const error_code& error, Socket socket) {
    if (error) return;
    accept(acceptor, loop, tls);
    socket.set_option(tcp::no_delay(true));
    if (tls == nullptr) return std::make_shared<BeastSession<Socket>>(std::move(socket))->read();
    const auto session = std::make_shared<BeastSession<SecureSocket>>(SecureSocket(std::move(socket), *tls));
    session->stream.async_handshake(asio::ssl::stream_base::server,
                                    [session](const error_code& failure) { session->read(failure); });
  });
}

void serve_with_beast(asio::io_context& loop, std::uint16_t port, const std::vector<std::string>& pem) {
  asio::ssl::context tls(asio::ssl::context::tls_server);
  if (!pem.empty()) {
    tls.use_certificate_chain(asio::buffer(pem[0]));
    tls.use_private_key(asio::buffer(pem[1]), asio::ssl::context::pem);
  }
  tcp::acceptor acceptor(loop, {asio::ip::address_v4::loopback(), port});
  accept(acceptor, loop, pem.empty() ? nullptr : &tls);
  loop.run();
}

}  // namespace

int main(int argc, char** argv) try {
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (words.size() != 2 && words.size() != 4) {
    std::cerr << "usage: libraries_server own|beast PORT [CERTIFICATE KEY]\n";
    return 2;
  }
  std::vector<std::string> pem;
  if (words.size() == 4) pem = {content_of(words[2]), content_of(words[3])};
  asio::io_context loop(1);
  (words[0] == "own" ? serve_with_own : serve_with_beast)(loop, static_cast<std::uint16_t>(std::stoi(words[1])), pem);
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
