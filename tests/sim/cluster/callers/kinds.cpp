#include "tests/sim/cluster/callers/kinds.hpp"

#include <algorithm>
#include <string>
#include <vector>

// No expression here draws two random numbers, since compilers differ in the order of evaluation.
namespace muster::sim::callers {
namespace {

Time time_between(Random& random, Time low, Time high) {
  return Time{random.between(low.count(), high.count())};
}

std::size_t any_node(const Faults& faults, Random& random) {
  return random.below(faults.site().nodes().size());
}

bool is_node(const Host& host, std::size_t node) {
  return host.role == Role::node && host.number == node;
}

// --- which instances

using Choose = Instances (*)(const Faults& faults, Random& random);

Instances some_of(const Instances& all, std::size_t count, Random& random) {
  std::vector<std::size_t> numbers;
  for (std::size_t i = 0; i < all.size(); ++i)
    if (all[i]) numbers.push_back(i);
  random.shuffle(numbers);
  Instances out;
  for (std::size_t i = 0; i < count; ++i) out.set(numbers[i]);
  return out;
}

Instances one_instance(const Faults& faults, Random& random) {
  return some_of(faults.site().members(0), 1, random);
}

Instances part_of_service(const Faults& faults, Random& random) {
  const Instances& all = faults.site().members(0);
  const std::size_t percent = 10 + random.below(81);
  return some_of(all, std::max<std::size_t>(1, all.count() * percent / 100), random);
}

Instances whole_service(const Faults& faults, Random&) {
  return faults.site().members(0);
}

/// One subnet, or all subnets of a zone.
Instances subnet(const Faults& faults, Random& random) {
  const Host first = faults.site().instances().front().host();
  const bool whole_zone = random.permille(300);
  Instances out;
  for (const Instance& instance : faults.site().instances())
    out[instance.host().number] =
        instance.host().zone == first.zone && (whole_zone || instance.host().rack == first.rack);
  return out;
}

/// Enough for self-preservation in a large service, and few enough that it can do without them.
Instances minority(const Faults& faults, Random& random) {
  const Instances& all = faults.site().members(0);
  const std::size_t percent = 20 + random.below(31);
  return some_of(all, std::max<std::size_t>(1, all.count() * percent / 100), random);
}

Instances any_group(const Faults& faults, Random& random) {
  const std::vector choices{one_instance, part_of_service, whole_service, subnet};
  const auto choose = random.pick(choices);
  return choose(faults, random);
}

// --- faults of nodes

void zone_loses_power(const Faults& faults, Random& random) {
  faults.cut_power(Nodes::host(any_node(faults, random)).zone);
}

void node_dies(const Faults& faults, Random& random) {
  const std::size_t node = any_node(faults, random);
  random.permille(500) ? faults.power_off_node(node) : faults.stop_node(node, DiskFate::newest);
}

template <DiskFate fate>
void node_restarts(const Faults& faults, Random& random) {
  const std::size_t node = any_node(faults, random);
  faults.part(0s, time_between(random, 200ms, faults.site().lease())).stop_node(node, fate);
}

template <DiskFate fate>
void all_nodes_restart(const Faults& faults, Random& random) {
  const Time down = time_between(random, 200ms, faults.site().lease());
  for (std::size_t node = 0; node < faults.site().nodes().size(); ++node)
    faults.part(0s, down + time_between(random, 0s, 2s)).stop_node(node, fate);
}

void node_pauses(const Faults& faults, Random& random) {
  faults.pause_node(any_node(faults, random));
}

void node_stutters(const Faults& faults, Random& random) {
  const std::size_t node = any_node(faults, random);
  const Time stop = time_between(random, 300ms, 4s);
  for (Time at{0}; at < std::min<Time>(faults.length(), 90s); at += stop + 300ms)
    faults.part(at, stop).pause_node(node);
}

// --- faults of the network between nodes

void node_is_cut_off(const Faults& faults, Random& random) {
  faults.cut_from_peers(any_node(faults, random));
}

void all_links_fail(const Faults& faults, Random&) {
  for (std::size_t node = 0; node < faults.site().nodes().size(); ++node) faults.cut_from_peers(node);
}

void zone_is_cut_off(const Faults& faults, Random& random) {
  const std::size_t zone = random.below(zones);
  faults.separate("zone " + std::to_string(zone) + " is cut off",
                  [zone](const Host& host) { return host.zone == zone; });
}

void link_works_one_way(const Faults& faults, Random& random) {
  const std::size_t node = any_node(faults, random), next = (node + 1) % faults.site().nodes().size();
  faults.block("node " + std::to_string(node) + " cannot send to node " + std::to_string(next),
               [=](const Host& from, const Host& to) {
                 return is_node(from, node) && is_node(to, next) ? Path::silent : Path::open;
               });
}

// --- instances that serve, but cannot renew

template <Choose choose>
void cannot_renew(const Faults& faults, Random& random) {
  const Instances instances = choose(faults, random);
  faults.block_renewals(instances, random.permille(500) ? Path::silent : Path::rejected);
}

void renewals_come_and_go(const Faults& faults, Random& random) {
  const Instances instances = any_group(faults, random);
  const Time lease = faults.site().lease();
  for (Time at{0}; at < faults.length(); at += time_between(random, lease / 4, lease)) {
    const Time length = std::min(faults.length() - at, time_between(random, lease / 2, lease * 2));
    faults.part(at, length).block_renewals(instances, Path::rejected);
    at += length;
  }
}

// --- probes that mislead: callers reach instances that nodes do not

template <Path path, Choose choose = any_group>
void probes_mislead(const Faults& faults, Random& random) {
  const Instances instances = choose(faults, random);
  faults.block_renewals(instances, path);
  faults.block_probes(instances, path);
}

void nodes_lose_all_instances(const Faults& faults, Random&) {
  faults.block("no node reaches any instance", [](const Host& from, const Host& to) {
    return from.role == Role::caller || from.role == to.role ? Path::open : Path::silent;
  });
}

/// Callers still reach the node, and in half of the cases its peers do.
void node_loses_its_instances(const Faults& faults, Random& random) {
  const std::size_t node = any_node(faults, random);
  faults.block("node " + std::to_string(node) + " reaches no instance", [node](const Host& from, const Host& to) {
    const bool cut =
        (is_node(from, node) && to.role == Role::instance) || (from.role == Role::instance && is_node(to, node));
    return cut ? Path::silent : Path::open;
  });
  if (random.permille(500)) faults.cut_from_peers(node);
}

// --- instances that die

template <void (Faults::*fault)(const Instances&) const, Choose choose = any_group>
void instances_fail(const Faults& faults, Random& random) {
  (faults.*fault)(choose(faults, random));
}

// --- several things at once

void any_single_fault(const Faults& faults, Random& random);

void deployment_in_fault(const Faults& faults, Random& random) {
  any_single_fault(faults, random);
  faults.part(faults.length() / 4, faults.length() / 2).replace(0);
}

void two_faults(const Faults& faults, Random& random) {
  any_single_fault(faults, random);
  const Time later = random.permille(300) ? 0s : time_between(random, 0s, faults.length() / 2);
  any_single_fault(faults.part(later, time_between(random, faults.length() / 4, faults.length() - later)), random);
}

constexpr Kind all_kinds[] = {
    {"zone-loses-power", zone_loses_power},
    {"node-dies", node_dies},
    {"node-restarts", node_restarts<DiskFate::newest>},
    {"node-restarts-empty", node_restarts<DiskFate::fresh>},
    {"all-restart", all_nodes_restart<DiskFate::newest>},
    {"all-restart-empty", all_nodes_restart<DiskFate::fresh>},
    {"node-pauses", node_pauses},
    {"node-stutters", node_stutters},
    {"node-cut-off", node_is_cut_off},
    {"all-links-fail", all_links_fail},
    {"zone-cut-off", zone_is_cut_off},
    {"one-way-link", link_works_one_way},
    {"one-cannot-renew", cannot_renew<one_instance>},
    {"some-cannot-renew", cannot_renew<part_of_service>},
    {"service-cannot-renew", cannot_renew<whole_service>},
    {"subnet-cannot-renew", cannot_renew<subnet>},
    {"renewals-come-and-go", renewals_come_and_go},
    {"firewall-drops", probes_mislead<Path::silent>},
    {"firewall-rejects", probes_mislead<Path::rejected>},
    {"nodes-lose-instances", nodes_lose_all_instances},
    {"node-loses-instances", node_loses_its_instances},
    {"hosts-vanish", instances_fail<&Faults::vanish>},
    {"processes-killed", instances_fail<&Faults::kill>},
    {"processes-freeze", instances_fail<&Faults::freeze>},
    // Nodes cannot tell these two apart.
    {"minority-vanishes", instances_fail<&Faults::vanish, minority>},
    {"minority-firewalled", probes_mislead<Path::silent, minority>},
    {"deployment-in-fault", deployment_in_fault},
    {"two-faults", two_faults},
};
/// The last four are not drawn as a part of another fault.
constexpr std::size_t single_kinds = std::size(all_kinds) - 4;

void any_single_fault(const Faults& faults, Random& random) {
  all_kinds[random.below(single_kinds)].plan(faults, random);
}

}  // namespace

std::span<const Kind> kinds() {
  return all_kinds;
}

}  // namespace muster::sim::callers
