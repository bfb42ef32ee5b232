#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/core/values/check_run.hpp"

namespace muster::net {

/// What a check sends over its connection, and how it judges the response. It has no socket.
class Dialogue {
 public:
  virtual ~Dialogue() = default;
  /// Returns the bytes to send now, if there are any.
  virtual std::string output() = 0;
  /// Returns the result as soon as it is known.
  virtual std::optional<model::CheckResult> input(std::string_view bytes) = 0;
  /// After a result: where the server has redirected a check that may follow, or an empty text.
  virtual std::string location() const { return {}; }
};

/// Sends one request. It passes with a status of 2xx, and reads no body. For a named check, 429 is a warning.
std::unique_ptr<Dialogue> http_dialogue(const core::CheckTarget& target);
/// Calls grpc.health.v1.Health/Check. It passes with SERVING.
std::unique_ptr<Dialogue> grpc_dialogue(const core::CheckTarget& target);

/// The name or IP address that the certificate of the target should have.
const std::string& certified_name_of(const core::CheckTarget& target);
/// The name for the TLS handshake, or nothing.
std::string tls_name_of(const core::CheckTarget& target);
/// Whether a header line has this name.
bool is_header(std::string_view line, std::string_view name);
/// Without the white space around it.
std::string_view value_of_header(std::string_view line);
/// HOST:PORT for the request. A named HTTP check leaves out the usual port. As in gRPC's own clients, a server name
/// for TLS replaces both.
std::string authority_of(const core::CheckTarget& target);

inline constexpr std::string_view check_user_agent = "musterd-check";

}  // namespace muster::net
