#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "server/net/io/coarse_clock.hpp"
#include "server/net/peers/handshake.hpp"
#include "server/net/peers/items.hpp"
#include "server/net/peers/status.hpp"
#include "server/net/peers/web_socket.hpp"

namespace muster::net {

struct LinkOptions {
  std::size_t queue_bytes = 8 << 20;                 ///< the link ends if more bytes wait for the socket
  std::chrono::milliseconds silence{5'000};          ///< the link ends if nothing arrives for this long
  std::chrono::milliseconds connect_timeout{3'000};  ///< limit for the TCP connection
  std::chrono::milliseconds greet_timeout{5'000};    ///< limit for the handshake, from then on
  /// The limit for the handshake of accepted connections. It is shorter because silent strangers take up places that
  /// nodes need.
  std::chrono::milliseconds accepted_greet_timeout{2'000};
};

/// One connection between two nodes: first the handshake, then replication messages in both directions. Peers owns the
/// links, and calls check() for their deadlines. Call every member on the loop.
class PeerLink final : public std::enable_shared_from_this<PeerLink>, private WebSocket::Owner {
 public:
  struct Ending {
    enum class Kind : std::uint8_t {
      unavailable,  ///< nothing answered, or the server there is not a node
      refused,      ///< either side refused the link
      ourselves,    ///< the address leads to this node
      lost,         ///< the link was up and has ended
    };
    Kind kind = Kind::lost;
    std::string reason;
    RefusalCause cause = RefusalCause::other;
    EndCause end_cause = EndCause::other;
  };

  /// The link calls these functions from the loop, never while the owner is calling the link. Exception: check() and
  /// finish() may call link_ended(). They may call any member of the link.
  struct Owner {
    /// The other side has passed the handshake's checks. Return a refusal to end the link and send the reason to the
    /// other side.
    virtual std::optional<LinkRefusal> link_verified(PeerLink& link) = 0;
    virtual void link_up(PeerLink& link) = 0;
    virtual void link_received(PeerLink& link, std::string_view message) = 0;
    virtual void link_flushed(PeerLink& link) = 0;
    /// The last call. Not called after close() or cut().
    virtual void link_ended(PeerLink& link, const Ending& ending) = 0;

   protected:
    ~Owner() = default;
  };

  /// `clock` must outlive the link. So must `owner`, unless it calls close() or cut() before.
  PeerLink(boost::asio::io_context& loop, const CoarseClock& clock, LinkOptions options, Owner& owner,
           Handshake handshake);
  ~PeerLink();

  /// Call dial() or accept() first.
  void dial(const Destination& to, bool tls);
  void accept(UpgradedConnection connection);

  /// Queues a message of at most item_bytes_max bytes and returns its number, starting with 1. Returns none if the link
  /// is not up or the queue is full. A full queue ends the link.
  std::optional<std::uint64_t> send(Message message);
  /// The number of the last message that the socket has accepted. The other side may not have received it yet.
  std::uint64_t flushed() const { return flushed_; }

  /// Checks the deadlines. Call it each tick.
  void check();
  /// Ends the link and sends the reason to the other side. The owner is not called afterwards.
  void close(std::string_view reason);
  /// Ends the link as close() does, but first writes all queued messages. Then calls link_ended().
  void finish(EndCause cause, std::string reason);
  /// Refuses the message that link_received() is handling. When link_received() returns, the link ends and sends the
  /// reason.
  void refuse(std::string_view reason);
  /// Ends the link at once. The owner is not called afterwards.
  void cut();

  bool up() const { return state_ == State::up; }
  bool dialed() const { return handshake_.role() == Handshake::Role::dialed; }
  /// The other node's hello, once received.
  const peer::Hello& other() const { return handshake_.other(); }
  const Handshake& handshake() const { return handshake_; }
  PeerLinkStatus status() const;
  CoarseClock::Duration up_for() const { return clock_.now() - since_; }
  CoarseClock::Duration silent_for() const { return clock_.now() - last_received_; }
  const std::string& remote() const { return remote_; }
  /// HOST:PORT at which the other node serves. If the node sent only a port, HOST is the address of this link's other
  /// end.
  std::string address() const;
  /// The socket may outlive the link for a moment, to send the reason for its end.
  std::weak_ptr<WebSocket> socket() const { return socket_; }

 private:
  enum class State : std::uint8_t { opening, greeting, up, ended };

  void on_opened() override;
  void on_bytes(std::size_t bytes) override;
  void on_message(std::string_view message) override;
  void on_wrote() override;
  void on_failed(const std::string& reason, bool reported, EndCause cause) override;

  void deliver();
  void send_hello_when_due();
  void greet(std::string_view greeting);
  void check_greeting();
  void flush();
  void flush_later();
  bool fits(std::size_t bytes);
  void end(const Ending& ending, bool notify);
  std::uint64_t frame_bytes(std::size_t payload, bool masked) const;

  boost::asio::io_context& loop_;
  const CoarseClock& clock_;
  const LinkOptions options_;
  Owner& owner_;
  Handshake handshake_;
  std::shared_ptr<WebSocket> socket_;
  std::string remote_;
  std::string remote_host_;  ///< its IP address alone
  Outgoing out_;
  ItemReader in_;
  LinkCounts counts_;
  CoarseClock::Duration deadline_{0};
  CoarseClock::Duration since_{0};
  std::chrono::sys_seconds certificate_expiry_ = std::chrono::sys_seconds::max();
  CoarseClock::Duration last_received_{0};
  std::uint64_t sent_ = 0;
  std::uint64_t flushed_ = 0;
  std::size_t writing_bytes_ = 0;  ///< 0 if nothing is being written
  State state_ = State::opening;
  bool connected_ = false;
  bool hello_sent_ = false;
  bool flush_due_ = false;
  bool abandoned_ = false;  ///< the owner has ended the link, and may be destroyed
  std::optional<Ending> finishing_;
  std::optional<std::string> refusal_;
};

}  // namespace muster::net
