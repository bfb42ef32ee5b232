#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "proto/model/ascii.hpp"
#include "proto/model/number.hpp"

namespace muster::model {

/// [SCHEME://][USER_INFO@]HOST[:PORT][REST]. The views point into the text, and nothing is decoded.
struct UrlParts {
  std::string scheme;  ///< in lower case
  std::string_view user_info;
  std::string_view authority;  ///< HOST[:PORT], as it was written
  std::string_view host;       ///< without brackets
  bool has_port = false;
  std::uint16_t port = 0;  ///< if the text has none: 80 for HTTP, 443 for HTTPS, and otherwise 0
  std::string_view rest;   ///< the path and the query, without a fragment

  bool is_http() const { return scheme == "http" || scheme == "https"; }
};

/// Fails only if the host cannot be told from a valid port, and says why. It is inline for the client library.
///
/// We do not use Boost.URL, since it refuses what people write and Consul accepts: `10.0.0.1:80`, `[fe80::1%eth0]`, and
/// blanks, braces or bars in a path. Escaping those first needs the same search for the host.
inline std::expected<UrlParts, const char*> split_url(std::string_view text) {
  UrlParts out;
  text = text.substr(0, text.find('#'));
  if (const std::size_t end = text.find("://"); end > 0 && end < text.find_first_of("/?")) {
    out.scheme = to_lower(text.substr(0, end));
    text.remove_prefix(end + 3);
  }
  out.authority = text.substr(0, text.find_first_of("/?"));
  out.rest = text.substr(out.authority.size());
  if (const std::size_t at = out.authority.rfind('@'); at != std::string_view::npos) {
    out.user_info = out.authority.substr(0, at);
    out.authority.remove_prefix(at + 1);
  }
  const bool bracketed = out.authority.starts_with('[');
  if (bracketed && !out.authority.contains(']'))
    return std::unexpected("the bracket of the IPv6 address is not closed");
  out.host = out.authority.substr(0, bracketed ? out.authority.find(']') + 1 : out.authority.rfind(':'));
  const std::string_view port = out.authority.substr(out.host.size());
  if (bracketed) out.host = out.host.substr(1, out.host.size() - 2);
  if (out.is_http()) out.port = out.scheme == "https" ? 443 : 80;
  if (port.empty()) return out;
  if (!port.starts_with(':')) return std::unexpected("only a colon and the port may follow the bracket");
  out.has_port = true;
  out.port = parse_number<std::uint16_t>(port.substr(1)).value_or(0);
  if (out.port != 0) return out;
  return std::unexpected(!bracketed && out.host.contains(':') ? "an IPv6 address needs brackets"
                                                              : "its port is not a number from 1 to 65535");
}

}  // namespace muster::model
