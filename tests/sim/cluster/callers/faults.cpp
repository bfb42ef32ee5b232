#include "tests/sim/cluster/callers/faults.hpp"

#include <algorithm>
#include <memory>
#include <ostream>
#include <utility>

#include "tests/sim/cluster/callers/judge.hpp"

namespace muster::sim::callers {
namespace {

std::string named(const Instances& instances) {
  std::string out = "instances";
  for (std::size_t i = 0; i < instances.size(); ++i)
    if (instances[i]) out += ' ' + std::to_string(i);
  return out;
}

std::string named(Path path) {
  return path == Path::silent ? "dropped" : path == Path::no_route ? "not routed" : "rejected";
}

bool is_among(const Host& host, const Instances& instances) {
  return host.role == Role::instance && instances[host.number];
}

std::function<void()> for_each(Site& site, const Instances& instances, void (Instance::*action)()) {
  return [&site, instances, action] {
    for (Instance& instance : site.instances())
      if (instances[instance.host().number]) (instance.*action)();
  };
}

}  // namespace

Faults::Faults(Site& site, Time from, Time length, std::ostream* story)
    : site_(site), begin_(site.nodes().now() + from), length_(length), story_(story) {}

Faults Faults::part(Time from, Time length) const {
  Faults out = *this;
  out.begin_ += from;
  out.length_ = length;
  return out;
}

void Faults::during(const std::string& what, std::function<void()> begin, std::function<void()> end) const {
  if (story_)
    *story_ << "from " << in_seconds(begin_) << " to " << in_seconds(begin_ + length_) << ": " << what << '\n';
  site_.nodes().schedule().at(begin_, std::move(begin));
  site_.nodes().schedule().at(begin_ + length_, std::move(end));
}

void Faults::block(const std::string& what, Obstacle obstacle) const {
  const auto number = std::make_shared<std::uint64_t>();
  Nodes& nodes = site_.nodes();
  during(
      what, [&nodes, number, obstacle = std::move(obstacle)] { *number = nodes.block(obstacle); },
      [&nodes, number] { nodes.unblock(*number); });
}

void Faults::separate(const std::string& what, const std::function<bool(const Host&)>& inside) const {
  block(what,
        [inside](const Host& from, const Host& to) { return inside(from) == inside(to) ? Path::open : Path::silent; });
}

void Faults::cut_power(std::size_t zone) const {
  block("zone " + std::to_string(zone) + " has no power", [zone](const Host& from, const Host& to) {
    return from.zone == zone || to.zone == zone ? Path::silent : Path::open;
  });
  for (std::size_t node = zone; node < site_.nodes().size(); node += zones) power_off_node(node);
  Instances instances;
  for (const Instance& instance : site_.instances()) instances[instance.host().number] = instance.host().zone == zone;
  kill(instances);
  for (Caller& caller : site_.callers())
    if (caller.host().zone == zone) site_.nodes().schedule().at(begin_, [&caller] { caller.power_off(); });
}

void Faults::stop_node(std::size_t node, DiskFate fate) const {
  Nodes& nodes = site_.nodes();
  during(
      "node " + std::to_string(node) + (fate == DiskFate::newest ? " is down" : " is down, and loses its data"),
      [&nodes, node] { nodes.stop(node); }, [&nodes, node, fate] { nodes.start(node, fate); });
}

/// Cluster closes the links of a killed process at once. So the process only stands still until they have timed out.
void Faults::power_off_node(std::size_t node) const {
  separate("node " + std::to_string(node) + " has no power",
           [node](const Host& host) { return host.role == Role::node && host.number == node; });
  const Time unnoticed = std::min<Time>(WireOptions{}.gives_up_after + 200ms, length_ / 2);
  part(unnoticed, length_ - unnoticed).stop_node(node, DiskFate::newest);
  part(0s, unnoticed).pause_node(node);
}

void Faults::pause_node(std::size_t node) const {
  Nodes& nodes = site_.nodes();
  during(
      "node " + std::to_string(node) + " is paused", [&nodes, node] { nodes.pause(node); },
      [&nodes, node] { nodes.resume(node); });
}

void Faults::cut_from_peers(std::size_t node) const {
  block("node " + std::to_string(node) + " is cut off from its peers", [node](const Host& from, const Host& to) {
    const bool is_link = from.role == Role::node && to.role == Role::node;
    return is_link && (from.number == node || to.number == node) ? Path::silent : Path::open;
  });
}

void Faults::block_renewals(const Instances& instances, Path path) const {
  block("renewals are " + named(path) + " for " + named(instances),
        [=](const Host& from, const Host&) { return is_among(from, instances) ? path : Path::open; });
}

void Faults::block_probes(const Instances& instances, Path path) const {
  block("probes are " + named(path) + " for " + named(instances), [=](const Host& from, const Host& to) {
    return from.role == Role::node && is_among(to, instances) ? path : Path::open;
  });
}

void Faults::kill(const Instances& instances) const {
  during(named(instances) + (for_good ? " are killed for good" : " are killed"),
         for_each(site_, instances, &Instance::kill),
         for_each(site_, for_good ? Instances{} : instances, &Instance::start));
}

void Faults::vanish(const Instances& instances) const {
  const Faults gone = part(0s, for_good ? Time{24h} : length_);
  gone.separate("the hosts are gone of " + named(instances),
                [instances](const Host& host) { return is_among(host, instances); });
  kill(instances);
}

void Faults::freeze(const Instances& instances) const {
  during(named(instances) + " are frozen", for_each(site_, instances, &Instance::freeze),
         for_each(site_, instances, &Instance::thaw));
}

void Faults::kill_containers(const Instances& instances, Time refusing, Path afterwards) const {
  part(0s, 24h).kill(instances);
  part(refusing, 24h)
      .block((afterwards == Path::silent ? "nothing answers for " : "no route leads to ") + named(instances),
             [=](const Host&, const Host& to) { return is_among(to, instances) ? afterwards : Path::open; });
}

void Faults::reuse_addresses(const Instances& instances, std::size_t service) const {
  at_beginning('s' + std::to_string(service) + " gets the addresses of " + named(instances), [=](Site& site) {
    for (std::size_t i = 0; i < instances.size(); ++i)
      if (instances[i]) site.deploy_at(service, site.instances()[i].host());
  });
}

void Faults::at_beginning(const std::string& what, std::function<void(Site&)> action) const {
  if (story_) *story_ << "at " << in_seconds(begin_) << ": " << what << '\n';
  site_.nodes().schedule().at(begin_, [&site = site_, action = std::move(action)] { action(site); });
}

void Faults::replace(std::size_t service) const {
  if (story_) *story_ << "from " << in_seconds(begin_) << ": s" << service << " is deployed again\n";
  const Instances old = site_.members(service);
  const Time step = length_ / static_cast<int>(old.count());
  Time at = begin_;
  for (Instance& instance : site_.instances()) {
    if (!old[instance.host().number]) continue;
    site_.nodes().schedule().at(std::exchange(at, at + step), [&site = site_, &instance, service] {
      if (!instance.serves()) return;
      site.deploy(service, instance.host().zone);
      site.nodes().schedule().after(site.interval(), [&instance] {
        if (instance.serves()) instance.leave();
      });
    });
  }
}

}  // namespace muster::sim::callers
