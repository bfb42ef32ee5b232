#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "proto/dns/query.hpp"
#include "proto/model/ip_address.hpp"
#include "server/api/http/roles.hpp"

namespace muster::api::dns {

struct Settings {
  std::vector<model::IpNetwork> allow;
  /// If set, only the services that these roles could register have names.
  std::optional<Roles> services;
  std::uint32_t ttl_s = 5;
  std::uint32_t negative_ttl_s = 1;
  std::size_t udp_bytes = muster::dns::udp_bytes_max;
  /// The namespace and group whose services have their bare names in the registry, in lower case.
  std::string shared_namespace = "public";
  std::string shared_group = "default_group";
  std::string datacenter = {};  ///< if it is not empty, Consul's zone is served too
  /// The name of that zone, in lower case and without a final dot. It must not change.
  std::string consul_domain = "consul";
  /// Where clients reach Consul's API at this node.
  std::optional<model::IpAddress> consul_address = {};
  std::uint16_t consul_port = 0;

  bool shows(const std::string& service) const { return !services || services->allow(Role::register_, service); }
};

}  // namespace muster::api::dns
