#include "proto/model/url_parts.hpp"

#include <charconv>

#include "proto/model/ascii.hpp"
#include "proto/model/ip_address.hpp"

namespace muster::model {

std::optional<UrlParts> split_url(std::string_view text) {
  UrlParts out;
  text = text.substr(0, text.find('#'));
  if (const std::size_t end = text.find("://"); end < text.find_first_of("/?")) {
    out.scheme = to_lower(text.substr(0, end));
    text.remove_prefix(end + 3);
  }
  if (out.is_http()) out.port = out.scheme == "https" ? 443 : 80;
  std::string_view host = text.substr(0, text.find_first_of("/?"));
  out.rest = text.substr(host.size());
  if (const std::size_t at = host.rfind('@'); at != std::string_view::npos) {
    out.user_info = host.substr(0, at);
    host.remove_prefix(at + 1);
  }
  if (const std::size_t colon = host.rfind(':'); colon != std::string_view::npos && !host.ends_with(']')) {
    const auto [end, error] = std::from_chars(host.data() + colon + 1, host.data() + host.size(), out.port);
    if (error != std::errc() || end != host.data() + host.size() || out.port == 0) return std::nullopt;
    host = host.substr(0, colon);
  }
  out.host = without_brackets(host);
  return out;
}

}  // namespace muster::model
