#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "server/api/http/http.hpp"
#include "server/net/io/limits.hpp"

namespace muster::net {

/// Why a request cannot be served: the response's status and an explanation for the client.
struct Refusal {
  unsigned status = 400;
  std::string_view detail;  ///< of static lifetime
};

/// Parses the bytes of one connection into requests, one after the other. Uses no socket and no clock.
///
/// Write received bytes to room(), pass their number to received(), and call advance() until a request is complete. The
/// views in the request are valid until next(). Bytes of pipelined requests stay for the next advance(). All bytes are
/// in one buffer. A busy connection reuses it and allocates nothing. The buffer grows with the bytes that have arrived,
/// never with the length that a client announces.
class RequestReader {
 public:
  enum class Progress : std::uint8_t { need_more, complete, failed };

  /// The reader applies `limits` at every step, also to trailers and chunk framing; they must outlive it. `buffered` is
  /// the total size of all readers' buffers: this reader adds the size of its own.
  RequestReader(const Limits& limits, core::CallerPtr caller, std::size_t& buffered);
  ~RequestReader();
  RequestReader(const RequestReader&) = delete;
  RequestReader& operator=(const RequestReader&) = delete;

  /// The space for the next bytes, which is never empty. Valid until another member is called.
  std::span<char> room();
  void received(std::size_t bytes);

  /// Parses the received bytes. After `complete`, call next() before the next request. After `failed`, nothing more can
  /// be parsed: see refusal().
  Progress advance();
  Refusal refusal() const { return refusal_; }

  const api::Request& request() const { return request_; }
  bool keep_alive() const { return keep_alive_; }
  bool http_1_0() const { return http_1_0_; }

  /// Whether at least one byte of the current request has arrived.
  bool started() const { return end_ > begin_; }
  /// Whether the headers are complete, but the body is not.
  bool in_body() const;
  /// Returns true once per request whose client waits for `100 Continue` before it sends the body.
  bool take_continue_wanted();
  /// The target of an incomplete request, for error responses. Empty if the target has not arrived.
  std::string_view target_so_far() const;
  /// The current request, without its body if that is incomplete. Null if no header has been parsed.
  const api::Request* request_so_far();

  /// Frees what is not needed to respond to the current, complete request. Its views become empty.
  void release_request();
  /// Discards the current request.
  void next();
  /// Whether bytes have arrived after the current request, which must be complete.
  bool has_leftover() const { return end_ > parsed_; }
  std::string_view leftover() const { return {buffer_.get() + parsed_, end_ - parsed_}; }
  /// Frees the buffer if no request has started. The next room() allocates a new one.
  void release_buffer();
  /// Discards all bytes and frees the buffer. Call it if the connection serves no further request.
  void drop();
  std::size_t buffer_bytes() const { return capacity_; }
  /// Subtracts this buffer from `buffered` of the constructor. The reader does not use `buffered` afterwards.
  void stop_counting();

 private:
  class Message;
  friend class Message;
  struct Span {
    std::uint32_t offset = 0;  ///< from begin_, so that the buffer may move
    std::uint32_t size = 0;
  };
  struct Field {
    Span name;
    Span value;
  };

  std::string_view view(Span span) const { return {buffer_.get() + begin_ + span.offset, span.size}; }
  Span span_of(std::string_view bytes) const;
  Progress refuse(unsigned status, std::string_view detail);
  Progress finish();
  std::size_t least_body_piece() const;
  bool parse_some();
  bool accept_headers();
  bool limit_body();
  void show_head();
  bool framing_is_bounded() const;
  bool chunk_line_is_possible() const;
  void skip_empty_lines();
  void make_space();
  void set_capacity(std::size_t capacity);

  const Limits& limits_;
  std::size_t* buffered_;  ///< null after stop_counting()
  std::unique_ptr<Message> message_;
  std::unique_ptr<char[]> buffer_;
  std::size_t capacity_ = 0;
  std::size_t begin_ = 0;   ///< where the current request begins
  std::size_t parsed_ = 0;  ///< the parser has consumed the bytes before this
  std::size_t end_ = 0;     ///< where the received bytes end

  std::vector<Field> fields_;
  std::vector<api::Header> headers_;
  Span target_;
  Span method_;
  std::size_t body_begin_ = 0;     ///< from begin_
  std::size_t body_size_ = 0;      ///< chunks are moved together, so that the body is contiguous
  std::size_t body_received_ = 0;  ///< including chunk framing
  api::Connection connection_;
  api::Request request_;
  Refusal refusal_;
  bool keep_alive_ = false;
  bool http_1_0_ = false;
  bool failed_ = false;
  bool complete_ = false;
  bool continue_wanted_ = false;
  bool large_ = false;  ///< the last request that Limits::may_be_large was asked about may be large
};

}  // namespace muster::net
