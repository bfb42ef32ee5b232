#include "proto/model/ip_address.hpp"

#include <arpa/inet.h>

#include <algorithm>

#include "proto/model/number.hpp"

namespace muster::model {
namespace {

constexpr std::array<std::uint8_t, 12> mapped{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
constexpr unsigned mapped_bits = 96;

bool is_v4(const IpAddress& address) {
  return std::equal(mapped.begin(), mapped.end(), address.bytes.begin());
}

}  // namespace

std::optional<IpAddress> parse_ip_address(std::string_view text) {
  if (text.empty() || text.size() >= INET6_ADDRSTRLEN || text.find('\0') != std::string_view::npos) return std::nullopt;
  std::array<char, INET6_ADDRSTRLEN> terminated{};
  text.copy(terminated.data(), text.size());
  IpAddress address;
  std::copy(mapped.begin(), mapped.end(), address.bytes.begin());
  if (inet_pton(AF_INET, terminated.data(), &address.bytes[mapped.size()]) == 1) return address;
  if (inet_pton(AF_INET6, terminated.data(), address.bytes.data()) == 1) return address;
  return std::nullopt;
}

std::string to_string(const IpAddress& address) {
  char text[INET6_ADDRSTRLEN];
  if (!is_v4(address)) return inet_ntop(AF_INET6, address.bytes.data(), text, sizeof text);
  return inet_ntop(AF_INET, &address.bytes[mapped.size()], text, sizeof text);
}

bool is_loopback(const IpAddress& address) {
  if (is_v4(address)) return address.bytes[mapped.size()] == 127;
  IpAddress one;
  one.bytes.back() = 1;
  return address == one;
}

bool is_link_local_v6(const IpAddress& address) {
  return address.bytes[0] == 0xfe && (address.bytes[1] & 0xc0) == 0x80;
}

bool is_unspecified(const IpAddress& address) {
  const auto first = address.bytes.begin() + (is_v4(address) ? mapped.size() : 0);
  return std::all_of(first, address.bytes.end(), [](std::uint8_t byte) { return byte == 0; });
}

bool IpNetwork::contains(const IpAddress& address) const {
  const unsigned whole = prefix_bits / 8;
  if (!std::equal(first.bytes.begin(), first.bytes.begin() + whole, address.bytes.begin())) return false;
  const unsigned rest = prefix_bits % 8;
  return rest == 0 || ((first.bytes[whole] ^ address.bytes[whole]) >> (8 - rest)) == 0;
}

std::optional<IpNetwork> parse_ip_network(std::string_view text) {
  const auto slash = text.find('/');
  const auto first = parse_ip_address(text.substr(0, slash));
  if (!first) return std::nullopt;
  if (slash == std::string_view::npos) return IpNetwork{*first, 128};
  const bool v4 = text.substr(0, slash).find(':') == std::string_view::npos;
  const auto bits = parse_number<unsigned>(text.substr(slash + 1));
  if (!bits || *bits > (v4 ? 32U : 128U)) return std::nullopt;
  return IpNetwork{*first, *bits + (v4 ? mapped_bits : 0)};
}

std::string to_string(const IpNetwork& network) {
  IpAddress first = network.first;
  if (network.prefix_bits == 128) return to_string(first);
  const unsigned whole = network.prefix_bits / 8;
  first.bytes[whole] &= static_cast<std::uint8_t>(0xff00U >> (network.prefix_bits % 8));
  std::fill(first.bytes.begin() + whole + 1, first.bytes.end(), 0);
  return to_string(first) + "/" + std::to_string(network.prefix_bits - (is_v4(first) ? mapped_bits : 0));
}

bool is_within(std::string_view address, std::span<const IpNetwork> networks) {
  const auto parsed = parse_ip_address(address.substr(0, address.find('%')));
  if (!parsed) return false;
  const unsigned bits_min = is_v4(*parsed) ? mapped_bits : 0;
  return std::ranges::any_of(networks, [&, ip = *parsed](const IpNetwork& network) {
    return network.prefix_bits >= bits_min && network.contains(ip);
  });
}

}  // namespace muster::model
