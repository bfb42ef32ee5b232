#include "server/net/peers/web_socket.hpp"

#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <optional>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/websocket.hpp>

#include "server/net/io/endpoint.hpp"
#include "server/net/peers/async_stream.hpp"
#include "server/net/tls/tls_stream.hpp"

namespace muster::net {

// Beast finds these two functions by their names.
template <class Handler>
void async_teardown(boost::beast::role_type, AsyncStream& stream, Handler&& handler) {
  stream.async_close(std::forward<Handler>(handler));
}
void beast_close_socket(AsyncStream& stream) {
  stream.close();
}

namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace websocket = beast::websocket;
using asio::ip::tcp;
using boost::system::error_code;

constexpr std::chrono::seconds closing_time{1};
// The kernel drops a connection if the other side acknowledges nothing for this long. Its default is 15 minutes.
constexpr unsigned unconfirmed_ms = 10'000;
// A dialing WebSocket masks its output in pieces of this size, with one system call each.
constexpr std::size_t write_buffer_bytes = 80 * 1024;
constexpr std::size_t kept_bytes = 256 * 1024;  // A larger buffer is freed after its message.
constexpr std::size_t reason_bytes = 120;       // The WebSocket protocol allows 123.

/// Makes a sentence short and printable: Beast accepts only short reasons in UTF-8.
websocket::close_reason close_reason_of(std::string_view sentence) {
  std::string text;
  for (const char c : sentence.substr(0, reason_bytes)) text += c >= 0x20 && c < 0x7f ? c : '?';
  return {websocket::close_code::policy_error, text};
}

/// A balancer responds so while it has no ready node, and a node while it is full. Neither means a wrong setting.
bool is_temporary(unsigned status) {
  return status >= 500 || status == 408 || status == 429;
}

class Socket final : public WebSocket, public std::enable_shared_from_this<Socket> {
 public:
  Socket(asio::io_context& loop, Owner& owner) : owner_(&owner), connecting_(loop), stream_(loop), closing_(loop) {}

  void dial(const Destination& to, bool tls);
  void accept(UpgradedConnection connection);

  bool connected() const override { return connected_; }
  std::string channel_binding() const override { return stream_.next_layer().stream()->channel_binding(); }
  void read() override;
  void limit(std::size_t message_bytes) override { stream_.read_message_max(message_bytes); }
  void write(std::string_view first, std::string_view second, std::shared_ptr<const void> keep) override;
  void close(std::string_view reason) override;
  void cut() override;

 private:
  AsyncStream& socket() { return stream_.next_layer(); }
  void prepare(std::unique_ptr<ByteStream> stream);
  void begin_tls(TlsStream& tls, const Destination& to);
  void request_upgrade(const Destination& to);
  void opened();
  void read_some();
  void accept(const error_code& error, std::size_t bytes);
  void fail(const std::string& reason, bool reported = false, EndCause cause = EndCause::other);
  void fail(const error_code& error);

