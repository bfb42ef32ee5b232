#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "server/net/peers/status.hpp"

namespace muster::app {

/// Estimates how many other nodes the list names. A node that has answered counts once, however many addresses it has.
/// An address where no node has answered counts as one node. If a name has IPv4 and IPv6 addresses and nodes answer
/// only on one family, the addresses of the other family do not count. Discovered addresses count if a node has
/// answered there. Names that share their addresses may lead through a proxy, so each counts as a node, except the name
/// in `own_url`.
std::size_t expected_nodes(const std::vector<net::PeerAddressStatus>& addresses,
                           const std::vector<net::PeerEndpointStatus>& discovered = {},
                           const std::string& own_url = {});

/// Like expected_nodes(), but without the addresses that refuse connections.
std::size_t nodes_that_may_run(net::PeersStatus status, const std::string& own_url = {});

}  // namespace muster::app
