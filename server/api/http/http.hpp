#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/api/http/certificate_name.hpp"
#include "server/api/http/service_filter.hpp"
#include "server/core/cluster/send_away.hpp"
#include "server/core/values/command.hpp"

// The interface between `server/net`, which owns the sockets, and the APIs in `server/api`, which execute requests.
namespace muster::api {

enum class Method : std::uint8_t { get, head, post, put, delete_, patch, options, other };

struct Header {
  std::string_view name;   ///< as sent; compare ignoring case
  std::string_view value;  ///< without surrounding blanks
};

namespace eureka {
struct ReaderConnection;
}
struct Login;

/// What the session and the APIs share about a connection. It lasts over all its requests.
struct Connection {
  /// Set by an API when it has admitted a heartbeat. From then on, the connection does not wait behind those without
  /// heartbeats.
  bool renews = false;
  /// Set by an API if the client is over a limit. The session delays the response to the current request, and clears
  /// it.
  bool throttled = false;
  bool secure = false;  ///< it uses TLS
  /// The names in the verified certificate of the client. None if the client sent no certificate.
  std::optional<std::vector<CertificateName>> certificate_names;
  std::shared_ptr<Login> login;  ///< what Access knows from the last request
  ServiceFilter readable = {};   ///< see Request::readable()
  core::SendAway::Reader reader = {};
  std::shared_ptr<eureka::ReaderConnection> eureka_reader = {};
};

/// One complete request. All views point into the session's buffers. They are valid as long as its Responder, also
/// after Responder::wait().
struct Request {
  Method method = Method::get;
  std::string_view method_name;  ///< as sent
  std::string_view target;       ///< path and query, percent-encoded; begins with '/', or is "*"
  std::span<const Header> headers;
  std::string_view body;  ///< as sent, perhaps compressed
  core::CallerPtr caller;
  Connection* connection = nullptr;  ///< never null in a handler
  /// Set by Access::admit(). If it is false, the response must show nothing that another client has written, and no
  /// address of another node. For a client with `read:PATTERN`, only Access::narrow_to() sets it.
  bool may_read = false;
  /// Set by an API whose clients send their token elsewhere than in `Authorization`, before it calls Access::admit().
  std::optional<std::string_view> token = std::nullopt;

  /// Returns the value of the first header with this name, in upper or lower case. Returns an empty string if there is
  /// none.
  std::string_view header(std::string_view name) const;
  bool has_header(std::string_view name) const;
  /// The target up to the first '?'.
  std::string_view path() const;
  /// The services that the response may show. Access::admit() finds them for the roles `open` and `read`.
  const ServiceFilter& readable() const { return connection->readable; }
};

/// Bytes that `owner` keeps alive. They are sent without being copied.
struct SharedBytes {
  std::shared_ptr<const void> owner;
  std::string_view bytes;
};

/// The body is `text`, followed by `shared`.
struct Response {
  unsigned status = 200;
  std::string_view content_type;  ///< of static lifetime; if empty, there is no Content-Type header
  std::string header_lines;       ///< further headers, each "Name: value\r\n"; see add_header()
  std::string text;
  std::vector<SharedBytes> shared;  ///< the owner of the first part keeps the whole body alive
  bool close = false;               ///< close the connection after this response

  /// Appends a header. Characters that would end the line are left out of `value`.
  Response& add_header(std::string_view name, std::string_view value);
  std::size_t body_size() const;
};

/// The reason phrase for a status, such as "Not Found". Empty for an unknown status.
std::string_view reason_phrase(unsigned status);

/// What a handler keeps for a request that waits or has a stream. The session calls these functions on its loop, never
/// while the handler is calling a responder or stream.
class LongRequest {
 public:
  /// The client has gone, or the server has closed the connection. The responder or stream is no longer valid.
  virtual void on_client_gone() = 0;
  /// The server is about to stop. Call respond() or finish() soon, or now.
  virtual void on_drain() = 0;
  /// The stream refused a part before, and accepts parts again now.
  virtual void on_writable() {}

 protected:
  ~LongRequest() = default;
};

/// The body of a response that is sent in parts. Valid until finish() or LongRequest::on_client_gone().
class ResponseStream {
 public:
  /// Sends a part that consists of these pieces. Long parts are not copied: `owner` keeps them alive. Returns false if
  /// the client has yet to read an earlier part. Then send it again, or a newer one, after
  /// LongRequest::on_writable().
  [[nodiscard]] virtual bool write(std::shared_ptr<const void> owner, std::span<const std::string_view> pieces) = 0;
  [[nodiscard]] bool write(SharedBytes part) { return write(std::move(part.owner), {&part.bytes, 1}); }
  /// Ends the response after the parts that were accepted.
  virtual void finish() = 0;

 protected:
  ~ResponseStream() = default;
};

/// Sends the response to one request. Call respond() or open_stream() exactly once, on the loop of the session, before
/// or after Handler::handle() returns. The responder stays valid until then, even if the connection is closed. This
/// changes with wait(): then the responder is valid only until on_client_gone().
class Responder {
 public:
  virtual void respond(Response response) = 0;

  /// How long ago the request reached this host, or 0 if that is unknown. It costs a system call.
  virtual std::chrono::milliseconds request_age() const { return {}; }

  /// Call this if the response may take long, because the request waits for an event. If the client closes the
  /// connection or its sending side meanwhile, the session calls `request.on_client_gone()`. Returns false if the
  /// client has gone already. Then the responder is no longer valid, and `request` is not called.
  [[nodiscard]] virtual bool wait(LongRequest& request) = 0;

  /// Sends status and headers. The body of `head` must be empty: send it by write(). The stream may be idle for as
  /// long as the handler likes. Returns null if there is nothing to do, because the client has gone or has sent HEAD.
  /// Then `request` is not called.
  [[nodiscard]] virtual ResponseStream* open_stream(Response head, LongRequest& request) = 0;

 protected:
  ~Responder() = default;
};

/// Handles the requests of all sessions of one I/O loop. If handle() throws before the response has ended, the session
/// sends 500, or closes the connection of a stream. It does not call the LongRequest, and counts the error.
class Handler {
 public:
  virtual ~Handler() = default;
  virtual void handle(const Request& request, Responder& responder) = 0;
};

/// Creates the response to a request that the server refuses before it reaches a handler, for example because it is
/// malformed. `detail` explains why. `target` is empty if it is not known. The server closes the connection afterwards.
using Refuse = Response (*)(unsigned status, std::string_view detail, std::string_view target);

}  // namespace muster::api
