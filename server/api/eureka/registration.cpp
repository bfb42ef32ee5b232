#include "server/api/eureka/writes.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "proto/eureka/read.hpp"
#include "proto/model/service_name.hpp"
#include "server/api/eureka/client_rules.hpp"
#include "server/api/eureka/errors.hpp"
#include "server/api/eureka/negotiate.hpp"
#include "server/api/eureka/path_names.hpp"
#include "server/api/http/content.hpp"

namespace muster::api::eureka {
namespace {

using muster::eureka::ReadError;
using muster::eureka::ReadResult;
using muster::eureka::Registration;

/// Returns a message about the first missing field, or an empty string if none is missing. The order of the checks and
/// the messages are those of Netflix's server. `names` are the service names that the path can mean.
std::string what_is_missing(const Registration& registration, const std::vector<std::string>& names) {
  if (registration.instance_id.empty()) return "Missing instanceId; send instance.instanceId";
  if (registration.instance.host_name.empty()) return "Missing hostname; send instance.hostName";
  if (registration.instance.address.empty()) return "Missing ip address; send instance.ipAddr";
  if (registration.app.empty()) return "Missing appName; send instance.app";
  const auto is_app = [&](const std::string& name) { return model::upper_name(name) == registration.app; };
  if (std::none_of(names.begin(), names.end(), is_app))
    return "Mismatched appName, expecting " + model::upper_name(names.front()) + " but was " + registration.app +
           "; send the same name in the path and in instance.app";
  if (!registration.has_data_center) return "Missing dataCenterInfo; send instance.dataCenterInfo";
  if (!registration.has_data_center_name) return "Missing dataCenterInfo Name; send instance.dataCenterInfo.name";
  return {};
}

/// The reason is empty if nothing is wrong.
SettingRefusal what_is_wrong(const Registration& registration, std::string_view service,
                             const model::InstanceLimits& limits) {
  auto error = model::check_service_name(service, limits);
  if (!error) error = model::check_instance_id(registration.instance_id, limits);
  if (!error) error = model::check_instance(registration.instance, limits);
  if (!error) return {};
  return {error->setting, "instance." + eureka_field(error->field) + " " + error->message};
}

core::Register command_of(Registration&& registration, std::string service) {
  core::Register command;
  command.key = {std::move(service), std::move(registration.instance_id)};
  registration.instance.node_choice = model::NodeChoice::sticky;
  command.payload = model::pack(registration.instance);
  command.reported = registration.status;
  command.lease = registration.lease;
  command.dirty_ms = registration.dirty_ms;
  if (registration.overridden != model::Status::unknown) command.override_ = registration.overridden;
  command.rules = registration_rules;
  return command;
}

void respond_registered(Responder& responder, const core::Outcome& outcome, Format error_format, bool may_read) {
  switch (outcome.result) {
    case core::Result::limit_reached:
      return respond_limit(responder, outcome.limit, error_format);
    // Clients expect 204. A registration that arrives late gets 204 too, since the instance was registered before.
    case core::Result::ok:
    case core::Result::cancelled:
    case core::Result::replaced:
    case core::Result::created:
    case core::Result::unchanged:
    case core::Result::ignored_as_late:
    case core::Result::unknown_instance:
    case core::Result::unknown_status:
    case core::Result::client_is_newer:
    case core::Result::client_is_older:
    case core::Result::unknown_preservation:
    case core::Result::not_ready:
    case core::Result::check_refused:
      return respond_done(responder, 204, outcome, may_read);
  }
}

/// Whether the body is plain text, although Content-Encoding says gzip or something else, such as UTF-8. Netflix's
/// server ignores this header, so clients with this mistake must work here too.
bool mislabelled(const Request& request, BodyError error) {
  if (error == BodyError::broken) return !request.body.starts_with("\x1f\x8b");
  const auto begin = request.body.find_first_not_of(" \t\r\n\xef\xbb\xbf");
  return error == BodyError::unsupported_encoding && begin != std::string_view::npos &&
         (request.body[begin] == '{' || request.body[begin] == '<');
}

}  // namespace

std::string reason_of(const ReadError& error) {
  // Netflix's server sends only this beginning. People and tools search for it.
  std::string reason = "cannot parse request body: ";
  return reason.append(error.field.empty() ? "it" : error.field).append(" ").append(error.message);
}

void refuse_body(const Exchange& exchange, BodyError error) {
  switch (error) {
    case BodyError::unsupported_encoding:
      return respond_error(exchange, 415, "Content-Encoding must be gzip or absent");
    case BodyError::too_large:
      return respond_error(exchange, 413, "the decompressed body is larger than http.inflated_body_bytes of this node");
    case BodyError::broken:
      return respond_error(exchange, 400, "the body is not complete, valid gzip, although Content-Encoding says so");
  }
}

std::variant<core::Register, std::string> read_listed_instance(std::string_view json, const Settings& settings) {
  ReadResult read = muster::eureka::read_json(json, settings.depth_max);
  if (const auto* error = std::get_if<ReadError>(&read))
    return (error->field.empty() ? "the instance" : error->field) + " " + error->message;
  auto& registration = std::get<Registration>(read);
  std::string reason = what_is_missing(registration, {registration.app});
  std::string service = model::service_key(registration.app);
  if (reason.empty()) reason = what_is_wrong(registration, service, settings.instance).reason;
  if (!reason.empty()) return reason;
  // A server sends the status that its readers see. Otherwise the instance would stay out of service after a drain.
  if (registration.status == model::Status::out_of_service && registration.overridden != model::Status::unknown)
    registration.status = model::Status::up;
  return command_of(std::move(registration), std::move(service));
}

void Writes::register_instance(Exchange& exchange) {
  std::string inflated;
  auto body = body_of(exchange.request, settings_.body_bytes_max, inflated);
  if (const auto* error = std::get_if<BodyError>(&body); error && mislabelled(exchange.request, *error))
    body = exchange.request.body;
  if (const auto* error = std::get_if<BodyError>(&body)) {
    if (*error == BodyError::too_large) access_.note_refused_request(exchange.request, inflated_body_refusal());
    return refuse_body(exchange, *error);
  }
  std::string_view text = std::get<std::string_view>(body);
  const Format format = sniff_format(text);
  std::string converted;
  if (format == Format::xml && is_latin1(exchange.request)) text = converted = latin1_to_utf8(text);

  ReadResult read = format == Format::json ? muster::eureka::read_json(text, settings_.depth_max)
                                           : muster::eureka::read_xml(text, settings_.depth_max);
  if (const auto* error = std::get_if<ReadError>(&read)) {
    access_.note_refused_request(exchange.request, {error->setting, reason_of(*error)});
    return respond_error(exchange, 400, reason_of(*error));
  }
  Registration& registration = std::get<Registration>(read);
  // Names are trimmed, because Java keeps the trailing spaces of a value in a properties file.
  for (std::string* name :
       {&registration.app, &registration.instance.vip_address, &registration.instance.secure_vip_address})
    if (const std::string_view bare = trimmed(*name); bare.size() != name->size()) *name = std::string(bare);
  if (const std::string missing = what_is_missing(registration, exchange.names); !missing.empty())
    return respond_error(exchange, 400, missing);
  std::string service = model::service_key(registration.app);
  if (const SettingRefusal wrong = what_is_wrong(registration, service, settings_.instance); !wrong.reason.empty()) {
    access_.note_refused_registration(exchange.request, {service, registration.instance_id}, wrong);
    return respond_error(exchange, 400, wrong.reason);
  }
  auto problem = access_.check_service(exchange.request, Role::register_, service);
  if (!problem) problem = access_.check_names(exchange.request, service, &registration.instance);
  if (problem) return respond_error(exchange, problem->status, problem->detail);
  access_.narrow_to(exchange.request, service);
  registry_.execute(
      std::move(exchange.request.caller), command_of(std::move(registration), std::move(service)),
      [responder = exchange.responder, format = exchange.error_format, may_read = exchange.request.may_read](
          const core::Outcome& outcome) { respond_registered(*responder, outcome, format, may_read); });
}

}  // namespace muster::api::eureka
