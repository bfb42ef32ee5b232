#include "server/api/prometheus/prometheus_api.hpp"

#include <memory>
#include <optional>
#include <utility>

#include "proto/model/service_name.hpp"
#include "server/api/common/doubt.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/document.hpp"
#include "server/api/http/problem.hpp"
#include "server/api/http/uri.hpp"
#include "server/api/lists/json_list.hpp"
#include "server/api/lists/readable_segments.hpp"
#include "server/api/prometheus/target_list.hpp"

namespace muster::api::prometheus {
namespace {

Response failure(unsigned status, std::string_view detail) {
  return refusal(status, detail, "/prometheus");
}

/// None if the query has anything else.
std::optional<std::set<std::string>> services_in(const std::optional<Target>& target) {
  if (!target) return std::nullopt;
  std::set<std::string> out;
  for (const auto& [name, value] : target->query) {
    if (name != "service" || value.empty()) return std::nullopt;
    out.insert(model::service_key(value));
  }
  return out;
}

}  // namespace

void PrometheusApi::handle(const Request& request, Responder& responder) {
  if (request.path() != "/prometheus/targets") return responder.respond(no_such_path(request.path()));
  if (request.method != Method::get && request.method != Method::head)
    return responder.respond(only_allowed(request, {"GET", "HEAD", "OPTIONS"}));
  const auto services = services_in(parse_target(request.target));
  Request admitted = request;
  const Traffic traffic = services && services->empty() ? Traffic::full_read : Traffic::read;
  if (const auto problem = access_.admit(admitted, Role::read, traffic, Overload::refuse))
    return responder.respond(problem_response(*problem));
  if (!services) return responder.respond(failure(400, "The only parameter is service=NAME, which may be repeated."));
  for (const std::string& name : *services)
    if (const auto problem = access_.check_service(admitted, Role::read, name))
      return responder.respond(problem_response(*problem));
  Segments instances;
  Claim claim = Claim::no_others_exist;
  if (!collect(*services, instances)) claim = instances.empty() ? Claim::none_has_registered : Claim::none_exists;
  if (const std::string_view doubt = doubt_about(claim, registry_); !doubt.empty())
    return responder.respond(failure(503, "The list may be incomplete: " + std::string(doubt) + "."));
  encode(admitted, responder, *services, instances);
}

bool PrometheusApi::collect(const std::set<std::string>& services, Segments& out) const {
  if (services.empty()) {
    out = registry_.registry()->segments;
    return !out.empty();
  }
  bool has_all = true;
  for (const std::string& name : services) {
    if (const core::ServiceViewPtr service = registry_.service(name))
      out.insert(out.end(), service->segments.begin(), service->segments.end());
    else
      has_all = false;
  }
  return has_all;
}

void PrometheusApi::encode(const Request& request, Responder& responder, const std::set<std::string>& services,
                           const Segments& instances) {
  const bool compresses = accepts_gzip(request);
  const ServiceFilter readable = services.empty() ? request.readable() : ServiceFilter();
  std::string key = list_key({compresses ? "gzip" : "plain", readable.key()});
  for (const std::string& name : services) key += list_key({name});
  const auto prepare = [&] {
    return Encoding{
        encoding_cost(instances, std::chrono::microseconds(8)), [instances, readable, compresses](const ListPtr&) {
          return std::make_shared<const JsonList>(target_list(readable_segments(instances, readable)), compresses);
        }};
  };
  cache_.at(key)->read(
      {.numbers = {registry_.core().revision()}}, prepare, [request, &responder](const ListResult& result) {
        if (result.list) return responder.respond(json_list_response(request, result.as<JsonList>()));
        responder.respond(
            result.was_refused
                ? failure(503, "Too many lists are being encoded (http.long_responses), or memory is short.")
                : failure(500, "The list could not be encoded; see the log."));
      });
}

}  // namespace muster::api::prometheus
