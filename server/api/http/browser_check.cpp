#include "server/api/http/browser_check.hpp"

#include <algorithm>

#include "proto/model/ascii.hpp"
#include "proto/model/ip_address.hpp"
#include "proto/model/peer_address.hpp"
#include "proto/model/url_parts.hpp"

namespace muster::api {
namespace {

bool is_write(Method method) {
  return method != Method::get && method != Method::head && method != Method::options;
}

bool means_loopback(std::string_view authority) {
  const std::string_view host = model::split_url(authority).value_or(model::UrlParts()).host;
  if (const auto address = model::parse_ip_address(host)) return model::is_loopback(*address);
  std::string name = model::to_lower(host);
  if (name.ends_with('.')) name.pop_back();
  return name == "localhost" || name.ends_with(".localhost");
}

bool is_on_loopback(const Request& request) {
  if (!request.caller) return false;
  const auto address = model::parse_ip_address(request.caller->address);
  return address && model::is_loopback(*address);
}

Problem foreign(std::string_view field, std::string detail, std::string_view origin) {
  const std::string url = origin_of_url(origin.substr(0, shown_bytes_max));
  return {.status = 403,
          .type = "foreign-origin",
          .title = "A page of another site may not write here",
          .detail = std::move(detail) + " If it is this node's own page, add " + (url.empty() ? "its URL" : url) +
                    " to the setting http.public_urls.",
          .field = std::string(field),
          .in = "header",
          .limit = {}};
}

/// Replaces the check of `Sec-Fetch-Site` if the browser does not send that header.
bool is_same_host(std::string_view origin, std::string_view host) {
  const auto mark = origin.find("://");
  return mark != std::string_view::npos && model::equal_ignoring_case(origin.substr(mark + 3), host);
}

}  // namespace

std::string origin_of_url(std::string_view url) {
  const auto parts = model::split_url(url);
  if (!parts || !parts->is_http() || parts->host.empty()) return {};
  const bool usual_port = parts->port == (parts->scheme == "https" ? 443 : 80);
  return parts->scheme + "://" + model::host_in_url(model::to_lower(parts->host)) +
         (usual_port ? "" : ":" + std::to_string(parts->port));
}

std::optional<Problem> refuse_foreign_page(const Request& request, std::span<const std::string> public_origins) {
  if (!is_write(request.method)) return std::nullopt;
  const std::string_view site = request.header("Sec-Fetch-Site");
  const std::string_view origin = request.header("Origin");
  if (site.empty() && origin.empty()) return std::nullopt;  // not a browser

  if (std::find(public_origins.begin(), public_origins.end(), model::to_lower(origin)) != public_origins.end())
    return std::nullopt;

  const std::string_view host = request.header("Host");
  const std::string page =
      "a page of " + std::string(origin.empty() ? "another site" : origin.substr(0, shown_bytes_max));
  const std::string asked = "asked this node as " + std::string(host.substr(0, shown_bytes_max));
  if (!site.empty() && site != "same-origin" && site != "none")
    return foreign("Sec-Fetch-Site", "A browser sent this for " + page + ".", origin);
  if (site.empty() && !is_same_host(origin, host))
    return foreign("Origin", "A browser sent this for " + page + " and " + asked + ".", origin);
  if (is_on_loopback(request) && !means_loopback(host))
    return foreign("Host",
                   "A browser sent this for " + page + ". It, or a proxy on this host, " + asked +
                       ", which is not a name of loopback.",
                   origin);
  return std::nullopt;
}

}  // namespace muster::api
