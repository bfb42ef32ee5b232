#include <catch2/catch.hpp>

#include <functional>

#include "tests/sim/cluster/program.hpp"

// Goal: a killed program is DOWN on every node long before its lease ends, and nothing else makes an instance DOWN.
// Method: programs with ports run and fail beside a simulated cluster of three nodes.
namespace muster::sim {
namespace {

using model::Status;

struct Trouble {
  const char* name;
  std::function<void(Programs&)> begin;
  bool repeats = true;  ///< whether connections are closed all the time
};

const std::set<std::size_t> everybody{0, 1, 2};

const Trouble troubles[] = {
    {"the program closes its connection after each heartbeat",
     [](Programs& all) { all.programs[0]->keep_connection(false); }},
    {"a pool closes idle connections", [](Programs&) {}},
    {"the program is stopped", [](Programs& all) { all.programs[0]->freeze(); }},
    {"a firewall rejects this node", [](Programs& all) { all.programs[0]->rejected = {0}; }},
    {"a firewall rejects the second node", [](Programs& all) { all.programs[0]->rejected = {1, 2}; }},
    {"a firewall rejects all nodes, and connections stay open",
     [](Programs& all) { all.programs[0]->rejected = everybody; }, false},
    {"the home node stands still",
     [](Programs& all) {
       all.cluster.machine(0).pause();
       all.cluster.run_for(60s);
       all.cluster.machine(0).resume();
     }},
    {"the home node has no link to the second node", [](Programs& all) { all.cluster.cut_both(0, 1); }},
    {"the home node has no links, and a firewall rejects it",
     [](Programs& all) {
       all.cut_off(0);
       all.programs[0]->rejected = {0};
     }},
};

/// Registers an instance of another service.
void register_other(Machine& machine, const std::string& id, const core::ProbeTarget& at, const std::string& text = {},
                    std::uint64_t connection = 0) {
  model::Instance instance;
  instance.host_name = instance.address = at.address;
  instance.port = {at.port, true};
  instance.metadata = {{"text", text}};
  core::Register command;
  command.key = {"other", id};
  command.payload = model::pack(instance);
  command.lease = {30, 90};
  REQUIRE(machine.ask(command,
                      std::make_shared<core::Caller>(core::Caller{.address = at.address, .connection = connection})));
}

}  // namespace

TEST_CASE("a killed program is DOWN everywhere within a second if it kept its connection, and UP after a restart") {
  Programs all;
  Program& program = *all.programs[0];
  program.start();
  all.cluster.run_for(12s);
  program.kill();
  all.cluster.run_for(1s);
  CHECK(all.all_show("0", Status::down));
  CHECK(lists(all.cluster.machine(2), key("0")));
  program.start();
  all.cluster.run_for(100ms);
  CHECK(all.all_show("0", Status::up));
  all.cluster.run_for(60s);
  CHECK(all.accusations() == all.cluster.size());
  expect_agreement(all.cluster);
}

TEST_CASE("a crash is found if the port closes some seconds after the connection") {
  const Time gap = GENERATE(values<Time>({20ms, 500ms, 2s}));
  Programs all;
  Program& program = *all.programs[0];
  program.start();
  all.cluster.run_for(10'500ms);
  program.close_connection();
  all.cluster.run_for(gap);
  program.kill();
  all.cluster.run_for(2s);
  CHECK(all.all_show("0", Status::down));
}

TEST_CASE("a crash is found if the connection closes while the first probes are under way") {
  Programs all;
  all.cluster.slow(1, 0, 800ms), all.cluster.slow(2, 0, 800ms);
  all.programs[0]->start();
  all.cluster.run_for(500ms);
  all.programs[0]->kill();
  all.cluster.run_for(3s);
  CHECK(all.all_show("0", Status::down));
}

TEST_CASE("an idle connection that closes costs five probes, and many at once cost hardly more than one each") {
  const std::uint64_t count = GENERATE(1U, 1'500U);
  ClusterOptions options;
  options.machines = 1;
  Fleet fleet(options);
  Machine& machine = fleet.cluster.machine(0);
  machine.connect_by([](const core::ProbeTarget&) { return core::ProbeResult::connected; });
  for (std::uint64_t i = 1; i <= count; ++i)
    register_other(machine, std::to_string(i), {"10.0.0.1", static_cast<std::uint16_t>(i)}, {}, i);
  fleet.cluster.run_for(5s);
  const std::uint64_t before = machine.node().counters().crashes.probes;
  for (std::uint64_t i = 1; i <= count; ++i) machine.deliver(core::ConnectionClosed{i});
  fleet.cluster.run_for(30s);
  CHECK(machine.node().counters().crashes.probes - before == count + 4 * std::min<std::uint64_t>(count, 256));
}

TEST_CASE("a caller on the node's host has the addresses of that host probed, and no others") {
  const core::CrashDetectionSettings settings{.host_addresses = {"127.0.0.1", "10.0.0.1", "172.17.0.1"}};
  const auto is_probed = [&](const char* caller, const char* address) {
    return core::calls_from_host_of({caller}, {address, 80}, settings);
  };
  for (const char* caller : {"127.0.0.1", "127.0.0.6", "::1", "172.17.0.1"}) {
    CHECK(is_probed(caller, "10.0.0.1"));
    CHECK_FALSE(is_probed(caller, "10.0.0.2"));
  }
  CHECK_FALSE(is_probed("10.0.0.2", "10.0.0.1"));
}

TEST_CASE("a whole service that has crashed while all nodes were down is DOWN once its renewals are late") {
  ClusterOptions options;
  options.machines = GENERATE(1U, 3U);
  options.snapshot_period = 5s;
  Programs all(GENERATE(2U, 20U), options);
  for (const auto& program : all.programs) program->start();
  all.cluster.run_for(12s);
  for (const std::size_t i : all.cluster.members()) all.cluster.machine(i).kill();
  for (const auto& program : all.programs) program->kill();
  for (const std::size_t i : all.cluster.members()) all.cluster.machine(i).start();
  all.cluster.run_for(12s);
  for (const auto& program : all.programs) CHECK(all.all_show(program->id(), Status::down));
}

TEST_CASE("up to half of a service is DOWN everywhere within a second if it is killed together") {
  ClusterOptions options;
  options.machines = GENERATE(1U, 3U, 5U);
  const auto [size, killed] = GENERATE(table<std::size_t, std::size_t>({{20, 5}, {20, 8}, {20, 10}, {200, 100}}));
  Programs all(size, options);
  for (std::size_t i = 0; i < size; ++i) {
    all.programs[i]->move(i % all.cluster.size());
    all.programs[i]->start();
  }
  all.cluster.run_for(11s);
  for (std::size_t i = 0; i < killed; ++i) {
    all.programs[i]->kill();
    all.cluster.run_for(2ms);
  }
  all.cluster.run_for(1s);
  CAPTURE(options.machines, size, killed);
  for (std::size_t i = 0; i < size; ++i)
    CHECK(all.all_show(all.programs[i]->id(), i < killed ? Status::down : Status::up));
}

TEST_CASE("within 2 s of its start, a node that was killed is right about what has crashed and recovered") {
  ClusterOptions options;
  options.machines = GENERATE(1U, 3U);
  options.settings.has_disk = true;
  Programs all(4, options);
  for (const auto& program : all.programs) program->start();
  all.cluster.run_for(6s);
  all.programs[0]->kill();
  all.cluster.run_for(1s);
  for (const std::size_t i : all.cluster.members()) all.cluster.machine(i).save();
  all.programs[0]->start();
  all.programs[1]->kill();
  all.cluster.run_for(1s);
  for (const std::size_t i : all.cluster.members()) all.cluster.machine(i).kill();
  all.programs[2]->kill();
  for (const auto& program : all.programs) program->freeze();  // no heartbeat tells the nodes
  for (const std::size_t i : all.cluster.members()) all.cluster.machine(i).start();
  all.cluster.run_for(2s);
  for (const char* id : {"0", "3"}) CHECK(all.all_show(id, Status::up));
  for (const char* id : {"1", "2"}) CHECK(all.all_show(id, Status::down));
}

TEST_CASE("the restart of a node hides nothing of a service that a firewall rejects") {
  ClusterOptions options;
  options.snapshot_period = 2s;
  Programs all(8, options);
  for (std::size_t i = 0; i < all.programs.size(); ++i) {
    all.programs[i]->move(i % 3);
    all.programs[i]->start();
  }
  all.cluster.run_for(9s);
  for (const auto& program : all.programs) program->rejected = everybody;
  all.cluster.machine(0).kill();
  all.cluster.machine(0).start();
  all.cluster.run_for(20s);
  CHECK(all.accusations() == 0);
}

TEST_CASE("more new programs than the limit for probes wait for the second node, and all their crashes are found") {
  ClusterOptions options;
  options.settings.crash_detection.probes_per_second = 6;
  options.settings.self_preservation.enabled = false;
  Programs all(180, options);
  for (std::size_t i = 0; i < all.programs.size(); ++i) {
    all.programs[i]->move(i % all.cluster.size());
    all.programs[i]->start();
    all.cluster.run_for(Time(Program::interval) / 180);
  }
  all.cluster.run_for(60s);
  for (const auto& program : all.programs) {
    program->kill();
    all.cluster.run_for(1s);
    CAPTURE(program->id());
    CHECK(all.all_show(program->id(), Status::down));
  }
}

TEST_CASE("a killed program with one connection for each request is DOWN after one and a half intervals") {
  Programs all;
  all.programs[0]->keep_connection(false);
  all.programs[0]->start();
  all.cluster.run_for(12s);  // the last renewal was 2 s ago
  all.programs[0]->kill();
  all.cluster.run_for(5s);
  CHECK(all.all_show("0", Status::up));
  all.cluster.run_for(1500ms);
  CHECK(all.all_show("0", Status::down));
}

TEST_CASE("a crash is found if the program has renewed once since its home node was restarted") {
  Programs all;
  all.programs[0]->start();
  all.cluster.run_for(11s);
  all.cluster.machine(0).kill();
  all.cluster.machine(0).start();
  all.cluster.run_for(6s);  // the last renewal was 2 s ago
  all.programs[0]->kill();
  all.cluster.run_for(7s);
  CHECK(all.all_show("0", Status::down));
}

TEST_CASE("no other trouble makes an instance DOWN") {
  for (const Trouble& trouble : troubles) {
    INFO(trouble.name);
    Programs all;
    all.programs[0]->start();
    all.cluster.run_for(12s);
    trouble.begin(all);
    for (int i = 0; i < 60; ++i) {
      if (trouble.repeats && i % 7 == 6) all.programs[0]->close_connection();
      all.cluster.run_for(2s);
    }
    CHECK(all.accusations() == 0);
  }
}

TEST_CASE("an address that refuses from the start, or where a proxy accepts connections, is never accused") {
  for (const bool proxy : {false, true}) {
    Programs all;
    all.programs[0]->behind_proxy = proxy;
    if (!proxy) all.programs[0]->rejected = everybody;
    all.programs[0]->start();
    all.cluster.run_for(12s);
    all.programs[0]->kill();
    all.cluster.run_for(10s);
    CHECK(all.accusations() == 0);
  }
}

TEST_CASE("a program that closes its port but renews is UP with its next renewal, and not accused again") {
  Programs all;
  Program& program = *all.programs[0];
  program.start();
  all.cluster.run_for(12s);
  program.close_port();
  program.close_connection();
  all.cluster.run_for(1s);
  CHECK(all.all_show("0", Status::down));
  all.cluster.run_for(Program::interval);
  CHECK(all.all_show("0", Status::up));
  for (int i = 0; i < 10; ++i) {
    all.cluster.run_for(12s);
    program.close_connection();
  }
  CHECK(all.accusations() == all.cluster.size());
}

TEST_CASE("an instance without an open port is accused once, also if it renews at several nodes") {
  Programs all;
  Program& program = *all.programs[0];
  program.start();
  all.cluster.run_for(12s);
  program.close_port();
  program.close_connection();
  for (int i = 0; i < 5; ++i) {
    all.cluster.run_for(1s);
    program.move(1);
    all.cluster.run_for(Program::interval);
    program.close_connection();
    program.move(0);
    all.cluster.run_for(3 * Program::interval);
    program.close_connection();
  }
  CHECK(all.accusations() == all.cluster.size());
}

TEST_CASE("a crashed instance stays DOWN when another program takes its port, whether that registers or not") {
  Programs all;
  Program& program = *all.programs[0];
  program.start();
  all.cluster.run_for(12s);
  program.kill();
  all.cluster.run_for(1s);
  REQUIRE(all.all_show("0", Status::down));
  program.rename("new");
  program.start();
  if (GENERATE(false, true)) all.cluster.machine(0).ask(cancel("new")), program.freeze();
  for (int i = 0; i < 100; ++i) {
    all.cluster.run_for(100ms);
    CHECK(all.all_show("0", Status::down));
  }
}

TEST_CASE("a crash is found at the secure port if only that is open") {
  Programs all;
  all.programs[0]->closed_plain_port = 80;
  all.programs[0]->start();
  all.cluster.run_for(12s);
  all.programs[0]->close_connection();
  all.cluster.run_for(12s);
  CHECK(all.accusations() == 0);
  all.programs[0]->kill();
  all.cluster.run_for(1s);
  CHECK(all.all_show("0", Status::down));
}

TEST_CASE("every node tells why an instance cannot be probed, until it can") {
  Programs all;
  const auto expect = [&all](core::ProbeObstacle obstacle) {
    for (std::size_t i = 0; i < 3; ++i)
      CHECK(all.cluster.machine(i).ask(core::ReadInstance{key("0")})->state.not_probed.obstacle == obstacle);
  };
  all.programs[0]->rejected = everybody;
  all.programs[0]->start();
  all.cluster.run_for(1s);
  expect(core::ProbeObstacle::closed_port);
  all.programs[0]->rejected.clear();
  all.cluster.run_for(Program::interval);
  expect(core::ProbeObstacle::none);
  expect_agreement(all.cluster);
}

TEST_CASE("an instance that was replaced at its address and port leaves when its lease ends") {
  Programs all;
  Program& program = *all.programs[0];
  program.start();
  all.cluster.run_for(12s);
  program.kill();
  program.rename("new");
  program.start();
  all.cluster.run_for(1s);
  CHECK(all.all_show("0", Status::up));  // the new program listens on the port
  all.cluster.run_for(13s);
  CHECK(all.listed_by_none("0"));
  CHECK(all.all_show("new", Status::up));
}

TEST_CASE("a killed program is UP once it has registered at another node, also if its home node stands still") {
  Programs all;
  Program& program = *all.programs[0];
  program.start();
  all.cluster.run_for(12s);
  program.kill();
  all.cluster.run_for(1s);
  REQUIRE(all.all_show("0", Status::down));
  all.cluster.machine(0).pause();
  program.move(1);
  program.start();
  all.cluster.run_for(100ms);
  CHECK(all.status(1, "0") == Status::up);
  CHECK(all.status(2, "0") == Status::up);
}

TEST_CASE("if a second node is lost, another one gives the second opinion") {
  Programs all;
  all.programs[0]->start();
  all.cluster.run_for(12s);
  all.cluster.machine(1).kill();
  all.cluster.run_for(1s);  // the program has not renewed since
  all.programs[0]->kill();
  all.cluster.run_for(1s);
  CHECK(all.status(2, "0") == Status::down);
}

TEST_CASE("what a node knows about a port ends with a registration at another node") {
  Programs all;
  Program& program = *all.programs[0];
  program.start();
  all.cluster.run_for(12s);
  all.cluster.machine(0).ask(cancel("0"));
  program.kill();
  all.cluster.run_for(1s);
  program.rejected = everybody;
  program.move(1);
  program.start();
  all.cluster.run_for(1s);
  program.close_connection();
  program.move(0);
  all.cluster.run_for(80s);  // the first node is the home again
  program.close_connection();
  all.cluster.run_for(3s);
  CHECK(all.accusations() == 0);
}

TEST_CASE("a killed program is DOWN within a second, also if it renewed at another node than it registered") {
  Programs all;
  Program& program = *all.programs[0];
  program.start();
  program.close_connection();
  program.move(2);
  all.cluster.run_for(12s);
  program.kill();
  all.cluster.run_for(1s);
  CHECK(all.all_show("0", Status::down));
}

TEST_CASE("a program that crashes again and again is DOWN once for each crash") {
  Programs all;
  for (std::size_t crashes = 1; crashes <= 5; ++crashes) {
    all.programs[0]->start();
    all.cluster.run_for(6s);
    CHECK(all.all_show("0", Status::up));
    all.programs[0]->kill();
    all.cluster.run_for(1s);
    CHECK(all.accusations() == crashes * all.cluster.size());
  }
}

TEST_CASE("an instance that misses one heartbeat stays UP") {
  Programs all;
  all.programs[0]->start();
  all.cluster.run_for(12s);
  all.programs[0]->freeze();
  for (int second = 0; second < 30; ++second) {
    if (second == 5) all.programs[0]->thaw();
    all.cluster.run_for(1s);
    CHECK(all.all_show("0", Status::up));
  }
}

TEST_CASE("an instance whose port another service takes at once leaves with its lease, however busy the registry is") {
  const auto [machine, changes, moves] =
      GENERATE(table<std::size_t, int, bool>({{0, 1'100, false}, {1, 0, false}, {1, 0, true}}));
  Programs all;
  Program& program = *all.programs[0];
  program.start();
  if (moves) register_other(all.cluster.machine(machine), "new", {program.target().address, 9090});
  all.cluster.run_for(12s);
  program.freeze();  // the port stays open
  program.close_connection();
  all.cluster.run_for(200ms);
  register_other(all.cluster.machine(machine), "new", program.target());
  for (int i = 0; i < changes; ++i) register_other(all.cluster.machine(0), "busy", {"10.1.0.1", 80}, std::to_string(i));
  all.cluster.run_for(14s);
  CHECK(all.listed_by_none("0"));
}

TEST_CASE("an instance stays UP when another service of its process only changes its registration") {
  Programs all;
  Program& program = *all.programs[0];
  Machine& machine = all.cluster.machine(GENERATE(0u, 1u));
  program.start();
  register_other(machine, "sibling", program.target());
  all.cluster.run_for(12s);
  program.freeze();
  program.close_connection();
  all.cluster.run_for(200ms);
  register_other(machine, "sibling", program.target(), "changed");
  all.cluster.run_for(10s);
  CHECK(all.all_show("0", Status::up));
}

}  // namespace muster::sim
