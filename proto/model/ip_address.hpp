#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace muster::model {

/// An IP address. An IPv4 address is kept in its IPv4-mapped form (::ffff:10.0.0.7), so that both spellings are equal.
struct IpAddress {
  std::array<std::uint8_t, 16> bytes{};

  bool operator==(const IpAddress&) const = default;
};

/// Returns nothing if the text is not an IP address. Brackets, ports and scope ids ("%eth0") are not part of one.
std::optional<IpAddress> parse_ip_address(std::string_view text);

/// Writes an IPv4 address as IPv4, however it was spelled, and an IPv6 address in its shortest form.
std::string to_string(const IpAddress& address);

/// Whether the address is in 127.0.0.0/8, or is ::1.
bool is_loopback(const IpAddress& address);

/// Whether the address is in fe80::/10. Such an address is valid on one link only.
bool is_link_local_v6(const IpAddress& address);

/// Whether the address is 0.0.0.0 or ::. A server can listen on these, but no client can connect to them.
bool is_unspecified(const IpAddress& address);

/// The host without the brackets that an IPv6 address has in a URL. The result points into `host`.
constexpr std::string_view without_brackets(std::string_view host) {
  return host.starts_with('[') && host.ends_with(']') ? host.substr(1, host.size() - 2) : host;
}

/// All addresses that begin with the same bits.
struct IpNetwork {
  IpAddress first;
  unsigned prefix_bits = 128;  ///< how many of the 128 bits of `IpAddress` are the same

  bool contains(const IpAddress& address) const;
};

/// Reads "10.0.0.0/8", "2001:db8::/32", or one address. Returns nothing for other texts.
std::optional<IpNetwork> parse_ip_network(std::string_view text);

/// Writes the same text for all spellings of a network: "10.0.0.0/8", or "10.0.0.7" for one address.
std::string to_string(const IpNetwork& network);

/// Whether `address` is an IP address within one of the networks. It may have a scope id. A network of IPv6, even ::/0,
/// has no IPv4 address.
bool is_within(std::string_view address, std::span<const IpNetwork> networks);

}  // namespace muster::model
