#include "tests/sim/cluster/callers/nodes.hpp"

#include <algorithm>
#include <utility>

namespace muster::sim::callers {

std::string Host::address() const {
  const std::size_t network = 10 * static_cast<std::size_t>(role) + zone;
  return "10." + std::to_string(network) + '.' + std::to_string(rack) + '.' +
         std::to_string(address_of.value_or(number) + 1);
}

Nodes::Nodes(const ClusterOptions& options)
    : cluster_(options), doors_(options.machines), stops_(options.machines), pauses_(options.machines) {
  for (auto& door : doors_) door.emplace();
  update_doors();
}

Path Nodes::path(const Host& from, const Host& to) const {
  Path worst = Path::open;
  for (const auto& [number, obstacle] : obstacles_) worst = std::max(worst, obstacle(from, to));
  return worst;
}

std::uint64_t Nodes::block(Obstacle obstacle) {
  obstacles_.emplace(++last_obstacle_, std::move(obstacle));
  update_links();
  return last_obstacle_;
}

void Nodes::unblock(std::uint64_t number) {
  obstacles_.erase(number);
  update_links();
}

void Nodes::update_links() {
  cluster_.heal_all();
  for (std::size_t from = 0; from < size(); ++from)
    for (std::size_t to = 0; to < size(); ++to)
      if (from != to && path(host(from), host(to)) != Path::open) cluster_.cut(from, to);
}

void Nodes::update_doors() {
  for (std::size_t node = 0; node < size(); ++node) {
    if (!machine(node).answers()) continue;
    const bool isolated = machine(node).node().gauges().announces_isolation;
    door(node).set(isolated, size() - 1, isolated ? silent_peers(node) : 0);
  }
  schedule().after(200ms, [this] { update_doors(); });
}

std::size_t Nodes::silent_peers(std::size_t node) {
  const std::vector<core::PeerView> views = machine(node).node().peers(machine(node).now());
  std::size_t count = 0;
  for (std::size_t peer = 0; peer < size(); ++peer) {
    const bool reachable = std::ranges::any_of(
        views, [&](const core::PeerView& view) { return view.reachable && view.origin == machine(peer).origin(); });
    const bool refuses = !machine(peer).alive() && path(host(node), host(peer)) == Path::open;
    if (peer != node && !reachable && !refuses) ++count;
  }
  return count;
}

void Nodes::stop(std::size_t node) {
  if (stops_[node]++ == 0) machine(node).kill();
}

void Nodes::start(std::size_t node, DiskFate fate) {
  if (--stops_[node] > 0) return;
  doors_[node].emplace();
  machine(node).start(fate);
}

void Nodes::pause(std::size_t node) {
  ++pauses_[node];
  machine(node).pause();
}

void Nodes::resume(std::size_t node) {
  if (--pauses_[node] == 0) machine(node).resume();
}

}  // namespace muster::sim::callers
