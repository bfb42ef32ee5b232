#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/api/http/http.hpp"
#include "server/net/http/body_files.hpp"
#include "server/net/io/byte_stream.hpp"

namespace muster::net {

/// Writes one response at a time to a connection. One system call writes headers, text and shared parts, as far as the
/// kernel accepts them. The writer does not copy shared parts, but keeps them alive until clear().
class ResponseWriter {
 public:
  enum class Progress : std::uint8_t {
    done,
    blocked,  ///< write() again when the connection is writable
    broken,   ///< the connection is broken
  };
  struct Form {
    bool without_body = false;  ///< for HEAD, which gets the same headers as GET
    bool keep_alive = true;
    bool http_1_0 = false;  ///< HTTP/1.0 needs a header to keep the connection open
    bool streamed = false;  ///< the body follows in parts
  };

  void start(api::Response&& response, Form form, std::string_view date);
  /// Call it after start(), if the first bytes of the status line are already sent.
  void skip(std::size_t bytes) { offset_ = written_ = bytes; }
  /// Call it before start(), and only without TLS. The body is sent from this file for as long as that exists.
  void use_file(std::weak_ptr<const BodyFile> file) { file_ = std::move(file); }
  /// Begins a part of a streamed body. The previous part must be done.
  void start_part(std::shared_ptr<const void> owner, std::span<const std::string_view> pieces);
  /// Ends a streamed body. If a part is still unsent, it is sent before the end.
  void end_stream();
  Progress write(ByteStream& stream);
  /// Bytes of this response that the kernel has accepted. end_stream() begins to count anew.
  std::size_t written() const { return written_; }
  /// Returns an id of the body, which is the same for all responses that share it. Returns null if there is no body or
  /// only a short one.
  const void* body() const;
  std::size_t body_bytes() const;
  void clear();

 private:
  void compose_head(const api::Response& response, Form form, std::string_view date);
  std::string_view part(std::size_t index) const;
  std::size_t parts() const { return with_body_ ? 2 + shared_.size() : 1; }
  bool consume(std::size_t bytes);

  // The body, unless it is in head_.
  std::string text_;
  std::vector<api::SharedBytes> shared_;
  std::weak_ptr<const BodyFile> file_;
  std::string head_;  ///< reused; includes the text if that is short
  bool with_body_ = false;
  bool streamed_ = false;
  bool chunked_ = false;
  std::size_t part_ = 0;    ///< the part to continue with
  std::size_t offset_ = 0;  ///< where to continue within this part
  std::size_t written_ = 0;
};

}  // namespace muster::net
