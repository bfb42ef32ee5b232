#include "tests/sim/cluster/healing/faults.hpp"

namespace muster::sim::healing {
namespace {

void announce(Site& site, const std::string& what, Time length) {
  site.tell("FAULT until " + std::to_string((site.now() + length) / 1ms) + ": " + what);
}

void stop_node(Site& site, std::size_t node, DiskFate fate, Time length) {
  if (!site.daemon(node)) return;
  announce(site, "node " + std::to_string(node) + " is down", length);
  site.kill(node, site.random().permille(300));
  site.after(length, [&site, node, fate] { site.start(node, fate); });
}

void cut_link(Site& site, std::size_t from, std::size_t to, Time length) {
  site.cluster().cut(from, to);
  site.after(length, [&site, from, to] { site.cluster().heal(from, to); });
}

void cut_off_host(Site& site, const std::string& host, Time length) {
  announce(site, host + " has no network", length);
  for (const std::size_t node : site.cluster().members()) site.block(host, node, length);
}

/// Each of the hosts reaches only one side.
void split(Site& site, const std::vector<std::string>& hosts, Time length) {
  const std::vector<std::size_t> nodes = site.cluster().members();
  std::set<std::size_t> side{site.any_node()};
  if (nodes.size() > 3) side.insert(site.any_node());
  std::string names;
  for (const std::size_t inside : side) {
    names += " node " + std::to_string(inside);
    for (const std::size_t node : nodes)
      if (!side.contains(node)) cut_link(site, inside, node, length), cut_link(site, node, inside, length);
  }
  for (const std::string& host : hosts) {
    const bool is_inside = site.random().permille(400);
    if (is_inside) names += ' ' + host;
    for (const std::size_t node : nodes)
      if (side.contains(node) != is_inside) site.block(host, node, length);
  }
  announce(site, (hosts.empty() ? "peers cannot reach" : "a partition cuts off") + names, length);
}

}  // namespace

void disturb_nodes(Site& site, Time length) {
  using enum DiskFate;
  const std::size_t node = site.any_node();
  Machine& machine = site.cluster().machine(node);
  switch (site.random().below(5)) {
    case 0:
      for (const std::size_t each : site.cluster().members()) stop_node(site, each, newest, site.any_time(0s, length));
      return;
    case 1:
    case 2:
      announce(site, "node " + std::to_string(node) + " is paused", length);
      machine.pause();
      return site.after(length, [&machine] { machine.resume(); });
    default:
      return stop_node(site, node, site.random().pick<DiskFate>({newest, newest, newest, stale, torn}), length);
  }
}

void disturb_network(Site& site, const std::vector<std::string>& hosts, Time length) {
  Cluster& cluster = site.cluster();
  const std::size_t from = site.any_node(), to = site.any_node();
  const std::string link = "the link from node " + std::to_string(from) + " to " + std::to_string(to);
  switch (site.random().below(9)) {
    case 0:
      announce(site, link + " is cut", length);
      return cut_link(site, from, to, length);
    case 1:
      announce(site, link + " is slow", length);
      cluster.slow(from, to, site.any_time(100ms, 3s));
      return site.after(length, [&cluster, from, to] { cluster.slow(from, to, 0s); });
    case 2:
      announce(site, "links lose, repeat and reorder messages", length);
      cluster.set_wire({.delay_max = 300ms, .loss_permille = 100, .duplicate_permille = 100});
      return site.after(length, [&cluster] { cluster.set_wire({}); });
    case 3:
      return cut_off_host(site, site.random().pick(hosts), length);
    case 4:
    case 5:
      return split(site, hosts, length);
    default:
      return split(site, {}, length);
  }
}

void disturb_reader(Site& site, Reader& reader, Time length) {
  switch (site.random().below(5)) {
    case 0:
      announce(site, reader.name + " is paused", length);
      return reader.client.pause(length);
    case 1:
      return cut_off_host(site, reader.client.address(), length);
    case 2:
      length = std::min<Time>(length, interval);
      announce(site, reader.name + " gets no responses", length);
      return reader.client.lose_responses(length);
    case 3:
      announce(site, reader.name + " moves", 0s);
      return reader.client.fail();
    default:
      return reader.drop_an_update(length);
  }
}

void overload_nodes(Site& site, Time length) {
  announce(site, "the nodes are overloaded", length);
  for (const std::size_t node : site.cluster().members())
    if (site.daemon(node)) site.daemon(node)->overload(length);
}

void disturb_disks(Site& site, Time length) {
  for (const std::size_t node : site.cluster().members()) {
    if (site.random().permille(400)) continue;
    announce(site, "the disk of node " + std::to_string(node) + " fails or hangs", length);
    Machine& machine = site.cluster().machine(node);
    machine.set_disk_health(site.random().permille(500) ? DiskHealth::fails : DiskHealth::hangs);
    site.after(length, [&machine] { machine.set_disk_health(DiskHealth::works); });
  }
}

void drop_large_packets(Site& site, Time length) {
  Cluster& cluster = site.cluster();
  const std::size_t to = site.any_node();
  announce(site, "large messages to node " + std::to_string(to) + " stall their links", length);
  for (const std::size_t from : cluster.members()) {
    cluster.limit_size(from, to, 400);
    site.after(length, [&cluster, from, to] { cluster.limit_size(from, to, SIZE_MAX); });
  }
}

void destroy_all_disks(Site& site, Time length) {
  for (const std::size_t node : site.cluster().members())
    stop_node(site, node, DiskFate::fresh, site.any_time(0s, length));
}

void destroy_node(Site& site, Time length) {
  const std::size_t node = site.any_node();
  if (site.random().permille(700)) return stop_node(site, node, DiskFate::fresh, length);
  announce(site, "node " + std::to_string(node) + " is replaced", 0s);
  site.replace(node);
}

}  // namespace muster::sim::healing
