#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace muster::model {

/// [SCHEME://][USER_INFO@]HOST[:PORT][REST]. The views point into the text, and nothing is decoded.
struct UrlParts {
  std::string scheme;  ///< in lower case
  std::string_view user_info;
  std::string_view host;   ///< without brackets
  std::uint16_t port = 0;  ///< if the text has none: 80 for HTTP, 443 for HTTPS, and otherwise 0
  std::string_view rest;   ///< the path and the query, without a fragment

  bool is_http() const { return scheme == "http" || scheme == "https"; }
};

/// Returns nothing if the port is not a number from 1 to 65535.
std::optional<UrlParts> split_url(std::string_view text);

}  // namespace muster::model
