#pragma once

#include <algorithm>
#include <string_view>

#include "server/api/http/http.hpp"

namespace muster::app {

/// Whether a request can do nothing but renew leases. Consul's reports carry the state of a check, and a beat of Nacos
/// can register its instance, so they do not count. Neither does an unusual spelling of a path.
inline bool only_renews(const api::Request& request) {
  const std::string_view path = request.path();
  if (request.method == api::Method::post) return path == "/v1/renew";
  if (request.method != api::Method::put || path.find("//") != std::string_view::npos) return false;
  const auto has_segments_after = [path](std::string_view prefix, int count) {
    return path.starts_with(prefix) && std::ranges::count(path.substr(prefix.size()), '/') == count - 1;
  };
  return has_segments_after("/eureka/apps/", 2) || has_segments_after("/eureka/v2/apps/", 2) ||
         (has_segments_after("/v1/services/", 4) && path.ends_with("/renew"));
}

}  // namespace muster::app
