#include "proto/model/peer_address.hpp"

#include <algorithm>

#include "proto/model/ascii.hpp"
#include "proto/model/url_parts.hpp"

namespace muster::model {
namespace {

constexpr std::size_t peer_name_bytes_max = 253;  // the limit of DNS
constexpr std::size_t peer_ipv6_bytes_max = 64;   // with the name of an interface

/// Returns null if the host is valid.
const char* peer_host_problem(std::string_view host, bool ipv6) {
  if (host.empty()) return "it has no host";
  if (!ipv6 && host.contains(':'))
    return "an IPv6 address needs brackets";  // its last group could be meant as the port
  if (host.size() > (ipv6 ? peer_ipv6_bytes_max : peer_name_bytes_max)) return "its host is too long";
  if (!std::all_of(host.begin(), host.end(), ipv6 ? may_stand_in_ipv6 : may_stand_in_host))
    return "its host contains invalid characters";
  if (ipv6 && host.find(':') == std::string_view::npos) return "only an IPv6 address may have brackets";
  return nullptr;
}

/// Returns no parts if one is not valid.
std::vector<std::string> valid_peers_between(std::string_view text, std::string_view separators) {
  std::vector<std::string> out;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(separators), text.size());
    const std::string_view part = trimmed(text.substr(0, end), white_space);
    text.remove_prefix(std::min(text.size(), end + 1));
    if (part.empty()) continue;
    if (std::holds_alternative<PeerAddressError>(parse_peer_address(part))) return {};
    out.emplace_back(part);
  }
  return out;
}

}  // namespace

bool may_stand_in_host(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '_';
}

bool may_stand_in_ipv6(char c) {
  return may_stand_in_host(c) || c == ':' || c == '%';
}

std::vector<std::string> split_peer_addresses(std::string_view text) {
  std::vector<std::string> out;
  if (text.find(',') != std::string_view::npos) out = valid_peers_between(text, ",");
  if (out.empty() && text.find("://") != text.rfind("://")) out = valid_peers_between(text, ",; \t\r\n");
  if (out.empty()) out.emplace_back(text);
  return out;
}

std::variant<PeerAddress, PeerAddressError> parse_peer_address(std::string_view text) {
  const auto url = split_url(text);
  if (!url) return PeerAddressError{url.error()};
  const std::string_view path(url->authority.data() + url->authority.size(), text.data() + text.size());
  // A path with another URL is a list with a mistake. Ignoring that path would hide it.
  if ((!url->scheme.empty() && !url->is_http()) || path.contains("://"))
    return PeerAddressError{"only http:// and https:// URLs are supported"};
  if (!url->user_info.empty()) return PeerAddressError{"a user name is not supported"};
  if (!path.empty() && !path.starts_with('/')) return PeerAddressError{"its host contains invalid characters"};
  if (const char* problem = peer_host_problem(url->host, url->authority.starts_with('[')))
    return PeerAddressError{problem};
  PeerAddress out{.host = std::string(url->host)};
  if (url->has_port) out.port = url->port;
  return out;
}

std::string host_in_url(const std::string& host) {
  return host.find(':') == std::string::npos ? host : "[" + host + "]";
}

}  // namespace muster::model
