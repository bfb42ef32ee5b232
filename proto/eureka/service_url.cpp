#include "proto/eureka/service_url.hpp"

#include <algorithm>
#include <variant>

#include "proto/model/ascii.hpp"
#include "proto/model/peer_address.hpp"
#include "proto/model/url_parts.hpp"

namespace muster::eureka {

std::string ServiceUrl::text() const {
  return (tls ? "https://" : "http://") + model::host_in_url(host) + ":" + std::to_string(port) + path;
}

std::optional<ServiceUrl> parse_service_url(std::string_view text) {
  const std::size_t scheme_size = text.find("://");
  if (scheme_size == std::string_view::npos || scheme_size != text.rfind("://")) return std::nullopt;
  ServiceUrl url;
  std::string plain(text);
  if (const std::size_t user = scheme_size + 3, at = text.rfind('@'); at != std::string_view::npos && at >= user) {
    url.user_info = text.substr(user, at - user);
    if (!url.user_info.contains(':')) return std::nullopt;
    plain.erase(user, at + 1 - user);
  }
  const auto is_misplaced = [](char c) { return c <= ' ' || c > '~' || std::string_view("?#,\"'").contains(c); };
  const auto parts = model::split_url(plain);
  if (!parts || !parts->is_http() || std::ranges::any_of(plain, is_misplaced) ||
      std::holds_alternative<model::PeerAddressError>(model::parse_peer_address(plain)))
    return std::nullopt;
  url.tls = parts->scheme == "https";
  url.host = model::to_lower(parts->host);
  url.port = parts->port;
  url.path = parts->rest;
  if (url.path.size() <= 1) url.path = "/eureka";
  if (!url.path.ends_with('/')) url.path.push_back('/');
  return url;
}

}  // namespace muster::eureka
