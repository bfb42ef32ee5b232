#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "server/api/dns/settings.hpp"
#include "server/api/dns/targets.hpp"

namespace muster::api::dns {

/// What Consul calls a node. muster knows it only through its instances.
struct Host {
  static constexpr std::size_t instances_max = 64;

  std::vector<Target> targets;  ///< of its first `instances_max` instances, whatever their status; without ports
  bool exists = false;          ///< also true if the name is only the parent of a host's name
};

/// Finds the instances that have this address, host name or name of a node. Each segment keeps an index in `slot`, so
/// it takes O(segments). The result points into `registry`.
Host find_host(std::string_view name, const core::RegistryView& registry, std::size_t slot, const Settings& settings);

}  // namespace muster::api::dns
