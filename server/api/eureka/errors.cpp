#include "server/api/eureka/errors.hpp"

#include <array>
#include <utility>

#include "proto/model/escape.hpp"
#include "proto/model/utf8.hpp"
#include "server/api/common/cut_off.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/problem.hpp"

namespace muster::api::eureka {
namespace {

constexpr std::array<std::pair<std::string_view, std::string_view>, 15> names{{
    {"service", "app"},
    {"id", "instanceId"},
    {"host_name", "hostName"},
    {"address", "ipAddr"},
    {"vip_address", "vipAddress"},
    {"secure_vip_address", "secureVipAddress"},
    {"home_page_url", "homePageUrl"},
    {"status_page_url", "statusPageUrl"},
    {"health_check_url", "healthCheckUrl"},
    {"secure_health_check_url", "secureHealthCheckUrl"},
    {"app_group", "appGroupName"},
    {"asg_name", "asgName"},
    {"data_center.name", "dataCenterInfo.name"},
    {"port", "port.$"},
    {"secure_port", "securePort.$"},
}};

/// Longer reasons are cut. They can contain what the client sent, and clients log them.
constexpr std::size_t reason_bytes_max = 500;

}  // namespace

std::string eureka_field(std::string_view field) {
  for (const auto& [ours, theirs] : names)
    if (ours == field) return std::string(theirs);
  constexpr std::string_view data_center = "data_center.";
  if (field.starts_with(data_center)) return "dataCenterInfo." + std::string(field.substr(data_center.size()));
  return std::string(field);
}

Format error_format(std::string_view accept) {
  if (accept.empty() || accept.starts_with("application/json")) return Format::json;  // nearly every client
  const bool only_xml =
      accept_quality(accept, "application/json") == 0 && accept_quality(accept, "application/xml") > 0;
  return only_xml ? Format::xml : Format::json;
}

Response error_response(unsigned status, std::string_view reason, Format format) {
  const std::string masked = masked_detail(reason);
  reason = masked;
  reason = model::utf8_prefix(reason, reason_bytes_max);
  Response response;
  response.status = status;
  response.content_type = media_type(format);
  if (format == Format::json) {
    response.text = R"({"error": ")";
    model::append_json_escaped(response.text, reason);
    response.text.append("\"}");
  } else {
    response.text = "<error><message>";
    model::append_xml_escaped(response.text, reason);
    response.text.append("</message></error>");
  }
  if (status == 401) response.add_header("WWW-Authenticate", basic_challenge);
  response.add_header("X-Muster-Error", reason);
  return response;
}

Response cut_off_response(Format format) {
  Response response = error_response(502, cut_off_reason, format);
  response.close = true;  // so a balancer of connections chooses again
  return response;
}

void respond_error(Responder& responder, unsigned status, std::string_view reason, Format format) {
  responder.respond(error_response(status, reason, format));
}

void respond_error(const Exchange& exchange, unsigned status, std::string_view reason) {
  exchange.respond(error_response(status, reason, exchange.error_format));
}

}  // namespace muster::api::eureka
