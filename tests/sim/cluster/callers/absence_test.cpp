#include <catch2/catch.hpp>

#include <cstddef>
#include <cstdint>

#include "tests/sim/cluster/callers/watched_site.hpp"

// Goal: the same rules hold after a restart, a pause and an isolation. Method: each test runs with each way of being
// away, and reads each node's list.
namespace muster::sim::callers {
namespace {

enum class Away : std::uint8_t { stopped, without_power, paused, unplugged, cut_from_peers };

Away each_absence() {
  return GENERATE(Away::stopped, Away::without_power, Away::paused, Away::unplugged, Away::cut_from_peers);
}

void send_away(WatchedSite& site, std::size_t node, Away how, Time length) {
  const Faults faults(site, 0s, length);
  site.nodes().machine(node).save();
  switch (how) {
    case Away::stopped:
      return faults.stop_node(node, DiskFate::newest);
    case Away::without_power:
      return faults.power_off_node(node);
    case Away::paused:
      return faults.pause_node(node);
    case Away::unplugged:
      return faults.separate("unplugged",
                             [node](const Host& host) { return host.role == Role::node && host.number == node; });
    case Away::cut_from_peers:
      return faults.cut_from_peers(node);
  }
}

/// The instances of the first service that begin their list with this node.
Instances clients_of(WatchedSite& site, std::size_t node) {
  Instances out;
  for (const Instance& instance : site.instances())
    out[instance.host().number] = site.members(0)[instance.host().number] && instance.options().order.front() == node;
  return out;
}

}  // namespace

TEST_CASE("a node that returns revives nothing that its peers have found dead") {
  const Away how = each_absence();
  const bool is_killed = GENERATE(true, false), do_most_die = GENERATE(true, false);
  const auto [length, death] = GENERATE(table<Time, Time>({{70s, 1s}, {70s, 58s}, {130s, 1s}, {1000s, 988s}}));
  CAPTURE(how, is_killed, do_most_die, length.count(), death.count());
  WatchedSite site({.services = {9, 10}, .manner = Manner::eureka});
  const Instances dead = do_most_die ? clients_of(site, 0) | clients_of(site, 1) : clients_of(site, 0);
  send_away(site, 0, how, length);
  const Faults faults(site, death, 24h);
  is_killed ? faults.kill(dead) : faults.vanish(dead);
  site.run_for(length - 10ms);
  const Instances found = site.hidden_at(1) & site.hidden_at(2);
  if (!do_most_die) REQUIRE(found == dead);

  for (Time since{0}; since < 100s; since += 100ms) {
    site.run_for(100ms);
    CAPTURE(since.count());
    REQUIRE((site.hidden_at(1) & site.hidden_at(2) & found) == found);
    if (since >= 4s) REQUIRE((site.hidden_at(0) & found) == found);
    REQUIRE(((site.hidden_at(0) | site.hidden_at(1)) & ~dead).none());
  }
}

TEST_CASE("an instance that its peers have hidden is shown again if it has renewed at the node that returns") {
  WatchedSite site({.services = {9, 10}, .manner = Manner::eureka, .one_node_permille = 1000});
  const Instances behind_split = clients_of(site, 0);
  Faults(site, 0s, 130s).separate("a split", [behind_split](const Host& host) {
    return host.role == Role::node ? host.number == 0 : host.role == Role::instance && behind_split[host.number];
  });
  Faults(site, 0s, 1h).block_probes(behind_split, Path::silent);
  site.run_for(129s);
  REQUIRE((site.hidden_at(1) & behind_split) == behind_split);
  for (Time since{0}; since < 100s; since += 100ms) {
    site.run_for(100ms);
    REQUIRE((site.hidden_at(0) & behind_split).none());
    if (since >= 4s) REQUIRE((site.hidden_at(1) & behind_split).none());
  }
}

TEST_CASE("leases that fail together while nodes are away, or afterwards, are preserved") {
  const Away how = each_absence();
  const auto [nodes, away] = GENERATE(table<std::size_t, std::size_t>({{1, 1}, {3, 1}, {3, 3}}));
  const auto [length, failure] = GENERATE(table<Time, Time>({{5s, 5s}, {70s, 0s}, {300s, 0s}}));
  CAPTURE(how, nodes, away, length.count(), failure.count());
  WatchedSite site({.nodes = nodes, .services = {5, 5, 5}, .probes = Probes::behind_nat, .manner = Manner::eureka});
  for (std::size_t node = 0; node < away; ++node) send_away(site, node, how, length);
  Faults(site, failure, 24h).block_renewals(Instances().set(), Path::rejected);
  site.run_for(length + 3s);
  CHECK(site.hides_throughout(400s, {}));
}

TEST_CASE("a Spring client that has backed off while its only node was away keeps its lease") {
  const Away how = GENERATE(Away::without_power, Away::paused, Away::unplugged);
  const Time length = GENERATE(Time(45s), Time(80s), Time(200s));
  CAPTURE(how, length.count());
  WatchedSite site({.services = {30}, .manner = Manner::eureka, .one_node_permille = 300, .clients_back_off = true});
  send_away(site, 0, how, length);
  site.run_for(length + 3s);
  CHECK(site.hides_throughout(400s, {}));
}

}  // namespace muster::sim::callers
