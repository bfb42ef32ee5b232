#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "proto/model/ip_address.hpp"
#include "server/api/http/roles.hpp"

namespace muster::api::dns {

struct Settings {
  std::vector<model::IpNetwork> allow;
  /// If set, only the services that these roles could register have names.
  std::optional<Roles> services;
  std::uint32_t ttl_s = 5;
  std::uint32_t negative_ttl_s = 1;
  /// The namespace and group whose services have their bare names in the registry, in lower case.
  std::string shared_namespace = "public";
  std::string shared_group = "default_group";
  std::string datacenter = {};  ///< if it is not empty, the zone `consul` is served too
};

}  // namespace muster::api::dns
