#include "server/net/checks/redirect.hpp"

#include <algorithm>
#include <string>

#include "proto/model/ascii.hpp"
#include "proto/model/percent.hpp"
#include "proto/model/url_parts.hpp"
#include "server/net/checks/dialogue.hpp"

namespace muster::net {
namespace {

constexpr std::size_t location_bytes_max = 8192;

/// The path and query to which a reference leads from `base`: RFC 3986, section 5.2.
std::string resolved_path(std::string_view base, std::string_view reference) {
  if (reference.empty()) return std::string(base);
  base = base.substr(0, base.find('?'));
  std::string_view path = reference.substr(0, reference.find('?'));
  const std::string_view query = reference.substr(path.size());
  if (path.empty()) return std::string(base).append(query);
  std::string out(path.starts_with('/') ? "/" : base.substr(0, base.rfind('/') + 1));
  if (path.starts_with('/')) path.remove_prefix(1);
  while (!path.empty()) {
    const std::string_view name = path.substr(0, path.find('/')), with_slash = path.substr(0, name.size() + 1);
    if (name == ".." && out.size() > 1) out.resize(out.rfind('/', out.size() - 2) + 1);
    if (name != "." && name != "..") out.append(with_slash);
    path.remove_prefix(with_slash.size());
  }
  return out.append(query);
}

std::string scheme_of(const core::CheckTarget& target) {
  return target.tls ? "https:" : "http:";
}

/// Returns false if the URL is on another host. A server names itself as the header `Host` did.
bool move_to(const model::UrlParts& url, core::CheckTarget& target) {
  auto& headers = target.check.headers;
  const auto is_host = [](std::string_view line) { return is_header(line, "Host"); };
  const auto header = std::ranges::find_if(headers, is_host);
  const std::string asked_url =
      scheme_of(target) + "//" +
      (header == headers.end() ? authority_of(target) : std::string(value_of_header(*header)));
  const auto asked = model::split_url(asked_url);
  const bool is_as_asked = asked && model::equal_ignoring_case(url.host, asked->host);
  if (is_as_asked && url.scheme == asked->scheme && url.port == asked->port) return true;
  if (!is_as_asked && !model::equal_ignoring_case(url.host, target.host_name) &&
      model::parse_ip_address(url.host) != model::parse_ip_address(target.address))
    return false;
  std::erase_if(headers, is_host);
  target.host_name = url.host;
  target.check.options.verified_name.clear();
  target.port = url.port;
  target.tls = url.scheme == "https";
  return true;
}

}  // namespace

std::optional<core::CheckTarget> redirected(const core::CheckTarget& from, std::uint16_t status,
                                            std::string_view location) {
  if (location.empty() || location.size() > location_bytes_max) return std::nullopt;
  const std::string text =
      (location.starts_with("//") ? scheme_of(from) : "") +
      model::percent_encode(location.substr(0, location.find('#')), [](char c) { return c > ' ' && c <= '~'; });
  core::CheckTarget out = from;
  if (const bool has_scheme = text.find(':') < text.find_first_of("/?"); has_scheme) {
    const auto url = model::split_url(text);
    if (!url || !url->is_http() || !move_to(*url, out)) return std::nullopt;
    out.check.path = resolved_path("/", url->rest);
  } else {
    out.check.path = resolved_path(from.check.path, text);
  }
  const bool leaves_credentials = out.port != from.port || (from.tls && !out.tls);
  if (leaves_credentials)
    std::erase_if(out.check.headers,
                  [](std::string_view line) { return !is_header(line, "Accept") && !is_header(line, "User-Agent"); });
  if (leaves_credentials || (status != 307 && status != 308)) out.check.options.body.clear();
  return out;
}

}  // namespace muster::net
