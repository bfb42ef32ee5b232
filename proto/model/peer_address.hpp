#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace muster::model {

/// The address of a node, from the configuration.
struct PeerAddress {
  std::string host;  ///< a name or an IP address, without brackets
  std::uint16_t port = 8761;

  bool operator==(const PeerAddress&) const = default;
};

/// Why a text is not the address of a node.
struct PeerAddressError {
  const char* reason = "";
};

/// The characters of a host name or an IPv4 address.
bool may_stand_in_host(char c);
/// Those of an IPv6 address, with the name of an interface.
bool may_stand_in_ipv6(char c);

/// Accepts `http://host:port`, with or without a path, `host:port` and `host`. An IPv6 address needs brackets.
std::variant<PeerAddress, PeerAddressError> parse_peer_address(std::string_view text);

/// Splits a list of addresses at its commas. Whole URLs may also have blanks or semicolons between them. Returns the
/// text as the only entry unless all parts are valid.
std::vector<std::string> split_peer_addresses(std::string_view text);

/// Returns the host as written in a URL: an IPv6 address gets brackets.
std::string host_in_url(const std::string& host);

}  // namespace muster::model
