#include "config/endpoint.hpp"

#include <algorithm>

#include "proto/model/number.hpp"
#include "proto/model/peer_address.hpp"

namespace muster::config {
namespace {

bool is_host(std::string_view host) {
  return !host.empty() && host.size() <= 253 && std::ranges::all_of(host, model::may_stand_in_host);
}

bool is_ipv6(std::string_view host) {
  if (host.find(':') == std::string_view::npos || host.size() > 64) return false;
  return std::ranges::all_of(host, model::may_stand_in_ipv6);
}

}  // namespace

std::optional<Endpoint> parse_endpoint(std::string_view text) {
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  std::string_view host = text.substr(0, colon);
  const auto port = model::parse_number<std::uint16_t>(text.substr(colon + 1));
  if (!port) return std::nullopt;
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
    if (!is_ipv6(host)) return std::nullopt;
  } else if (!is_host(host)) {
    return std::nullopt;
  }
  return Endpoint{std::string(host), *port};
}

}  // namespace muster::config
