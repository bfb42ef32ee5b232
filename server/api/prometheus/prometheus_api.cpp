#include "server/api/prometheus/prometheus_api.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>

#include "proto/model/ascii.hpp"
#include "proto/model/check.hpp"
#include "proto/model/endpoint.hpp"
#include "proto/model/peer_address.hpp"
#include "proto/model/service_name.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/api/common/doubt.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/problem.hpp"
#include "server/api/http/uri.hpp"
#include "server/api/lists/json_list.hpp"
#include "server/api/lists/readable_segments.hpp"
#include "server/core/values/view.hpp"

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

/// Prometheus rejects the whole list if the name of one label has any other letter.
bool is_label_letter(char c) {
  return (model::lower(c) >= 'a' && model::lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '_';
}

/// Of keys that give the same label, the one that needs no change wins, or else the first in order.
void write_metadata(muster::v1::JsonWriter& out, const core::Record& record, const model::PayloadView& payload) {
  std::map<std::string_view, std::string_view> metadata(payload.metadata.begin(), payload.metadata.end());
  if (record.metadata_overrides) {
    for (const auto& [key, change] : *record.metadata_overrides) {
      metadata.erase(key);
      if (change.value) metadata.emplace(key, *change.value);
    }
  }
  std::map<std::string, std::string_view> labels;
  for (const auto& [key, value] : metadata) {
    std::string name(key);
    std::ranges::replace_if(name, std::not_fn(is_label_letter), '_');
    if (name == key || !labels.contains(name)) labels[name] = value;
  }
  for (const auto& [name, value] : labels) out.text("__meta_muster_metadata_" + name, value);
}

std::string port_text(model::Port port) {
  return port.enabled && port.number != 0 ? std::to_string(port.number) : "";
}

void write_target(muster::v1::JsonWriter& out, const core::Entry& entry, const model::PayloadView& payload) {
  const model::Endpoint endpoint = model::endpoint_of(payload);
  if (endpoint.host.empty() || endpoint.port == 0) return;
  const std::string target = model::host_in_url(std::string(endpoint.host)) + ':' + std::to_string(endpoint.port);
  out.open_object().key("targets").open_array().text(target).close_array();
  out.key("labels").open_object();
  if (endpoint.tls) out.text("__scheme__", "https");
  out.text("__meta_muster_service", *entry.service)
      .text("__meta_muster_id", entry.id)
      .text("__meta_muster_status", model::to_string(entry.visible))
      .text("__meta_muster_zone", core::zone_of(entry.record, payload))
      .text("__meta_muster_address", payload.address)
      .text("__meta_muster_host_name", payload.host_name)
      .text("__meta_muster_check", payload.checks.empty() ? "" : model::to_string(payload.checks.first().kind))
      .text("__meta_muster_port", port_text(payload.port))
      .text("__meta_muster_secure_port", port_text(payload.secure_port));
  write_metadata(out, entry.record, payload);
  out.close_object().close_object();
}

/// The JSON of `http_sd`, with one target for each instance that has a port, whatever its status. Any thread.
std::string target_list(const std::vector<core::SegmentPtr>& instances) {
  std::string text;
  muster::v1::JsonWriter out(text);
  model::PayloadView payload;
  out.open_array();
  for (const core::SegmentPtr& segment : instances)
    for (const core::EntryPtr& entry : segment->entries)
      if (model::unpack(*entry->record.registration->payload, payload)) write_target(out, *entry, payload);
  out.close_array();
  return text;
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
