#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/endpoint.hpp"
#include "config/key_table.hpp"
#include "proto/dns/query.hpp"
#include "proto/model/ip_address.hpp"
#include "server/api/http/roles.hpp"

namespace muster::parts::dns {

struct Settings {
  std::string listen;
  config::Texts allow{"127.0.0.0/8", "::1"};
  config::Texts services{"*"};
  std::uint32_t ttl_s = 5;
  std::uint32_t negative_ttl_s = 1;
  std::size_t udp_bytes = muster::dns::udp_bytes_max;
};

inline constexpr std::string_view listen_key = "dns.listen";

inline const char* refuse_listen(std::string_view text) {
  return text.empty() || config::parse_endpoint(text) ? nullptr : "must be HOST:PORT, such as \"127.0.0.1:8600\"";
}

inline const char* refuse_network(std::string_view text) {
  return model::parse_ip_network(text) ? nullptr : "must be an IP address or a network, such as \"10.0.0.0/8\"";
}

/// Patterns of services are those of the role `register`.
inline bool add_pattern(api::Roles& roles, std::string_view pattern) {
  return roles.add("register:" + std::string(pattern));
}

inline const char* refuse_pattern(std::string_view text) {
  api::Roles roles;
  return add_pattern(roles, text) ? nullptr : "must be the name of a service, in which * stands for any text";
}

using config::key, config::Reload;

inline constexpr config::Key keys[] = {
    key<&Settings::listen>(listen_key, Reload::no, {0, 300}, refuse_listen),
    key<&Settings::allow>("dns.allow", Reload::yes, {0, 64}, refuse_network),
    key<&Settings::services>("dns.services", Reload::yes, {0, 256}, refuse_pattern),
    key<&Settings::ttl_s>("dns.ttl_s", Reload::yes, {0, 3600}),
    key<&Settings::negative_ttl_s>("dns.negative_ttl_s", Reload::yes, {0, 3600}),
    key<&Settings::udp_bytes>("dns.udp_bytes", Reload::yes,
                              {muster::dns::plain_udp_bytes_max, muster::dns::udp_bytes_max}),
};

}  // namespace muster::parts::dns
