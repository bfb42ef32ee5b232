#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "server/net/io/ports.hpp"
#include "server/net/listener.hpp"
#include "server/net/session.hpp"

namespace muster::net {

/// One port of a server: its listener, and what its sessions share.
class OpenPort final : private Listener::Owner {
 public:
  struct Owner {
    virtual std::shared_ptr<Precedence> shared_precedence() const = 0;
    virtual void opened(OpenPort& port) = 0;
    /// Must close the sessions of the port.
    virtual void closing(OpenPort& port) = 0;
    virtual void accepted(const Port& port, std::unique_ptr<ByteStream> stream,
                          const boost::asio::ip::tcp::endpoint& peer) = 0;
    virtual void accept_failed(const std::string& reason, unsigned turned_away) = 0;

   protected:
    ~Owner() = default;
  };

  /// `owner` must live until close().
  OpenPort(boost::asio::io_context& loop, Owner& owner, Port shared) : loop_(loop), owner_(owner), shared_(shared) {}
  ~OpenPort() { close(); }
  OpenPort(const OpenPort&) = delete;
  OpenPort& operator=(const OpenPort&) = delete;

  /// Throws boost::system::system_error.
  void open(const std::string& address, std::uint16_t number);
  void stop_accepting();
  /// Also closes its connections. Does nothing if the port is not open.
  void close();

  std::uint16_t number() const { return number_; }
  /// Only while the port is open.
  Listener& listener() { return *listener_; }
  const Port& shared() const { return shared_; }

 private:
  void accepted(std::unique_ptr<ByteStream> stream, const boost::asio::ip::tcp::endpoint& peer) override;
  void accept_failed(const std::string& reason, unsigned turned_away) override;

  boost::asio::io_context& loop_;
  Owner& owner_;
  Port shared_;
  std::shared_ptr<Listener> listener_;
  std::uint16_t number_ = 0;  ///< also needed while draining, when the listener is closed
};

/// Throws CannotListen.
std::unique_ptr<PortPair> open_pair(boost::asio::io_context& loop, OpenPort::Owner& owner,
                                    const PortPair::Wanted& wanted);

}  // namespace muster::net