  Owner* owner_;            ///< null after close() or cut()
  tcp::socket connecting_;  ///< until TCP has connected
  websocket::stream<AsyncStream, /*deflateSupported=*/false> stream_;
  asio::steady_timer closing_;
  beast::flat_buffer in_;
  websocket::response_type response_;
  std::string request_;  ///< the request of an accepted connection, for Beast to parse
  bool connected_ = false;
  bool opened_ = false;
};

void Socket::dial(const Destination& to, bool tls) {
  connecting_.async_connect(to.endpoint, [self = shared_from_this(), to, tls](error_code error) {
    if (!self->owner_) return;
    if (!error) self->connecting_.native_non_blocking(true, error);
    if (error) return self->fail(error);
    auto tcp_stream = std::make_unique<TcpStream>(self->connecting_.release());
    if (!tls) {
      self->prepare(std::move(tcp_stream));
      return self->request_upgrade(to);
    }
    auto tls_stream = std::make_unique<TlsStream>(TlsContext::for_peers(), std::move(tcp_stream));
    TlsStream& stream = *tls_stream;
    if (!to.name.empty()) stream.set_server_name(to.name);
    self->prepare(std::move(tls_stream));
    self->begin_tls(stream, to);
  });
}

/// `tls` is the stream of socket(), as long as that is open.
void Socket::begin_tls(TlsStream& tls, const Destination& to) {
  if (!socket().stream()) return fail(asio::error::operation_aborted);
  const auto [progress, reason] = tls.handshake();
  if (progress == TlsStream::Progress::done) return request_upgrade(to);
  if (progress == TlsStream::Progress::failed && reason.empty()) return fail(asio::error::eof);
  if (progress == TlsStream::Progress::failed)
    return fail(
        "the TLS handshake failed (" + reason + "); this node uses TLS, so the other one needs a certificate too",
        /*reported=*/true);
  const auto event = progress == TlsStream::Progress::wants_input ? AsyncStream::Descriptor::wait_read
                                                                  : AsyncStream::Descriptor::wait_write;
  socket().descriptor().async_wait(event, [self = shared_from_this(), &tls, to](const error_code& error) {
    if (!self->owner_) return;
    if (error) return self->fail(error);
    self->begin_tls(tls, to);
  });
}

const char* advice_for(unsigned status) {
  if (status == 403) return "; if it uses TLS, this node needs a certificate too";
  if (status == 401 || status == 404)
    return "; if it is a Eureka server, list it in eureka.peers (--eureka-peer), not in cluster.peers";
  return status == 426 ? "; a proxy between the nodes must use HTTP/1.1 and pass on the headers Upgrade and Connection"
                       : "";
}

void Socket::request_upgrade(const Destination& to) {
  const std::string host = to.name.empty() ? text_of(to.endpoint) : to.name + ":" + std::to_string(to.endpoint.port());
  stream_.async_handshake(
      response_, host, std::string(peer_path), [self = shared_from_this()](const error_code& error) {
        if (!self->owner_) return;
        if (!error) return self->opened();
        if (error != websocket::error::upgrade_declined) return self->fail(error);
        const unsigned status = self->response_.result_int();
        self->fail("it responds " + std::to_string(status) + " " + std::string(api::reason_phrase(status)) +
                       " and accepts no link" + advice_for(status),
                   /*reported=*/!is_temporary(status));
      });
}

void Socket::accept(UpgradedConnection connection) {
  prepare(std::move(connection.stream));
  // The session has checked the request. Beast gets the essential headers only, since it accepts no more than 1.5 KB
  // here.
  request_ = "GET " + std::string(peer_path) +
             " HTTP/1.1\r\nHost: node\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n" +
             "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: " + connection.key + "\r\n\r\n" + connection.early;
  stream_.async_accept(asio::buffer(request_), [self = shared_from_this()](const error_code& error_of_it) {
    if (!self->owner_) return;
    if (error_of_it) return self->fail(error_of_it);
    self->opened();
  });
}

void Socket::prepare(std::unique_ptr<ByteStream> stream) {
  connected_ = true;
  const int on = 1;
  static_cast<void>(::setsockopt(stream->descriptor(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on));
  static_cast<void>(
      ::setsockopt(stream->descriptor(), IPPROTO_TCP, TCP_USER_TIMEOUT, &unconfirmed_ms, sizeof unconfirmed_ms));
  socket().open(std::move(stream));
  stream_.binary(true);
  stream_.auto_fragment(false);
  stream_.write_buffer_bytes(write_buffer_bytes);
}

void Socket::opened() {
  opened_ = true;
  request_ = {};
  owner_->on_opened();
}

void Socket::read() {
  in_.consume(in_.size());
  if (in_.capacity() > kept_bytes) in_.shrink_to_fit();
  read_some();
}

/// Reads in pieces, so that a large message on a slow line does not look like silence.
void Socket::read_some() {
  stream_.async_read_some(in_, 0, [self = shared_from_this()](const error_code& error, std::size_t bytes) {
    if (self->owner_) self->accept(error, bytes);
  });
}

void Socket::accept(const error_code& error, std::size_t bytes) {
  if (error) return fail(error);
  owner_->on_bytes(bytes);
  if (!owner_) return;
  if (!stream_.is_message_done()) return read_some();
  if (!stream_.got_binary()) return fail("it sent a text message; only binary ones are valid");
  owner_->on_message({static_cast<const char*>(in_.data().data()), in_.size()});
}

void Socket::write(std::string_view first, std::string_view second, std::shared_ptr<const void> keep) {
  const std::array<asio::const_buffer, 2> parts{asio::const_buffer(first.data(), first.size()),
                                                asio::const_buffer(second.data(), second.size())};
  stream_.async_write(parts, [self = shared_from_this(), keep = std::move(keep)](const error_code& error, std::size_t) {
    if (!self->owner_) return;
    if (error) return self->fail(error);
    self->owner_->on_wrote();
  });
}

void Socket::close(std::string_view reason) {
  owner_ = nullptr;
  if (!opened_) return cut();
  closing_.expires_after(closing_time);
  closing_.async_wait([self = shared_from_this()](const error_code& error) {
    if (!error) self->cut();
  });
  stream_.async_close(close_reason_of(reason), [self = shared_from_this()](const error_code&) {
    self->closing_.cancel();
    self->cut();
  });
}

void Socket::cut() {
  owner_ = nullptr;
  error_code ignored;
  connecting_.close(ignored);
  socket().close();
}

void Socket::fail(const std::string& reason, bool reported, EndCause cause) {
  Owner* const owner = owner_;
  cut();
  owner->on_failed(reason, reported, cause);
}

void Socket::fail(const error_code& error) {
  // If the other side has sent a close frame, this frame contains the reason, however the connection ended afterwards.
  if (error == websocket::error::closed || stream_.reason()) {
    const auto& given = stream_.reason().reason;
    return fail(given.empty() ? "it closed the link" : "it reports: " + std::string(given.data(), given.size()),
                /*reported=*/!given.empty(), cause_in_close_frame({given.data(), given.size()}));
  }
  if (error == asio::error::eof || error == beast::http::error::end_of_stream)
    return fail("it closed the connection", /*reported=*/false, EndCause::connection_closed);
  if (error == asio::error::connection_reset || error == asio::error::broken_pipe)
    return fail(error.message(), /*reported=*/false, EndCause::connection_closed);
  if (error == websocket::error::message_too_big || error == websocket::error::buffer_overflow)
    return fail("it sent a longer message than is allowed");
  fail(error.message(), /*reported=*/false,
       error == asio::error::connection_refused ? EndCause::connection_refused : EndCause::other);
}

}  // namespace

std::shared_ptr<WebSocket> WebSocket::dial(asio::io_context& loop, Owner& owner, const Destination& to, bool tls) {
  auto out = std::make_shared<Socket>(loop, owner);
  out->dial(to, tls);
  return out;
}

std::shared_ptr<WebSocket> WebSocket::accept(asio::io_context& loop, Owner& owner, UpgradedConnection connection) {
  auto out = std::make_shared<Socket>(loop, owner);
  out->accept(std::move(connection));
  return out;
}

}  // namespace muster::net
