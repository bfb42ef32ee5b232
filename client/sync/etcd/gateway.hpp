#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "client/sync/etcd/messages.hpp"
#include "client/sync/requests.hpp"

namespace muster::sync::etcd {

inline constexpr std::size_t reply_bytes_max = 64 << 20;
inline constexpr std::chrono::seconds request_time_max(5);
/// The `problem` of an error: the server has closed the connection in place of a reply. Some builds of etcd do that
/// whenever they refuse a request.
inline constexpr const char* hung_up = "hung-up";

/// Sends requests to one of etcd's servers, and logs in when needed. If that server fails or has no leader, the request
/// ends with `ErrorKind::unavailable`, and later ones go to the next server. Runs on the registry's loop.
///
/// A reply that is too large is `ErrorKind::limit`. Every message names the server.
class Gateway {
 public:
  /// The target outlives the gateway.
  Gateway(boost::asio::io_context& loop, const Target& target);

  /// `route` is the part after /v3/. The request must be safe to repeat.
  boost::asio::awaitable<Result<Reply>> call(std::string route, std::string body, std::chrono::milliseconds limit,
                                             http::Stop& stop);
  /// Returns the lines of a watch. The gateway closes the stream when it leaves that server, since a watch at a frozen
  /// server would only be silent.
  boost::asio::awaitable<Result<std::shared_ptr<http::Stream>>> watch(std::string body, http::Stop& stop);

  std::size_t server_count() const { return target_.servers.size(); }
  /// Counts how often the gateway has left a server, and so identifies its stay at the current one.
  std::size_t turn() const { return turn_; }
  /// Goes to the next server, unless another request has ended this turn already. Returns the error to report.
  Error leave(std::size_t turn, const std::string& why);

 private:
  std::string name_of(std::size_t turn) const;
  http::Request request_of(const std::string& route, std::string body, std::chrono::milliseconds limit) const;
  boost::asio::awaitable<Result<Reply>> send(const http::Request& request, http::Stop& stop);

  const Target& target_;
  const Settings settings_;
  registry::TlsContext tls_;
  http::Client client_;
  bool may_lack_tls_;  ///< Until the first reply.
  std::size_t turn_ = 0;
  std::optional<std::string> token_;  ///< None before the login. Empty if etcd has no logins.
  std::weak_ptr<http::Stream> watch_;
};

/// Whether etcd has refused a request with these words.
bool says(const Error& error, std::string_view words);
/// The same, or it has hung up without saying why.
bool may_mean(const Error& error, std::string_view words);

}  // namespace muster::sync::etcd
