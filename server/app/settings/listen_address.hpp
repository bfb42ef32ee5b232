#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

namespace muster::app {

/// Where to listen, as an IP address.
struct ListenAddress {
  std::string address;
  std::uint16_t port = 0;
  bool loopback = false;
};

/// Resolves `listen`, the value of the setting `key`. The second alternative describes the error. May block on the
/// system's resolver: use it at the start only.
std::variant<ListenAddress, std::string> resolve_listen(std::string_view key, const std::string& listen);

}  // namespace muster::app
