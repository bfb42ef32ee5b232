#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "server/api/http/http.hpp"
#include "server/net/io/host_watch.hpp"
#include "server/net/io/limits.hpp"
#include "server/net/io/ports.hpp"
#include "server/net/io/upgrade.hpp"
#include "server/net/tls/tls_context.hpp"

namespace muster::net {

/// Listeners and their sessions, all on one loop. Call every member on that loop.
class Server {
 public:
  /// `refuse` creates the responses to requests that do not reach the handler. The server calls `report` with a
  /// sentence for the log when something unusual happens, such as an accept error. It does so once per second at most.
  Server(boost::asio::io_context& loop, api::Handler& handler, api::Refuse refuse, Limits limits,
         std::function<void(const std::string&)> report);
  ~Server();

  /// Sets the object that accepts links from other nodes. It must outlive the server, or be replaced by null before.
  /// After that, the server refuses requests for links.
  void set_upgrades(Upgrades* upgrades);

  /// Calls `closed` when a connection was closed, with its number (Caller::connection), and whether the client closed
  /// it. Do not call this object from there.
  using Closed = std::function<void(std::uint64_t connection, bool by_client)>;
  void on_closed(Closed closed);
  /// Tells the listener when the host of a connection falls silent. Call it before listen().
  void watch_hosts(HostWatch::Listener listener);
  /// Calls `accepted` for each new connection. Do not call this object from there.
  void on_accepted(std::function<void()> accepted);

  /// Calls `changed` when the server falls behind, and when it has caught up for 3 s. It is behind if connections,
  /// handshakes or requests wait for more than half a second while the loop runs, if heartbeats queue for 5 s,
  /// or if the kernel drops connections. Never called during a request.
  void on_behind(std::function<void(bool behind)> changed);
  /// Callers that request one of these paths become ReservedCallers.
  void set_health_paths(std::vector<std::string> paths);

  /// Starts threads that take TLS handshakes and the writing of large bodies off the loop. Call it at most once.
  void start_workers(std::size_t threads);

  /// Binds and starts accepting. `address` is an IP address; port 0 picks one. Throws boost::system::system_error.
  void listen(const std::string& address, std::uint16_t port);
  std::uint16_t port() const;
  /// Opens two further ports. Their connections share the limits, the TLS context and the statistics with all others.
  /// Throws CannotListen. The ports close with the result, or with this object.
  std::unique_ptr<PortPair> listen(const PortPair::Wanted& wanted);

  void set_limits(Limits limits);  ///< open connections use them from their next request on
  const Limits& limits() const;

  /// New connections use TLS with this context from now on. Open ones are not affected.
  void set_tls(TlsContextPtr context);
  /// Closes the connections with a stream or a waiting request for which `allowed` returns false, or that lack TLS.
  /// A service of gRPC decides for itself: see api::grpc::Client::on_access_changed().
  void check_watchers(const std::function<bool(api::Connection&)>& allowed);

  /// Stops accepting connections. Closes idle connections at once, busy ones after their response, and those that
  /// remain after `deadline`. Calls `done` when all are closed.
  void drain(std::chrono::milliseconds deadline, std::function<void()> done);

  const Stats& stats() const;

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace muster::net
