#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <string>

#include "server/api/http/grpc.hpp"
#include "server/net/grpc/message_reader.hpp"
#include "server/net/io/coarse_clock.hpp"

namespace muster::net::grpc {

inline constexpr CoarseClock::Duration never = CoarseClock::Duration::max();

/// A message of which bytes have yet to be put into frames.
struct Outgoing {
  api::grpc::Message message = {};
  std::size_t framed = 0;  ///< bytes, including the prefix
  /// Set when the message has to wait for the client. From then on, it counts in UnsentBodies.
  CoarseClock::Duration deadline = never;

  std::size_t size() const { return message.text.size() + message.shared.bytes.size(); }
};

/// The state of one stream of HTTP/2.
struct Call {
  enum class Stage : std::uint8_t {
    headers,    ///< they are not complete
    request,    ///< a unary call waits for its message
    handling,   ///< a unary call waits for its response
    streaming,  ///< messages pass in both directions
    finished,   ///< the status is known; input is ignored
  };

  api::grpc::CallId id = 0;
  Stage stage = Stage::headers;
  CoarseClock::Duration deadline = never;  ///< for the input that has begun

  std::size_t headers = 0;
  std::size_t header_bytes = 0;
  bool is_post = false;
  bool is_grpc = false;   ///< by its content type
  bool is_known = false;  ///< its path is that of a procedure
  bool streams = false;
  MessageReader reader = {};

  bool responding = false;  ///< the headers of the response are submitted
  std::list<Outgoing> outgoing = {};
  std::size_t unframed_bytes = 0;  ///< of `outgoing`, including prefixes
  bool message_refused = false;    ///< the client of the API waits for on_writable()
  api::grpc::Status status = api::grpc::Status::ok;
  std::string detail = {};  ///< of the status; before that, an unknown path
};

}  // namespace muster::net::grpc
