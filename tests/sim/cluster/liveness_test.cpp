#include <catch2/catch.hpp>

#include <algorithm>
#include <string>

#include "tests/sim/cluster/oracles/roaming_reader.hpp"
#include "tests/sim/cluster/program.hpp"

// Goal: each row of the liveness rule holds, and no instance is hidden on evidence that a node does not have. Method:
// programs with a lease of 5 and 15 s listen on ports, and renew at three nodes.
namespace muster::sim {
namespace {

using core::Evidence;

ClusterOptions without_early_hiding() {
  ClusterOptions options;
  options.settings.crash_detection.silence = {};
  return options;
}

/// Program `i` renews at node `i % 3`.
struct Zones : Programs {
  explicit Zones(std::size_t count, ClusterOptions options = {}) : Programs(count, std::move(options)) {
    for (std::size_t i = 0; i < count; ++i) programs[i]->move(i % cluster.size());
  }

  void start() {
    for (const auto& program : programs) program->start();
    cluster.run_for(11s);
  }
  void lose_zone(std::size_t node) {
    cut_off(node);
    cluster.machine(node).pause();
    for (std::size_t i = node; i < programs.size(); i += 3) programs[i]->vanish();
  }
  std::size_t up_at(std::size_t node) {
    return cluster.node(node).registry()->counts[static_cast<std::size_t>(model::Status::up)];
  }
  std::optional<Evidence> evidence(std::size_t node, const std::string& id) {
    return cluster.machine(node).ask(core::ReadInstance{key(id)})->state.evidence;
  }
};

}  // namespace

TEST_CASE("without early hiding, the dead of a lost zone are DOWN after one lease, and their records stay") {
  Zones zones(GENERATE(2u, 3u, 12u), without_early_hiding());
  zones.start();
  const std::size_t dead = (zones.programs.size() + 2) / 3;
  zones.lose_zone(0);
  zones.cluster.run_for(14s);
  CHECK(zones.accusations() == 0);
  CHECK(zones.evidence(1, "0") == Evidence::late);
  zones.cluster.run_for(2s);
  for (const Time wait : {Time{0}, Time{10min}}) {
    zones.cluster.run_for(wait);
    for (const std::size_t node : {1u, 2u}) {
      CHECK(zones.status(node, "0") == model::Status::down);
      CHECK(zones.evidence(node, "0") == Evidence::port_closed);
      CHECK(zones.evidence(node, "1") == Evidence::renewed);
      CHECK(zones.up_at(node) == zones.programs.size() - dead);
      CHECK(zones.cluster.node(node).gauges().presumed_dead == dead);
    }
  }
  CHECK(zones.accusations() == 2 * dead);
  CHECK(zones.cluster.node(1).content_root() == zones.cluster.node(2).content_root());
}

TEST_CASE("a killed instance of a silent node is DOWN as soon as it is late, and UP when it listens again") {
  Zones zones(3);
  zones.start();
  zones.cut_off(0);
  zones.programs[0]->kill();
  zones.cluster.run_for(11s);
  for (const std::size_t node : {0u, 1u, 2u}) CHECK(zones.status(node, "0") == model::Status::down);
  zones.programs[0]->open_port();
  zones.cluster.run_for(7s);
  CHECK(zones.all_show("0", model::Status::up));
}

TEST_CASE("a presumption ends with the split, and no peer or moving reader keeps it") {
  Zones zones(3);
  zones.start();
  RoamingReader reader({"orders"});
  reader.poll(zones.cluster.machine(2));
  zones.cut_off(0);
  zones.programs[0]->dropped = {1, 2};
  zones.cluster.run_for(40s);
  REQUIRE(zones.status(1, "0") == model::Status::down);
  reader.poll(zones.cluster.machine(1));
  // The record notes the closed port, but its status stays.
  CHECK(core::same_content(zones.cluster.node(1).instance(key("0")).entry->record,
                           zones.cluster.node(0).instance(key("0")).entry->record));
  zones.cluster.heal_all();
  zones.cluster.run_for(3s);
  CHECK(zones.all_show("0", model::Status::up));
  reader.poll(zones.cluster.machine(0));
  CHECK(zones.accusations() == 2);
  expect_agreement(zones.cluster);
}

TEST_CASE("a presumption is no part of what the nodes compare") {
  Zones zones(3, without_early_hiding());
  zones.start();
  zones.lose_zone(0);
  zones.cluster.run_for(13s);  // the record has the note of its closed port
  REQUIRE(zones.status(1, "0") == model::Status::up);
  const std::uint64_t root = zones.cluster.node(1).content_root();
  zones.cluster.run_for(10s);
  REQUIRE(zones.status(1, "0") == model::Status::down);
  CHECK(zones.cluster.node(1).content_root() == root);
}

TEST_CASE("a node hides no instance whose port is open to a linked peer, until that finds it closed") {
  Zones zones(3);
  zones.start();
  zones.cut_off(0);
  (GENERATE(true, false) ? zones.programs[0]->dropped : zones.programs[0]->rejected) = {1};
  zones.cluster.run_for(5min);
  CHECK(zones.accusations() == 0);
  CHECK(zones.evidence(1, "0") == Evidence::port_open);
  zones.programs[0]->vanish();
  zones.cluster.run_for(10s);
  for (const std::size_t node : {1u, 2u}) CHECK(zones.status(node, "0") == model::Status::down);
}

TEST_CASE("a node hides no instance to whose port it has never connected") {
  Zones zones(3);
  zones.programs[0]->dropped = {1, 2};
  zones.start();
  zones.cut_off(0);
  zones.cluster.run_for(5min);
  CHECK(zones.all_show("0", model::Status::up));
  CHECK(zones.evidence(2, "0") == Evidence::not_probed);
  CHECK(zones.accusations() == 0);
}

TEST_CASE("no node connects to another host whose address an instance registers after its own") {
  Fleet fleet;
  std::size_t own = 0, forbidden = 0;
  for (std::size_t node = 0; node < 3; ++node)
    fleet.cluster.machine(node).connect_by([&](const core::ProbeTarget& target) {
      ++(target.address == "10.0.0.1" ? own : forbidden);
      return core::ProbeResult::connected;
    });
  fleet.cluster.run_for(5s);
  const auto caller = std::make_shared<core::Caller>(core::Caller{"10.0.0.1"});
  for (int i = 0; i < 20; ++i) {
    for (const char* address : {"10.0.0.1", "10.0.0.2"}) {
      model::Instance instance;
      instance.address = address;
      instance.port = {8080, true};
      core::Register command = registration(std::to_string(i));
      command.payload = model::pack(instance);
      fleet.cluster.machine(0).ask(command, caller);
      fleet.cluster.run_for(37ms);
    }
  }
  fleet.cluster.run_for(30s);
  CHECK(own > 0);
  CHECK(forbidden == 0);
}

TEST_CASE("nodes that restart one by one after the loss of a zone show its dead as DOWN again") {
  Zones zones(6);
  zones.start();
  zones.lose_zone(0);
  zones.cluster.run_for(1min);
  zones.cluster.machine(1).kill();
  zones.cluster.machine(1).start(GENERATE(DiskFate::newest, DiskFate::lost));
  zones.cluster.run_for(20s);
  CHECK(zones.status(1, "0") != model::Status::up);
  CHECK(zones.up_at(1) == 4);
  zones.cluster.machine(2).kill();
  zones.cluster.machine(2).start(DiskFate::newest);
  zones.cluster.run_for(20s);
  CHECK(zones.up_at(2) == 4);
}

TEST_CASE("a client that waits for a hung or lost node stays listed after that node's return, while its port is open") {
  const Time away = GENERATE(values<Time>({1s, 20s, 60s}));
  ClusterOptions options;
  options.machines = GENERATE(2u, 3u);
  Zones zones(GENERATE(1u, 6u), options);
  zones.start();
  zones.programs[0]->freeze();
  zones.cluster.machine(0).pause();
  for (std::size_t i = 1; i < zones.programs.size(); ++i) zones.programs[i]->move(1);
  zones.cluster.run_for(away);
  const std::optional<DiskFate> restart =
      GENERATE(values<std::optional<DiskFate>>({DiskFate::newest, DiskFate::fresh, std::nullopt}));
  if (!restart && away < 5s) return;  // no client notices such a pause
  if (restart) {
    zones.cluster.machine(0).kill();
    zones.cluster.machine(0).start(*restart);
  } else {
    zones.cluster.machine(0).resume();
    zones.cluster.machine(0).ask(core::Renew{key("0")});  // it has waited in the socket
  }
  zones.cluster.run_for(360s);
  CHECK(zones.cluster.evictions() == 0);
  CHECK(zones.all_show("0", model::Status::up));
  CHECK(zones.evidence(1, "0") == Evidence::port_open);
  SECTION("it renews again") {
    zones.programs[0]->thaw();
    zones.cluster.run_for(1min);
    CHECK(zones.cluster.evictions() == 0);
  }
  SECTION("it is frozen for good") {
    zones.cluster.run_for(10min);
    CHECK(zones.listed_by_none("0"));
  }
  SECTION("it dies") {
    zones.programs[0]->kill();
    zones.cluster.run_for(8s);
    if (zones.programs.size() > 1) CHECK(zones.up_at(1) == zones.programs.size() - 1);
    zones.cluster.run_for(30s);
    CHECK(zones.listed_by_none("0"));
  }
}

TEST_CASE("a frozen program is evicted on time if its node's pause was short, or it has renewed since") {
  const auto [pause, renews_for] = GENERATE(table<Time, Time>({{2s, 0s}, {60s, 11s}}));
  Zones zones(6);
  zones.start();
  zones.cluster.machine(0).pause();
  zones.programs[0]->freeze();
  zones.cluster.run_for(pause);
  zones.cluster.machine(0).resume();
  for (Time passed = 0s; passed < renews_for; passed += 1s) {
    zones.cluster.machine(0).ask(core::Renew{key("0")});
    zones.cluster.run_for(1s);
  }
  zones.cluster.run_for(17s + 2 * Program::interval);
  CHECK(zones.listed_by_none("0"));
}

TEST_CASE("a client that still waits does not shorten the preservation when its node fails again") {
  Zones zones(6);
  zones.start();
  zones.programs[0]->freeze();
  zones.cluster.machine(0).kill();
  zones.cluster.machine(0).start(DiskFate::newest);
  zones.cluster.run_for(10min);
  zones.programs[3]->move(0);
  zones.cluster.run_for(2min);
  zones.programs[3]->freeze();
  zones.cluster.machine(0).pause();
  zones.cluster.run_for(14min);
  CHECK(zones.status(1, "3") == model::Status::up);
}

TEST_CASE("a node that has restarted connects to the ports again, before their zone is lost") {
  Zones zones(6);
  zones.start();
  zones.cluster.machine(2).kill();
  zones.cluster.machine(2).start(DiskFate::lost);
  zones.cluster.run_for(11s);
  zones.lose_zone(0);
  zones.cluster.run_for(16s);
  CHECK(zones.up_at(2) == 4);
}

TEST_CASE("the last instances of a service keep their status, from the moment at which they are the last") {
  Zones zones(2);
  zones.start();
  zones.lose_zone(0);
  zones.cluster.run_for(30s);
  REQUIRE(zones.status(1, "0") == model::Status::down);
  zones.cluster.machine(1).ask(cancel("1"));
  CHECK(zones.status(1, "0") == model::Status::up);
  CHECK(zones.evidence(1, "0") == Evidence::service_short);
}

TEST_CASE("nothing is hidden while most of a service is in doubt, nor while its instances return") {
  Zones zones(12);
  zones.start();
  for (std::size_t i = 0; i < 8; ++i) zones.programs[i]->vanish();
  zones.cluster.run_for(1min);
  CHECK(zones.evidence(0, "0") == Evidence::service_short);
  for (std::size_t i = 0; i < 8; ++i) {
    zones.programs[i]->start();
    zones.cluster.run_for(1s);
  }
  zones.cluster.run_for(1min);
  CHECK(zones.accusations() == 0);
}

TEST_CASE("nothing is presumed dead with a floor of 100 percent") {
  ClusterOptions options;
  options.settings.self_preservation.floor_percent = 100;
  Zones zones(6, options);
  zones.start();
  zones.lose_zone(0);
  zones.cluster.run_for(2min);
  CHECK(zones.accusations() == 0);
}

TEST_CASE("dead hosts are found without self-preservation too") {
  ClusterOptions options;
  options.settings.self_preservation.enabled = false;
  Zones zones(6, options);
  zones.start();
  zones.lose_zone(0);
  zones.cluster.run_for(7s);
  for (const std::size_t node : {1u, 2u}) {
    CHECK(zones.evidence(node, "0") == Evidence::host_silent);
    CHECK(zones.up_at(node) == 4);
  }
}

TEST_CASE("a small service that cannot renew is kept while its ports are open, until the time limit") {
  Zones zones(GENERATE(1u, 2u, 4u));
  zones.start();
  for (const auto& program : zones.programs) program->freeze();
  zones.cluster.run_for(130s);
  for (const std::size_t node : {0u, 1u, 2u}) {
    CHECK(zones.up_at(node) == zones.programs.size());
    CHECK(zones.evidence(node, "0") == Evidence::port_open);
  }
  zones.cluster.run_for(10s);
  CHECK(zones.cluster.node(0).gauges().instances == 0);
}

TEST_CASE("an open port preserves no instance whose service renews, and no other instance") {
  Zones zones(4);
  zones.start();
  zones.programs[0]->freeze();
  zones.cluster.run_for(16s + 2 * Program::interval);
  CHECK(zones.listed_by_none("0"));

  zones.programs[1]->freeze();
  zones.programs[2]->freeze();
  zones.cluster.run_for(20s);
  zones.programs[3]->vanish();
  zones.cluster.run_for(16s);
  CHECK(zones.listed_by_none("3"));
  zones.programs[2]->vanish();
  zones.cluster.run_for(10s);
  for (const std::size_t node : {0u, 1u, 2u}) CHECK(zones.up_at(node) == 1);
  zones.cluster.run_for(15s);
  CHECK(zones.listed_by_none("2"));
  CHECK(zones.all_show("1", model::Status::up));
}

TEST_CASE("an instance with an open port stays at a cut-off node, and is listed by all when the others have left") {
  Zones zones(12);
  for (const auto& program : zones.programs) program->node_choice = model::NodeChoice::avoids_isolated;
  zones.start();
  zones.cut_off(0);
  zones.cluster.run_for(6s);
  for (const std::size_t i : {3u, 6u, 9u}) zones.programs[i]->move(1);
  zones.cluster.run_for(10min);
  CHECK(zones.all_show("0", model::Status::up));
  CHECK(zones.cluster.evictions() == 0);
}

TEST_CASE("the only survivor shows the dead as DOWN that have registered since its peers died") {
  Zones zones(2);
  zones.programs[1]->node_choice = model::NodeChoice::avoids_isolated;
  zones.cluster.machine(1).kill();
  zones.cluster.machine(2).kill();
  zones.cluster.run_for(10s);
  zones.programs[1]->move(0);
  zones.start();
  zones.programs[1]->vanish();
  zones.cluster.run_for(16s);
  CHECK(zones.status(0, "1") == model::Status::down);
}

TEST_CASE("probes reach a fleet of fifty times probes_per_second in 90 s, and find its lost zone within a lease") {
  constexpr std::size_t size = 10'000;
  ClusterOptions options;
  options.settings.crash_detection.probes_per_second = size / 50;
  Fleet fleet(options);
  bool lost = false;
  for (std::size_t node = 0; node < 3; ++node)
    fleet.cluster.machine(node).connect_by([&lost](const core::ProbeTarget& target) {
      return lost && target.port == 8000 ? core::ProbeResult::unknown : core::ProbeResult::connected;
    });
  fleet.cluster.run_for(5s);
  for (std::size_t i = 0; i < size; ++i) {
    model::Instance instance;
    instance.address =
        "10." + std::to_string(i >> 16) + '.' + std::to_string(i >> 8 & 255) + '.' + std::to_string(i & 255);
    instance.port = {static_cast<std::uint16_t>(8000 + i % 3), true};
    core::Register command = registration(std::to_string(i), 1, i % 3 == 0 ? 30 : 3000, i % 3 == 0 ? 90 : 9000);
    command.key.service = "service-" + std::to_string(i / 30);
    command.payload = model::pack(instance);
    fleet.cluster.machine(i % 3).ask(command, std::make_shared<core::Caller>(core::Caller{instance.address}));
    if (i % 100 == 99) fleet.cluster.run_for(100ms);
  }
  for (int round = 0; round < 4; ++round) {
    fleet.cluster.run_for(20s);
    for (std::size_t i = 0; i < size; i += 3)
      fleet.cluster.machine(0).ask(core::Renew{{"service-" + std::to_string(i / 30), std::to_string(i)}});
  }
  for (std::size_t node = 0; node < 3; ++node) CHECK(fleet.cluster.node(node).counters().crashes.probes >= size);
  lost = true;
  fleet.cut_off(0);
  fleet.cluster.machine(0).pause();
  fleet.cluster.run_for(95s);
  CHECK(fleet.cluster.node(1).gauges().presumed_dead == (size + 2) / 3);
}

TEST_CASE("a lost zone of 2,000 instances among 6,000 is hidden within 20 s, although probes are rationed") {
  constexpr std::size_t size = 6'000;
  Fleet fleet;
  bool lost = false;
  for (std::size_t node = 0; node < 3; ++node)
    fleet.cluster.machine(node).connect_by([&lost](const core::ProbeTarget& target) {
      return lost && target.port == 8000 ? core::ProbeResult::unknown : core::ProbeResult::connected;
    });
  fleet.cluster.run_for(5s);
  for (std::size_t i = 0; i < size; ++i) {
    model::Instance instance;
    instance.address = "10.0." + std::to_string(i >> 8) + '.' + std::to_string(i & 255);
    instance.port = {static_cast<std::uint16_t>(8000 + i % 3), true};
    core::Register command = registration(std::to_string(i), 1, 30, 90);
    command.key.service = "service-" + std::to_string(i / 30);
    command.payload = model::pack(instance);
    fleet.cluster.machine(i % 3).ask(command, std::make_shared<core::Caller>(core::Caller{instance.address}));
    if (i % 100 == 99) fleet.cluster.run_for(100ms);
  }
  fleet.cluster.run_for(10s);
  lost = true;
  fleet.cut_off(0);
  fleet.cluster.machine(0).pause();
  const auto hidden_at = [&](std::size_t node) { return fleet.cluster.node(node).gauges().presumed_dead; };
  int seconds = 0;
  for (; seconds < 20 && std::min(hidden_at(1), hidden_at(2)) < size / 3; ++seconds) fleet.cluster.run_for(1s);
  INFO("after " << seconds << " s");
  for (const std::size_t node : {1u, 2u}) CHECK(hidden_at(node) == size / 3);
}

TEST_CASE("a node that has been behind waits before it connects to new instances") {
  Zones zones(1);
  zones.cluster.machine(0).deliver(core::Backlog{true});
  zones.programs[0]->start();
  zones.cluster.run_for(2s);
  zones.cluster.machine(0).deliver(core::Backlog{false});
  zones.cluster.run_for(4s);
  CHECK(zones.cluster.node(0).counters().crashes.probes == 0);
  zones.cluster.run_for(2s);
  for (const std::size_t node : {0u, 1u, 2u}) CHECK(zones.cluster.node(node).counters().crashes.probes == 1);
}

TEST_CASE("a node that is behind hides nothing because its probes time out") {
  Zones zones(3);
  zones.start();
  zones.cut_off(0);
  zones.cluster.run_for(1min);
  zones.cluster.machine(1).deliver(core::Backlog{true});
  zones.programs[0]->dropped = {1};
  zones.cluster.cut_both(1, 2);
  zones.cluster.run_for(1min);
  CHECK(zones.accusations() == 0);
}

TEST_CASE("containers that are killed one after the other are each DOWN within a second, also before a heartbeat") {
  ClusterOptions options;
  options.machines = GENERATE(1u, 3u);
  Zones zones(12, options);
  for (const auto& program : zones.programs) program->start();
  zones.cluster.run_for(1s);
  const Time address_lasts = GENERATE(values<Time>({20ms, 130ms}));
  for (const auto& program : zones.programs) {
    program->kill();
    zones.cluster.run_for(address_lasts);
    program->vanish();
    zones.cluster.run_for(1s - address_lasts);
    CHECK(zones.all_show(program->id(), model::Status::down));
  }
}

TEST_CASE("a closed connection proves nothing if the port is only silent, or refuses only the home node") {
  Zones zones(2);
  zones.start();
  zones.programs[0]->dropped = {0, 1, 2};
  if (GENERATE(false, true)) zones.programs[0]->rejected = {0};
  for (int i = 0; i < 5; ++i) {
    zones.programs[0]->close_connection();
    zones.cluster.run_for(10s);
  }
  CHECK(zones.accusations() == 0);
}

TEST_CASE("a firewall that rejects the nodes hides no young instance that closes each connection") {
  Zones zones(1);
  zones.programs[0]->keep_connection(false);
  zones.programs[0]->start();
  zones.cluster.run_for(1s);
  zones.programs[0]->rejected = {0, 1, 2};
  zones.cluster.run_for(30s);
  CHECK(zones.accusations() == 0);
}

TEST_CASE("a crash before the first heartbeat is found, at whichever node the instance has reported UP") {
  Zones zones(1);
  zones.programs[0]->first_status = model::Status::starting;
  zones.programs[0]->start();
  zones.cluster.run_for(200ms);
  const auto itself = std::make_shared<core::Caller>(core::Caller{zones.programs[0]->target().address});
  zones.cluster.machine(GENERATE(0u, 1u)).ask(core::SetStatus{key("0")}, itself);
  zones.cluster.run_for(500ms);
  zones.programs[0]->kill();
  zones.cluster.run_for(1s);
  CHECK(zones.all_show("0", model::Status::down));
}

TEST_CASE("a single node still knows after its restart which ports were open") {
  ClusterOptions options;
  options.machines = 1;
  options.snapshot_period = 5s;
  Zones zones(2, options);
  zones.start();
  zones.cluster.machine(0).kill();
  zones.programs[0]->kill();
  zones.cluster.machine(0).start();
  zones.cluster.run_for(11s);
  CHECK(zones.status(0, "0") == model::Status::down);
}

}  // namespace muster::sim
