#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "config/endpoint.hpp"
#include "config/key_table.hpp"

namespace muster::parts::nacos {

struct Settings {
  std::string listen;
  std::string default_namespace = "public";
  std::string default_group = "DEFAULT_GROUP";
  std::size_t connection_instances = 10'000;
  std::size_t connection_subscriptions = 10'000;
  std::size_t subscriptions = 500'000;
};

inline constexpr std::string_view listen_key = "nacos.listen";
/// Clients add it to the port that they are given.
inline constexpr std::uint16_t grpc_port_offset = 1000;

inline const char* refuse_listen(std::string_view text) {
  const auto endpoint = config::parse_endpoint(text);
  if (text.empty() || (endpoint && endpoint->port <= 65'535 - grpc_port_offset)) return nullptr;
  return "must be HOST:PORT, such as \"0.0.0.0:8848\", with a port of at most 64535, since gRPC uses it plus 1000";
}

inline const char* refuse_scope(std::string_view text) {
  if (text.find("@@") != std::string_view::npos) return "must not contain @@";
  return config::refuse_control(text);
}

using config::cluster_wide, config::key, config::million, config::Reload;

inline constexpr config::Key keys[] = {
    key<&Settings::listen>(listen_key, Reload::no, {0, 300}, refuse_listen),
    cluster_wide(key<&Settings::default_namespace>("nacos.default_namespace", Reload::no, {0, 255}, refuse_scope)),
    cluster_wide(key<&Settings::default_group>("nacos.default_group", Reload::no, {0, 255}, refuse_scope)),
    key<&Settings::connection_instances>("nacos.connection_instances", Reload::yes, {1, million}),
    key<&Settings::connection_subscriptions>("nacos.connection_subscriptions", Reload::yes, {1, million}),
    key<&Settings::subscriptions>("nacos.subscriptions", Reload::yes, {1, 100 * million}),
};

}  // namespace muster::parts::nacos
