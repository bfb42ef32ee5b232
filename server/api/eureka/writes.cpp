#include "server/api/eureka/writes.hpp"

#include <utility>

#include "proto/model/number.hpp"
#include "proto/model/reserve_threshold.hpp"
#include "proto/model/status.hpp"
#include "server/api/common/check_refusal.hpp"
#include "server/api/common/client_kind.hpp"
#include "server/api/common/conflict.hpp"
#include "server/api/common/memory_refusal.hpp"
#include "server/api/eureka/client_rules.hpp"
#include "server/api/eureka/errors.hpp"
#include "server/api/eureka/responses.hpp"
#include "server/api/http/warning.hpp"

namespace muster::api::eureka {
namespace {

/// The header with which a Java server marks requests that it forwards. Its value must match exactly.
constexpr std::string_view replication_header = "x-netflix-discovery-replication";

constexpr std::string_view bad_status =
    "the parameter value must be one of UP, DOWN, STARTING, OUT_OF_SERVICE, UNKNOWN";
constexpr std::string_view bad_timestamp = "the parameter lastDirtyTimestamp must be a whole number of milliseconds";

/// Returns the callback for a command. It captures only what the response needs, so that it needs no allocation.
auto outcome_callback(const Exchange& exchange) {
  return [responder = exchange.responder, format = exchange.error_format,
          may_read = exchange.request.may_read](const core::Outcome& outcome) {
    switch (outcome.result) {
      case core::Result::ok:
      case core::Result::created:
      case core::Result::unchanged:
      case core::Result::ignored_as_late:
      case core::Result::client_is_older:
      case core::Result::replaced:
        return respond_done(*responder, 200, outcome, may_read);
      case core::Result::limit_reached:
        return respond_limit(*responder, outcome.limit, format);
      case core::Result::unknown_instance:
      case core::Result::unknown_status:
      case core::Result::client_is_newer:
      case core::Result::cancelled:
      case core::Result::unknown_preservation:
        return respond_empty(*responder, 404);
      case core::Result::check_refused:
        return respond_error(*responder, 503, check_refusal_text(outcome), format);
      case core::Result::not_ready:
        return respond_not_ready(*responder, format);
    }
  };
}

}  // namespace

bool is_replicated(const Request& request) {
  return request.header(replication_header) == "true";
}

DirtyTimestamp dirty_timestamp(const Target& target) {
  const std::optional<std::string_view> text = target.parameter("lastDirtyTimestamp");
  if (!text) return {};
  const auto ms = model::parse_number<std::int64_t>(*text);
  return {ms, ms.has_value()};
}

void respond_done(Responder& responder, unsigned status, const core::Outcome& outcome, bool may_read) {
  Response response;
  response.status = status;
  warn_of_conflict(response, outcome, may_read);
  if (outcome.not_stored) add_warning(response, not_stored_warning);
  responder.respond(std::move(response));
}

void respond_limit(Responder& responder, std::string_view limit, Format error_format) {
  const std::string text =
      limit == core::memory_limit_name
          ? std::string(memory_refusal_text)
          : std::string("the limit ").append(limit).append(" of this node is reached; an operator can raise it");
  Response response = error_response(503, text, error_format);
  response.add_header("X-Muster-Limit", limit);
  responder.respond(std::move(response));
}

/// Responds to a request with an invalid parameter: with 404 if the instance does not exist, else with 400.
void Writes::refuse(Exchange& exchange, std::string_view reason, std::optional<model::Status> unless) {
  registry_.execute(
      std::move(exchange.request.caller), core::ReadInstance{std::move(exchange.key)},
      [responder = exchange.responder, format = exchange.error_format, reason, unless](const core::Outcome& outcome) {
        if (outcome.result == core::Result::not_ready) return respond_not_ready(*responder, format);
        if (!outcome.state.entry) return respond_empty(*responder, 404);
        if (outcome.state.entry->visible == unless) return respond_empty(*responder, 200);
        respond_error(*responder, 400, reason, format);
      });
}

void Writes::run(Exchange& exchange, core::Command command) {
  registry_.execute(std::move(exchange.request.caller), std::move(command), outcome_callback(exchange));
}

/// The lease is renewed in any case, and a client that must register again gets its 404.
void Writes::renew_and_send_away(Exchange& exchange, core::Renew renew) {
  const auto client = core::SendAway::client({exchange.request.caller->address, renew.key.service, renew.key.id});
  registry_.execute(std::move(exchange.request.caller), std::move(renew),
                    [this, client, responder = exchange.responder, format = exchange.error_format,
                     respond = outcome_callback(exchange)](const core::Outcome& outcome) {
                      if (core::executed(outcome.result) && send_away_.fails_renewal(client, registry_.monotonic()))
                        return responder->respond(cut_off_response(format));
                      respond(outcome);
                    });
}

void Writes::renew(Exchange& exchange) {
  const DirtyTimestamp dirty = dirty_timestamp(exchange.target);
  if (!dirty.readable) return refuse(exchange, bad_timestamp);
  core::Renew renew{std::move(exchange.key), dirty.ms, renewal_rules, is_replicated(exchange.request)};
  if (send_away_.active() && !renew.from_server && !client_kind(exchange.request).script)
    return renew_and_send_away(exchange, std::move(renew));
  if (!renew.from_server)
    return registry_.execute(std::move(exchange.request.caller), std::move(renew), /*confirm=*/false,
                             outcome_callback(exchange));
  // If a server forwards the heartbeat of an older registration, it gets the newer one in response.
  registry_.execute(
      std::move(exchange.request.caller), std::move(renew),
      [this, responder = exchange.responder, format = exchange.format, error_format = exchange.error_format,
       may_read = exchange.request.may_read](const core::Outcome& outcome) {
        if (outcome.result == core::Result::not_ready) return respond_not_ready(*responder, error_format);
        const bool found = outcome.result == core::Result::ok || outcome.result == core::Result::unchanged ||
                           outcome.result == core::Result::replaced;
        if (outcome.result != core::Result::client_is_older || !outcome.state.entry)
          return respond_empty(*responder, found ? 200 : 404);
        if (!may_read) return respond_empty(*responder, 409);
        respond_instance(*responder, 409, outcome.state, {format, Shape::full, false}, settings_.presentation());
      });
}

void Writes::cancel(Exchange& exchange) {
  run(exchange, core::Cancel{std::move(exchange.key)});
}

void Writes::set_override(Exchange& exchange) {
  const auto value = model::parse_status(exchange.target.parameter("value").value_or(""));
  const DirtyTimestamp dirty = dirty_timestamp(exchange.target);
  if (!value) return refuse(exchange, bad_status);
  if (!dirty.readable) return refuse(exchange, bad_timestamp, value);  // only a change needs the timestamp
  core::SetOverride command;
  command.key = std::move(exchange.key);
  command.value = *value;
  command.dirty_ms = dirty.ms;
  command.kind = core::OverrideKind::status;
  if (exchange.request.caller) command.by = exchange.request.caller->name();
  run(exchange, std::move(command));
}

void Writes::clear_override(Exchange& exchange) {
  const auto value = exchange.target.parameter("value");
  const DirtyTimestamp dirty = dirty_timestamp(exchange.target);
  const auto status = model::parse_status(value.value_or(""));
  if (value && !status) return refuse(exchange, bad_status);
  if (!dirty.readable) return refuse(exchange, bad_timestamp);
  run(exchange, core::ClearOverride{std::move(exchange.key), dirty.ms, core::OverrideKind::status, status});
}

void Writes::patch_metadata(Exchange& exchange) {
  core::PatchMetadata command;
  command.key = std::move(exchange.key);
  for (const auto& [name, value] : exchange.target.query) {
    auto error = model::check_metadata_entry(name, value, settings_.instance);
    if (!error) error = model::check_reserve_threshold(name, value);
    if (error) return respond_error(exchange, 400, error->field + " " + error->message);
    command.changes.try_emplace(name, value);  // the first value wins
  }
  run(exchange, std::move(command));
}

void Writes::set_group_status(Exchange& exchange) {
  respond_error(exchange, 400, "autoscaling groups of Amazon are not supported");
}

}  // namespace muster::api::eureka
