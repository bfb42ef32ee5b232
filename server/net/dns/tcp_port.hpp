#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "server/api/dns/dns_api.hpp"
#include "server/net/io/alarm.hpp"

namespace muster::net::dns {

/// Serves each connection one query at a time, so that it holds at most one response. At the limit of connections, a
/// new one replaces that which has been idle for longest. Clients that are not allowed replace only each other.
class TcpPort : public std::enable_shared_from_this<TcpPort> {
 public:
  /// A connection ends if it completes no exchange for this long. HAProxy keeps one, and asks every few seconds.
  static constexpr std::chrono::seconds idle_max{30};

  /// Throws boost::system::system_error.
  TcpPort(boost::asio::io_context& loop, api::dns::DnsApi& api, const boost::asio::ip::tcp::endpoint& place,
          std::size_t connections_max);
  ~TcpPort();

  void start() { accept(); }
  std::uint16_t number() const { return acceptor_.local_endpoint().port(); }
  std::size_t connections() const { return allowed_.size() + strangers_.size(); }

 private:
  struct Connection;
  using ConnectionPtr = std::shared_ptr<Connection>;
  /// The one that has been idle for longest is the first.
  using Connections = std::list<ConnectionPtr>;

  void accept();
  void admit(boost::asio::ip::tcp::socket socket);
  /// Returns the handler for a read or write. It closes the connection after an error, and calls `next` otherwise.
  auto then(const ConnectionPtr& connection, void (TcpPort::*next)(const ConnectionPtr&));
  void read_length(const ConnectionPtr& connection);
  void read_query(const ConnectionPtr& connection);
  void enqueue(const ConnectionPtr& connection);
  void serve_later();
  void serve_waiting();
  void respond(const ConnectionPtr& connection);
  void close(Connection& connection);
  void close_idle();

  boost::asio::ip::tcp::acceptor acceptor_;
  boost::asio::ip::tcp::endpoint accepted_peer_;
  api::dns::DnsApi& api_;
  const std::size_t connections_max_;
  Connections allowed_;
  Connections strangers_;
  std::deque<ConnectionPtr> waiting_;  ///< their queries are read
  std::vector<char> response_;
  Alarm accept_pause_;
  Alarm sweep_;
};

}  // namespace muster::net::dns
