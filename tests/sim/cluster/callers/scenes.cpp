#include "tests/sim/cluster/callers/scenes.hpp"

#include <algorithm>
#include <array>
#include <deque>

// No expression here draws two random numbers, since compilers differ in the order of evaluation.
namespace muster::sim::callers {
namespace {

// --- sites

SiteOptions small_site(std::uint64_t seed, Health health, model::LeaseTerms terms) {
  constexpr std::array<std::size_t, 5> nodes{5, 3, 1, 3, 2};
  constexpr std::array<std::size_t, 4> sizes{10, 10, 3, 2};
  constexpr std::array manners{Manner::nacos_grpc, Manner::eureka, Manner::muster};
  const std::size_t size = sizes[seed % sizes.size()];
  return {.nodes = nodes[seed % nodes.size()],
          .services = {size, size == 3 ? 2u : 3u},
          .lease = terms,
          .manner = manners[seed % manners.size()],
          .one_node_callers = false,
          .health = health,
          .poll_period = 1s};
}

template <std::uint32_t interval_s = 30, std::uint32_t duration_s = 90>
SiteOptions leased(std::uint64_t seed) {
  return small_site(seed, Health::lease, {interval_s, duration_s});
}

SiteOptions checked(std::uint64_t seed) {
  return small_site(seed, Health::check, {2, 6});
}

/// Like Consul's clients, each instance knows one node.
SiteOptions with_ttls(std::uint64_t seed) {
  SiteOptions site = small_site(seed, Health::ttl, {2, 6});
  site.nodes = 3;
  site.manner = Manner::eureka;
  site.one_node_permille = 1000;
  return site;
}

/// Three nodes, and each instance may use all of them.
template <auto base, Manner manner>
SiteOptions clients_of(std::uint64_t seed) {
  SiteOptions site = base(seed);
  site.nodes = 3;
  site.manner = manner;
  site.one_node_permille = 0;
  return site;
}

template <auto base>
SiteOptions ten(std::uint64_t seed) {
  SiteOptions site = base(seed);
  site.services = {10, 3};
  return site;
}

// --- times and victims

Time drawn(Random& random, Time low, Time high) {
  return Time{random.between(low.count(), high.count())};
}

Faults after(const Faults& faults, Time delay) {
  return faults.part(delay, faults.length());
}

/// The instances of the first service have the numbers below this.
std::size_t service_size(const Faults& faults) {
  return faults.site().options().services[0];
}

Instances numbered(std::size_t first, std::size_t count = 1) {
  Instances out;
  for (std::size_t i = 0; i < count; ++i) out.set(first + i);
  return out;
}

/// At most half of the first service. They prefer the node with this number.
Instances of_zone(const Faults& faults, std::size_t zone) {
  Instances out;
  for (std::size_t i = zone; i < service_size(faults); i += zones) out.set(i);
  return out;
}

// --- addresses that vanish

/// The times are those of Docker 26.
void docker_kill(const Faults& faults, const Instances& instances, Random& random) {
  const Time refusing = drawn(random, 80ms, 130ms);
  faults.kill_containers(instances, refusing, random.permille(500) ? Path::silent : Path::no_route);
}

void containers_killed(const Faults& faults, Random& random) {
  const Time apart = random.permille(500) ? 0s : 3s;
  for (std::size_t i = 0; i < (service_size(faults) + 2) / 3; ++i)
    docker_kill(after(faults, apart * static_cast<int>(i)), numbered(i), random);
}

void killed_before_heartbeat(const Faults& faults, Random& random) {
  const Instance& young = faults.site().deploy(0, random.below(zones));
  const Time age = drawn(random, 2s, faults.site().interval() / 2);
  docker_kill(after(faults, age), numbered(young.host().number), random);
}

/// Each instance has had time for one heartbeat over a new connection.
void killed_after_restart(const Faults& faults, Random& random) {
  const std::size_t restarts = random.permille(500) ? 1 : faults.site().nodes().size();
  Time at{0};
  for (std::size_t node = 0; node < restarts; ++node, at += 5s) faults.part(at, 1s).stop_node(node, DiskFate::newest);
  containers_killed(after(faults, at + faults.site().interval()), random);
}

/// No node sees the connections close, but the addresses stay, and refuse.
void killed_during_restart(const Faults& faults, Random&) {
  for (std::size_t node = 0; node < faults.site().nodes().size(); ++node)
    faults.part(0s, 1s).stop_node(node, DiskFate::newest);
  after(faults, 500ms).kill(of_zone(faults, 0));
}

// --- addresses that are reused

void reused_at_once(const Faults& faults, Random& random) {
  docker_kill(faults, of_zone(faults, 0), random);
  after(faults, drawn(random, 1s, 5s)).reuse_addresses(of_zone(faults, 0), 1);
}

void reused_after_silence(const Faults& faults, Random& random) {
  faults.vanish(of_zone(faults, 0));
  after(faults, drawn(random, 20s, 30s)).reuse_addresses(of_zone(faults, 0), 1);
}

void reused_and_nodes_restart(const Faults& faults, Random& random) {
  reused_after_silence(faults, random);
  for (std::size_t node = 0; node < faults.site().nodes().size(); ++node)
    faults.part(45s + 10s * static_cast<int>(node), 1s).stop_node(node, DiskFate::newest);
}

void reused_after_lost_node(const Faults& faults, Random& random) {
  (random.permille(500) ? faults : faults.part(0s, 35s)).power_off_node(0);
  reused_after_silence(faults, random);
}

/// One process serves two services on a port, and is away for a while. Neither succeeds the other.
void shared_port_returns(const Faults& faults, Random& random) {
  Site& site = faults.site();
  const std::size_t twin = site.deploy_at(1, site.instances().front().host()).host().number;
  faults.part(10s, drawn(random, 10s, 30s)).separate("the shared host is away", [twin](const Host& host) {
    return host.role == Role::instance && (host.number == 0 || host.number == twin);
  });
}

// --- the dead outnumber the living

void replaced_without_deregistration(const Faults& faults, Random& random) {
  std::deque<std::size_t> running;
  for (std::size_t i = 0; i < service_size(faults); ++i) running.push_back(i);
  Time at{0};
  for (std::size_t turn = 0; turn < std::max<std::size_t>(6, 2 * service_size(faults)); ++turn) {
    after(faults, at).at_beginning("s0 gets a new instance", [turn](Site& site) { site.deploy(0, turn % zones); });
    running.push_back(faults.site().instances().size() + turn);
    after(faults, at + 3s).vanish(numbered(running.front()));
    running.pop_front();
    at += drawn(random, 8s, 12s);
  }
}

void two_waves(const Faults& faults, Random& random) {
  const std::size_t half = service_size(faults) / 2, more = 1 + random.below(2);
  faults.vanish(numbered(0, half));
  after(faults, drawn(random, 15s, 25s)).vanish(numbered(half, more));
}

// --- TTLs

void node_is_lost(const Faults& faults, Random&) {
  faults.power_off_node(0);
}

void others_hang_after_lost_node(const Faults& faults, Random& random) {
  faults.power_off_node(0);
  after(faults, drawn(random, 0s, 30s)).freeze(of_zone(faults, 1));
}

// --- the living look dead

template <Path path>
void policy_and_idle_pools(const Faults& faults, Random& random) {
  const Instances behind = numbered(0, 1 + random.below(service_size(faults)));
  faults.block_probes(behind, path);
  after(faults, drawn(random, 0s, faults.site().interval()))
      .at_beginning("pools close idle connections", [](Site& site) {
        for (Instance& instance : site.instances()) instance.close_idle_connections();
      });
}

void port_opens_late(const Faults& faults, Random& random) {
  Instance& instance = faults.site().deploy(0, random.below(zones));
  instance.close_idle_connections();
  instance.open_port_after(drawn(random, 3s, 10s));
}

/// Returns the time at which the firewall reaches the last of these instances.
Time roll_out_firewall(const Faults& faults, std::size_t count, Random& random) {
  const Time step = drawn(random, 1s, 12s);
  Time at{0};
  for (std::size_t i = 0; i < count; ++i, at += step) {
    after(faults, at).block_probes(numbered(i), Path::silent);
    after(faults, at).block_renewals(numbered(i), Path::silent);
  }
  return at - step;
}

void firewall_spreads(const Faults& faults, Random& random) {
  roll_out_firewall(faults, service_size(faults), random);
}

/// The judge begins when the nodes have had two leases, or six checks, to notice the last step.
void firewall_has_spread(const Faults& faults, Random& random) {
  faults.site().run_for(roll_out_firewall(faults, service_size(faults), random) + faults.site().lease() * 2);
}

void firewall_spares_some(const Faults& faults, Random& random) {
  const std::size_t spared = 1 + random.below(3);
  roll_out_firewall(faults, service_size(faults) - spared, random);
}

// --- set-ups for which one guess exists, and which random faults seldom draw

SiteOptions spring(std::uint64_t seed) {
  SiteOptions site = leased(seed);
  site.manner = Manner::eureka;
  site.one_node_permille = 1000;
  site.clients_back_off = true;
  return site;
}

template <Manner manner>
SiteOptions behind_nat(std::uint64_t seed) {
  SiteOptions site = clients_of<leased<>, manner>(seed);
  site.probes = Probes::behind_nat;
  site.prefer_own_zone = false;
  return site;
}

void node_hangs(const Faults& faults, Random& random) {
  faults.part(0s, drawn(random, 2min, 6min)).pause_node(0);
}

void one_is_killed(const Faults& faults, Random&) {
  faults.kill(numbered(0));
}

void zone_is_lost(const Faults& faults, Random&) {
  faults.cut_power(0);
}

void wrapper_is_killed(const Faults& faults, Random& random) {
  faults.site().instances().front().close_connections();
  after(faults, drawn(random, 200ms, 2s)).kill(numbered(0));
}

void service_dies_with_nodes(const Faults& faults, Random& random) {
  killed_during_restart(faults, random);
  after(faults, 500ms).kill(faults.site().members(0));
}

void policy_rejects_all(const Faults& faults, Random&) {
  faults.block_probes(faults.site().members(0), Path::rejected);
  after(faults, 1s).at_beginning("all connections close", [](Site& site) {
    for (Instance& instance : site.instances()) instance.close_connections();
  });
}

SiteOptions unprobed_at_one_node(std::uint64_t seed) {
  SiteOptions site = behind_nat<Manner::eureka>(seed);
  site.one_node_permille = 1000;
  return site;
}

/// As when a wrong secret is corrected. The judge begins at the restart.
void restart_ends_long_split(const Faults& faults, Random&) {
  faults.part(0s, 20min + 500ms).cut_from_peers(0);
  faults.part(20min, 1s).stop_node(0, DiskFate::newest);
  faults.site().run_for(20min);
}

constexpr Scene all_rare_scenes[] = {
    {"spring-node-hangs", spring, node_hangs, 12min, {}},
    {"nacos-killed-behind-nat", behind_nat<Manner::nacos_grpc>, one_is_killed, 110s, {}},
    {"zone-lost-behind-nat", ten<behind_nat<Manner::muster>>, zone_is_lost, 20min, {}},
    {"wrapper-killed", leased<>, wrapper_is_killed, 60s, {}},
    {"service-dies-with-nodes", leased<>, service_dies_with_nodes, 200s, {}},
    {"policy-rejects-all", ten<leased<>>, policy_rejects_all, 60s, {}},
    {"restart-ends-long-split", unprobed_at_one_node, restart_ends_long_split, 60s, {}},
};

constexpr Limits a_tenth{.dead = 0.1}, no_worse{}, nobody_missing{.missing = 0.0, .empty = 0};
constexpr Limits accepted_loss{.missing = std::nullopt, .empty = 0};

constexpr Scene all_scenes[] = {
    {"container-killed", leased<>, containers_killed, 110s, a_tenth},
    {"container-killed-young", leased<>, killed_before_heartbeat, 110s, a_tenth},
    {"container-after-restart", leased<>, killed_after_restart, 170s, a_tenth},
    {"killed-during-restart", leased<3, 120>, killed_during_restart, 140s, a_tenth},
    {"reused-leased", leased<>, reused_at_once, 110s, a_tenth},
    {"reused-checked", checked, reused_after_silence, 180s, a_tenth},
    {"reused-checked-restart", checked, reused_and_nodes_restart, 180s, a_tenth},
    {"reused-preserved", clients_of<leased<3, 10>, Manner::eureka>, reused_after_lost_node, 300s, a_tenth},
    {"replaced-checked", checked, replaced_without_deregistration, 300s, a_tenth},
    {"two-waves-checked", ten<checked>, two_waves, 180s, a_tenth},
    {"two-waves-leased", ten<leased<1, 4>>, two_waves, 150s, a_tenth},
    {"ttl-other-node-lost", with_ttls, others_hang_after_lost_node, 180s, a_tenth},

    // Here a check, a lease or a TTL may have to run its course.
    {"container-killed-checked", checked, containers_killed, 40s, no_worse},
    {"container-killed-roaming", clients_of<leased<5, 15>, Manner::nacos_http>, containers_killed, 40s, no_worse},
    {"replaced-leased", leased<3, 10>, replaced_without_deregistration, 240s, no_worse},
    {"reused-ttl", clients_of<with_ttls, Manner::eureka>, reused_after_lost_node, 120s, no_worse},

    {"shared-port-returns", checked, shared_port_returns, 70s, no_worse},
    {"ttl-own-node-lost", with_ttls, node_is_lost, 120s, no_worse},
    {"ttl-proxy-node-lost", clients_of<with_ttls, Manner::proxied>, node_is_lost, 180s, no_worse},
    {"ttl-roaming-node-lost", clients_of<with_ttls, Manner::nacos_http>, node_is_lost, 60s, no_worse},
    {"policy-drops", leased<>, policy_and_idle_pools<Path::silent>, 120s, nobody_missing},
    {"policy-no-route", leased<>, policy_and_idle_pools<Path::no_route>, 120s, nobody_missing},
    {"policy-rejects", leased<>, policy_and_idle_pools<Path::rejected>, 120s, no_worse},
    {"port-opens-late", leased<>, port_opens_late, 40s, nobody_missing},
    {"firewall-reached-all-checked", checked, firewall_has_spread, 60s, nobody_missing},
    {"firewall-reached-all-leased", leased<3, 10>, firewall_has_spread, 60s, no_worse},

    // Until a firewall has reached the last instance, it is one that spares some. Leases that it ends one by one are
    // evicted.
    {"firewall-spreads-checked", checked, firewall_spreads, 150s, accepted_loss},
    {"firewall-spreads-leased", leased<3, 10>, firewall_spreads, 150s, {.missing = std::nullopt}},
    {"firewall-spares-checked", ten<checked>, firewall_spares_some, 180s, accepted_loss},
    {"firewall-spares-leased", ten<leased<3, 10>>, firewall_spares_some, 180s, accepted_loss},
};

}  // namespace

std::span<const Scene> scenes() {
  return all_scenes;
}

std::span<const Scene> rare_scenes() {
  return all_rare_scenes;
}

const Scene* find_scene(std::string_view name) {
  for (const auto& group : {scenes(), rare_scenes()})
    for (const Scene& scene : group)
      if (scene.name == name) return &scene;
  return nullptr;
}

}  // namespace muster::sim::callers
