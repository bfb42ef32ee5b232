#include "proto/model/peer_address.hpp"

#include <algorithm>
#include <charconv>

#include "proto/model/ascii.hpp"

namespace muster::model {
namespace {

constexpr std::size_t peer_name_bytes_max = 253;  // the limit of DNS
constexpr std::size_t peer_ipv6_bytes_max = 64;   // with the name of an interface

/// Returns null if the host is valid.
const char* peer_host_problem(std::string_view host, bool ipv6) {
  if (host.empty()) return "it has no host";
  if (host.size() > (ipv6 ? peer_ipv6_bytes_max : peer_name_bytes_max)) return "its host is too long";
  if (!std::all_of(host.begin(), host.end(), ipv6 ? may_stand_in_ipv6 : may_stand_in_host))
    return "its host contains invalid characters";
  if (ipv6 && host.find(':') == std::string_view::npos) return "only an IPv6 address may have brackets";
  return nullptr;
}

/// Parses the part of a URL between the scheme and the path.
std::variant<PeerAddress, PeerAddressError> parse_peer_authority(std::string_view text) {
  if (text.find('@') != std::string_view::npos) return PeerAddressError{"a user name is not supported"};
  std::string_view host = text.substr(0, text.find(':'));
  std::string_view rest = text.substr(host.size());
  const bool bracketed = text.starts_with('[');
  if (bracketed) {
    const auto end = text.find(']');
    if (end == std::string_view::npos) return PeerAddressError{"the bracket of the IPv6 address is not closed"};
    host = text.substr(1, end - 1);
    rest = text.substr(end + 1);
  } else if (std::count(text.begin(), text.end(), ':') > 1) {
    return PeerAddressError{"an IPv6 address needs brackets"};  // its last group could be meant as the port
  }
  if (const char* problem = peer_host_problem(host, bracketed)) return PeerAddressError{problem};

  PeerAddress out;
  out.host = host;
  if (rest.empty()) return out;
  if (rest.front() != ':') return PeerAddressError{"only a colon and the port may follow the bracket"};
  const std::string_view port = rest.substr(1);
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), out.port);
  const bool is_number = error == std::errc{} && end == port.data() + port.size();
  if (is_number && out.port != 0) return out;
  return PeerAddressError{"its port is not a number from 1 to 65535", /*tolerated=*/is_number && port != "0"};
}

/// Returns no parts if one is not valid.
std::vector<std::string> valid_peers_between(std::string_view text, std::string_view separators) {
  std::vector<std::string> out;
  while (!text.empty()) {
    std::string_view part = text.substr(0, text.find_first_of(separators));
    text.remove_prefix(std::min(text.size(), part.size() + 1));
    constexpr std::string_view blanks = " \t\r\n";
    const auto begin = part.find_first_not_of(blanks);
    if (begin == std::string_view::npos) continue;
    part = part.substr(begin, part.find_last_not_of(blanks) - begin + 1);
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
  constexpr std::string_view scheme_end = "://";
  constexpr const char* only_http = "only http:// and https:// URLs are supported";
  if (const auto end = text.find(scheme_end); end != std::string_view::npos) {
    const std::string_view scheme = text.substr(0, end);
    if (!equal_ignoring_case(scheme, "http") && !equal_ignoring_case(scheme, "https"))
      return PeerAddressError{only_http};
    text.remove_prefix(end + scheme_end.size());
  }
  auto parsed = parse_peer_authority(text.substr(0, text.find('/')));
  if (text.find(scheme_end) == std::string_view::npos) return parsed;
  // The path has another URL, as in a list with commas. Ignoring that path would hide the mistake.
  const auto* error = std::get_if<PeerAddressError>(&parsed);
  return PeerAddressError{only_http, /*tolerated=*/error == nullptr || error->tolerated};
}

std::string host_in_url(const std::string& host) {
  return host.find(':') == std::string::npos ? host : "[" + host + "]";
}

}  // namespace muster::model
