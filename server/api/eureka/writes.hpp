#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "proto/eureka/read.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/eureka/eureka_api.hpp"
#include "server/api/eureka/exchange.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/uri.hpp"

namespace muster::api::eureka {

/// Executes the requests that change the registry. Handlers may move parts out of their exchange.
class Writes {
 public:
  Writes(Registry& registry, Access& access, core::SendAway& send_away, const Settings& settings)
      : registry_(registry), access_(access), send_away_(send_away), settings_(settings) {}

  /// POST apps/{app}. Checks the body in the order and with the messages of Netflix's server. See registration.cpp.
  void register_instance(Exchange& exchange);
  void renew(Exchange& exchange);
  void cancel(Exchange& exchange);
  void set_override(Exchange& exchange);
  void clear_override(Exchange& exchange);
  void patch_metadata(Exchange& exchange);
  /// Responds with 400 like Netflix's server, which refuses every value unless it runs at Amazon.
  void set_group_status(Exchange& exchange);

 private:
  /// `reason` is of static lifetime. An instance that has the status `unless` gets 200.
  void refuse(Exchange& exchange, std::string_view reason, std::optional<model::Status> unless = {});
  void run(Exchange& exchange, core::Command command);
  void renew_and_send_away(Exchange& exchange, core::Renew renew);

  Registry& registry_;
  Access& access_;
  core::SendAway& send_away_;
  const Settings& settings_;
};

/// Whether a Java server has marked the request as one that it forwards.
bool is_replicated(const Request& request);

/// Reads and checks an instance as a server sends it, in JSON. Returns its registration, or why it is refused. Any
/// thread.
std::variant<core::Register, std::string> read_listed_instance(std::string_view json, const Settings& settings);

std::string reason_of(const muster::eureka::ReadError& error);
void refuse_body(const Exchange& exchange, BodyError error);

/// The parameter `lastDirtyTimestamp`. `ms` is none if the parameter is absent or not a number. `readable` is false
/// only if it is not a number.
struct DirtyTimestamp {
  std::optional<std::int64_t> ms;
  bool readable = true;
};
DirtyTimestamp dirty_timestamp(const Target& target);

/// Responds with a status, and with a warning if another host uses the same id.
void respond_done(Responder& responder, unsigned status, const core::Outcome& outcome, bool may_read);

/// Responds with 503 to a command that exceeded a limit. Clients then try their next server.
void respond_limit(Responder& responder, std::string_view limit, Format error_format);

}  // namespace muster::api::eureka
