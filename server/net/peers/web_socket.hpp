#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "server/net/io/endpoint.hpp"
#include "server/net/io/upgrade.hpp"
#include "server/net/peers/end_cause.hpp"

namespace muster::net {

/// The target at which nodes open their WebSockets.
inline constexpr std::string_view peer_path = "/v1/peer";

/// A WebSocket with binary messages. Create it by dial() or accept(), and call every member on its loop.
///
/// Keeps itself alive during its operations. Never calls its owner while the owner is calling it, nor after close(),
/// cut() or on_failed().
class WebSocket {
 public:
  struct Owner {
    /// The WebSocket is open: read() and write() may be called.
    virtual void on_opened() = 0;
    /// Bytes of a message have arrived, complete or not.
    virtual void on_bytes(std::size_t bytes) = 0;
    /// A complete message. Its bytes are valid until the next read().
    virtual void on_message(std::string_view message) = 0;
    /// The socket has accepted the last write(). write() may be called again.
    virtual void on_wrote() = 0;
    /// The connection has failed, and the socket is closed. `reason` is a sentence without a full stop. `reported` is
    /// true if the other side refused the connection and sent this reason.
    virtual void on_failed(const std::string& reason, bool reported, EndCause cause) = 0;

   protected:
    ~Owner() = default;
  };

  static std::shared_ptr<WebSocket> dial(boost::asio::io_context& loop, Owner& owner, const Destination& to, bool tls);
  static std::shared_ptr<WebSocket> accept(boost::asio::io_context& loop, Owner& owner, UpgradedConnection connection);
  virtual ~WebSocket() = default;

  /// Whether TCP has connected.
  virtual bool connected() const = 0;
  /// See ByteStream::channel_binding(). Call it in on_opened().
  virtual std::string channel_binding() const = 0;
  /// Reads one message. Call it again only after on_message().
  virtual void read() = 0;
  /// Limits the length of messages, from the next read() on. A longer message ends the connection.
  virtual void limit(std::size_t message_bytes) = 0;
  /// Writes one message that consists of both parts. `keep` must keep their bytes alive. Call it again only after
  /// on_wrote().
  virtual void write(std::string_view first, std::string_view second, std::shared_ptr<const void> keep) = 0;
  /// Sends the reason, shortened to 120 bytes, and closes the socket within a second. If a write is in progress, it is
  /// completed first, as far as the other side reads.
  virtual void close(std::string_view reason) = 0;
  /// Closes at once.
  virtual void cut() = 0;
};

}  // namespace muster::net
