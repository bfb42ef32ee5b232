#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <chrono>
#include <optional>
#include <string>

#include "proto/http/client.hpp"

namespace muster::http {

/// A connection to a server, with TLS or without, and the response that it reads. An operation that has not ended at
/// `end` closes the connection, and fails with beast::error::timeout.
///
/// It uses Beast's parser on Asio's streams. Beast's tcp_stream and asynchronous operations would triple the time to
/// compile it.
class Connection final : public Stream {
 public:
  using Result = boost::asio::awaitable<boost::system::error_code>;
  using TimePoint = std::chrono::steady_clock::time_point;

  /// `tls` is null for a connection without TLS.
  Connection(boost::asio::io_context& loop, boost::asio::ssl::context* tls);

  Result connect(boost::asio::ip::tcp::endpoint endpoint, TimePoint end);
  /// Only with TLS. The certificate must be for `host`.
  Result handshake(std::string host, TimePoint end);
  /// What SSL_get_verify_result() says after the handshake.
  long verify_result();

  /// Writes a request, and reads the head of the response.
  Result begin(const std::string& message, TimePoint end);
  /// Sets the status and the headers of `response`.
  void copy_head(Response& response) const;
  /// Reads the rest of the response. A longer body than `bytes_max` gives http::error::body_limit.
  Result read_body(std::string& text, std::size_t bytes_max, TimePoint end);
  Result read(std::string& text, std::chrono::nanoseconds limit) override;
  void close() override;

  bool response_began() const { return parser_->got_some(); }
  /// Whether another request may follow the complete response.
  bool reusable() const { return socket_.is_open() && parser_->keep_alive(); }

  TimePoint idle_since;

 private:
  class Deadline;

  Result write(const std::string& message);
  Result receive();
  Result parse_some();
  Result append_some(std::string& text);
  boost::system::error_code cause_of(const boost::system::error_code& error) const;

  boost::asio::ip::tcp::socket socket_;
  std::optional<boost::asio::ssl::stream<boost::asio::ip::tcp::socket&>> secure_;
  boost::beast::flat_buffer input_;
  std::optional<boost::beast::http::response_parser<boost::beast::http::buffer_body>> parser_;
  bool timed_out_ = false;
};

}  // namespace muster::http
