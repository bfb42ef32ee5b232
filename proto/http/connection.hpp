#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <memory>
#include <string>

#include "proto/http/client.hpp"

namespace muster::http {

/// A connection to a server, with TLS or without, and the response that it reads. An operation that has not ended at
/// `end` closes the connection, and fails with beast::error::timeout.
class Connection : public Stream {
 public:
  using Result = boost::asio::awaitable<boost::system::error_code>;
  using TimePoint = std::chrono::steady_clock::time_point;

  /// `tls` is null for a connection without TLS.
  static std::shared_ptr<Connection> make(boost::asio::io_context& loop, boost::asio::ssl::context* tls);

  virtual Result connect(boost::asio::ip::tcp::endpoint endpoint, TimePoint end) = 0;
  /// Only with TLS. The certificate must be for `host`.
  virtual Result handshake(std::string host, TimePoint end) = 0;
  /// What SSL_get_verify_result() says after the handshake.
  virtual long verify_result() = 0;

  /// Writes a request, and reads the head of the final response.
  virtual Result begin(const std::string& message, TimePoint end) = 0;
  /// Sets the status and the headers of `response`.
  virtual void copy_head(Response& response) const = 0;
  /// Reads the rest of the response. A longer body than `bytes_max` gives http::error::body_limit.
  virtual Result read_body(std::string& text, std::size_t bytes_max, TimePoint end) = 0;

  virtual bool response_began() const = 0;
  /// Whether another request may follow the complete response.
  virtual bool reusable() const = 0;

  TimePoint idle_since;
};

}  // namespace muster::http
