#include "server/api/http/browser_check.hpp"

#include <algorithm>
#include <array>

#include "proto/model/ascii.hpp"
#include "proto/model/ip_address.hpp"
#include "proto/model/peer_address.hpp"
#include "proto/model/url_parts.hpp"

namespace muster::api {
namespace {

bool is_write(Method method) {
  return method != Method::get && method != Method::head && method != Method::options;
}

/// A read over plain HTTP has neither `Origin` nor `Sec-Fetch-Site`. In some browsers a page can replace `User-Agent`,
/// but it cannot remove `Accept-Language`, change `Accept-Encoding` or add `Sec-Fetch-Mode`. These tell it from the
/// `fetch` of Node and Deno, which name a language too. PowerShell calls itself Mozilla, but not Gecko.
bool is_from_browser(const Request& request) {
  bool names_language = false, has_fetch_mode = false, encodes_like_browser = false;
  for (const auto& [name, value] : request.headers) {
    const auto is = [&](std::string_view wanted) {
      return name.size() == wanted.size() && model::equal_ignoring_case(name, wanted);
    };
    if (is("Origin") || is("Sec-Fetch-Site")) return true;
    if (value.starts_with("Mozilla/") && is("User-Agent") && value.contains("Gecko")) return true;
    names_language = names_language || is("Accept-Language");
    has_fetch_mode = has_fetch_mode || is("Sec-Fetch-Mode");
    if (value.starts_with("gzip, deflate") || value.starts_with("identity"))  // the latter goes with `Range`
      encodes_like_browser = encodes_like_browser || is("Accept-Encoding");
  }
  return names_language && encodes_like_browser && !has_fetch_mode;
}

/// With HTTPS, the browser has verified that the name is the server's. Behind a proxy that ends TLS, `Sec-Fetch-Site`
/// shows HTTPS: no page can add it.
bool has_verified_name(const Request& request) {
  return request.connection->secure || (request.caller->through_proxy && request.has_header("Sec-Fetch-Site"));
}

/// Whether no stranger can get this name in the public DNS. `name` is in lower case.
bool is_private_name(std::string_view name) {
  static constexpr std::array domains{".localhost", ".local", ".internal", ".home.arpa", ".svc"};
  if (!name.empty() && !name.contains('.')) return true;
  if (name.ends_with('.')) name.remove_suffix(1);
  return name == "localhost" || std::ranges::any_of(domains, [&](const char* one) { return name.ends_with(one); });
}

Problem foreign(std::string_view field, std::string detail, std::string_view origin) {
  const std::string url = origin_of_url(origin.substr(0, shown_bytes_max));
  return {.status = 403,
          .type = "foreign-origin",
          .title = "A page of another site may not use this node",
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
  return std::nullopt;
}

std::optional<Problem> refuse_foreign_name(const Request& request, std::span<const std::string> own_names) {
  if (!is_from_browser(request) || has_verified_name(request)) return std::nullopt;
  const std::string_view host = request.header("Host");
  std::string name = model::to_lower(model::split_url(host).value_or(model::UrlParts()).host);
  if (model::parse_ip_address(name) || is_private_name(name)) return std::nullopt;
  if (name.ends_with('.')) name.pop_back();
  if (!name.empty() && std::ranges::contains(own_names, name)) return std::nullopt;
  const std::string shown(host.substr(0, shown_bytes_max));
  return foreign("Host", "A browser asked this node as " + shown + ", which may be the name of another site.",
                 "http://" + shown);
}

}  // namespace muster::api
