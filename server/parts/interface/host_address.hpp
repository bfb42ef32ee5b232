#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/settings.hpp"
#include "proto/model/ip_address.hpp"

namespace muster::parts {

struct InterfaceAddress {
  std::string interface;
  model::IpAddress address;
  bool is_ipv4 = true;
};
/// The addresses of this host that other hosts can use. Empty if a sandbox hides them.
std::vector<InterfaceAddress> interface_addresses();

/// The IP address at which other hosts reach this one, for a part that listens at the address `listen_host`.
///
/// It is `listen_host`, or else that of `listen`, unless these are localhost or stand for every address. Then it is the
/// address of an interface: one that `cluster.advertise_url` or `cluster.peers` has, or else that of the default route,
/// or else the first. It is localhost if the node listens only there. Returns nothing if the host has no other
/// address, or a sandbox hides them.
std::optional<std::string> host_address(const config::Settings& settings, const std::string& listen_host);

}  // namespace muster::parts
