#pragma once

#include <string>
#include <vector>

#include "tests/sim/cluster/healing/readers/reader.hpp"

// Each function draws a fault that begins now, and has ended after `length`.
namespace muster::sim::healing {

void disturb_nodes(Site& site, Time length);
/// `hosts` are the addresses of all clients.
void disturb_network(Site& site, const std::vector<std::string>& hosts, Time length);
/// All nodes count as overloaded, so they postpone deltas, and end no lease.
void overload_nodes(Site& site, Time length);
void disturb_disks(Site& site, Time length);
void drop_large_packets(Site& site, Time length);
void disturb_reader(Site& site, Reader& reader, Time length);
/// One node loses its disk, or is replaced. Call it only while other nodes have all its writes.
void destroy_node(Site& site, Time length);
void destroy_all_disks(Site& site, Time length);

}  // namespace muster::sim::healing
