#include <catch2/catch.hpp>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/program.hpp"
#include "tests/sim/seeds.hpp"

// Goal: what a Java server passes on may be late, repeated or out of order, and all nodes still end up with what its
// clients did. Method: the test plays the server, first step by step, then from seeds.
namespace muster::sim {
namespace {

const core::CallerPtr java = std::make_shared<const core::Caller>(core::Caller{"10.9.0.1", "", true, 0, "10.9.0.1"});

/// Its content shows its timestamp.
core::Register stamped(const std::string& id, std::int64_t dirty_ms) {
  model::Instance instance;
  instance.host_name = instance.address = "10.0.0.1";
  instance.port = {8080, true};
  instance.metadata = {{"stamp", std::to_string(dirty_ms)}};
  return {.key = key(id),
          .payload = model::pack(instance),
          .lease = {5, 15},
          .dirty_ms = dirty_ms,
          .rules = registration_rules(Api::eureka)};
}

core::Renew stamped_heartbeat(const std::string& id, std::int64_t dirty_ms) {
  return {.key = key(id), .dirty_ms = dirty_ms, .rules = renewal_rules(Api::eureka)};
}

core::Register native_registration(core::Incarnation incarnation) {
  model::Instance instance;
  instance.host_name = instance.address = "10.0.0.1";
  instance.native = true;
  instance.node_choice = model::NodeChoice::avoids_isolated;
  return {.key = key("0"), .payload = model::pack(instance), .lease = {5, 15}, .incarnation = incarnation};
}

struct GatewayCluster : Programs {
  using Programs::Programs;

  /// Sends a command to every node, as a Java server does.
  void pass_on(const core::Command& command) {
    for (const std::size_t i : cluster.members()) cluster.machine(i).ask(command, java);
    cluster.run_for(100ms);
  }
  core::Result send(std::size_t machine, const core::Command& command, const core::CallerPtr& caller = nullptr) {
    const core::Result result = cluster.machine(machine).ask(command, caller)->result;
    cluster.run_for(100ms);
    return result;
  }
  bool all_have(const core::Register& wanted) {
    for (const std::size_t i : cluster.members()) {
      const core::EntryPtr entry = cluster.node(i).instance(wanted.key).entry;
      if (!entry || *entry->record.registration->payload != *wanted.payload) return false;
    }
    return true;
  }
};

/// A Java server and its clients. While `faults` lasts, what it sends to each node is delayed, repeated or lost.
struct UnreliableServer {
  struct Client {
    std::string id;
    std::int64_t dirty_ms = 1000;
    bool runs = false;
  };

  void act() {
    Client& client = clients[cluster.random().below(clients.size())];
    if (!client.runs || cluster.random().permille(400)) {
      client.runs = true;
      client.dirty_ms += 1000;
      for (const std::size_t i : cluster.members()) register_at(i, client);
    } else {
      client.runs = false;
      for (const std::size_t i : cluster.members()) post(i, client, core::Cancel{key(client.id)});
    }
  }
  void renew_all() {
    for (Client& client : clients)
      for (const std::size_t i : cluster.members())
        if (client.runs) post(i, client, stamped_heartbeat(client.id, client.dirty_ms));
  }
  void register_at(std::size_t machine, Client& client) { post(machine, client, stamped(client.id, client.dirty_ms)); }
  void post(std::size_t machine, Client& client, const core::Command& command) {
    Random& random = cluster.random();
    for (auto copies = faults ? random.between(0, 3) : 1; copies > 0; --copies)
      cluster.schedule().after(Time(random.between(1000, faults ? 4'000'000 : 500'000)),
                               [this, machine, &client, command] { deliver(machine, client, command); });
  }
  void deliver(std::size_t machine, Client& client, const core::Command& command) {
    const core::InstanceState before = cluster.node(machine).instance(key(client.id));
    const core::Result result = cluster.machine(machine).ask(command, java)->result;
    const core::InstanceState after = cluster.node(machine).instance(key(client.id));
    if (before.entry && after.entry) REQUIRE(after.dirty_ms >= before.dirty_ms);
    const bool not_found = result == core::Result::unknown_instance || result == core::Result::client_is_newer;
    REQUIRE(result != core::Result::cancelled);
    if (std::holds_alternative<core::Renew>(command) && not_found && client.runs) register_at(machine, client);
  }

  Cluster& cluster;
  std::vector<Client> clients{{"a"}, {"b"}, {"c"}, {"d"}};
  bool faults = true;
};

}  // namespace

TEST_CASE("a late copy of a registration does not bring back a cancelled instance") {
  GatewayCluster all;
  all.pass_on(stamped("0", 1000));
  const core::Cancel end{key("0")};
  GENERATE(true, false) ? all.pass_on(end) : static_cast<void>(all.send(1, end));
  all.cluster.run_for(5s);
  all.pass_on(stamped("0", 1000));
  CHECK(all.listed_by_none("0"));
  SECTION("unless it is newer") {
    all.pass_on(stamped("0", 1001));
  }
  SECTION("or a heartbeat has asked for it") {
    CHECK(all.send(2, stamped_heartbeat("0", 1000), java) != core::Result::unchanged);
    all.pass_on(stamped("0", 1000));
  }
  CHECK(all.listed_by_all("0"));
  expect_agreement(all.cluster);
}

TEST_CASE("a gateway never replaces a registration by an older one") {
  GatewayCluster all;
  all.pass_on(stamped("0", 2000));
  for (int round = 0; round < 15; ++round) {
    all.cluster.run_for(5s);
    all.pass_on(stamped_heartbeat("0", 2000));
    all.pass_on(stamped("0", 1000));
    REQUIRE(all.all_have(stamped("0", 2000)));
  }
  CHECK(all.send(0, stamped_heartbeat("0", 1000), java) == core::Result::client_is_older);
  CHECK(all.send(0, stamped("0", 1000)) == core::Result::ok);  // the client itself may have set its clock back
}

TEST_CASE("a native client repairs a late cancel of a gateway, and its own cancel stays final") {
  GatewayCluster all;
  const core::Renew heartbeat{.key = key("0"), .incarnation = 7};
  all.send(0, native_registration(7));
  all.send(1, core::Cancel{key("0")}, java);
  REQUIRE(all.listed_by_none("0"));
  CHECK(all.send(0, heartbeat) == core::Result::unknown_instance);
  CHECK(all.send(2, native_registration(7)) == core::Result::created);
  CHECK(all.listed_by_all("0"));
  CHECK(all.send(0, heartbeat) == core::Result::unchanged);
  all.send(0, cancel("0"));
  CHECK(all.listed_by_none("0"));
  CHECK(all.send(1, heartbeat) == core::Result::cancelled);
  CHECK(all.send(2, native_registration(7)) == core::Result::cancelled);
  expect_agreement(all.cluster);
}

TEST_CASE("a native client replaces the copy that came back from a gateway") {
  GatewayCluster all;
  all.pass_on(stamped("0", 1'760'000'000'000));
  CHECK(all.send(1, core::Renew{.key = key("0"), .incarnation = 7}) == core::Result::unknown_instance);
  CHECK(all.send(1, native_registration(7)) == core::Result::ok);
  CHECK(all.all_have(native_registration(7)));
  CHECK(all.send(2, core::Renew{.key = key("0"), .incarnation = 7}) == core::Result::unchanged);
}

TEST_CASE("an instance that arrives drained is UP after the drain, also if its registration is repeated") {
  GatewayCluster all;
  core::Register drained = stamped("0", 1000);
  drained.override_ = model::Status::out_of_service;
  all.pass_on(drained);
  REQUIRE(all.all_show("0", model::Status::out_of_service));
  SECTION("ended at the gateway") {
    all.pass_on(core::ClearOverride{key("0"), 1000, core::OverrideKind::status, model::Status::up});
  }
  SECTION("ended here") {
    all.send(1, core::ClearOverride{key("0")});
  }
  CHECK(all.all_show("0", model::Status::up));
  all.pass_on(drained);
  CHECK(all.all_show("0", model::Status::up));
}

TEST_CASE("every node knows whether an override came from a gateway, whatever its author is called") {
  GatewayCluster all;
  const auto all_know = [&](bool of_gateway) {
    for (std::size_t i = 0; i < 3; ++i)
      CHECK(core::is_override_of_gateway(all.cluster.node(i).instance(key("0")).entry->record) == of_gateway);
  };
  all.pass_on(stamped("0", 1000));
  all.pass_on(core::SetOverride{.key = key("0"), .kind = core::OverrideKind::status});
  all_know(true);
  all.send(1, core::SetOverride{.key = key("0"), .by = "via deploy script"});
  all.pass_on(stamped_heartbeat("0", 1000));
  all_know(false);
  all.pass_on(core::ClearOverride{.key = key("0"), .kind = core::OverrideKind::status});
  all_know(true);
  expect_agreement(all.cluster);
}

TEST_CASE("a copy from a list adds only unknown instances") {
  GatewayCluster all;
  all.send(0, stamped("live", 1000));
  all.send(0, stamped("ended", 1000));
  all.send(0, cancel("ended"));
  for (const char* id : {"live", "ended", "new"}) {
    core::Register copy = stamped(id, 2000);
    copy.only_if_unknown = true;
    all.send(1, copy, java);
  }
  CHECK(all.all_have(stamped("live", 1000)));
  CHECK(all.listed_by_none("ended"));
  CHECK(all.listed_by_all("new"));
}

TEST_CASE("every node knows where an instance renews, and its crash is found once it renews directly") {
  GatewayCluster all;
  all.pass_on(stamped("0", 1000));
  all.pass_on(stamped_heartbeat("0", 1000));
  for (std::size_t i = 0; i < 3; ++i) {
    const std::vector<core::GatewayInstances> via_gateway = all.cluster.node(i).by_gateway(10);
    REQUIRE(via_gateway.size() == 1);
    CHECK(via_gateway[0].gateway == "10.9.0.1");
    CHECK(via_gateway[0].examples == std::vector{key("0")});
    CHECK(all.cluster.machine(i).changes().front().change.by == "via 10.9.0.1");
  }
  bool listens = true;
  for (std::size_t i = 0; i < 3; ++i)
    all.cluster.machine(i).connect_by(
        [&listens](const auto&) { return listens ? core::ProbeResult::connected : core::ProbeResult::refused; });
  const auto itself = std::make_shared<const core::Caller>(core::Caller{"10.0.0.1", "", false, 5});
  all.send(GENERATE(0U, 1U, 2U), stamped_heartbeat("0", 1000),
           std::make_shared<const core::Caller>(core::Caller{"10.0.0.1"}));
  const std::size_t home = GENERATE(0U, 1U, 2U);
  for (int round = 0; round < 3; ++round) {
    all.send(home, stamped_heartbeat("0", 1000), itself);
    all.cluster.run_for(2s);
  }
  for (std::size_t i = 0; i < 3; ++i) CHECK(all.cluster.node(i).by_gateway(10).empty());
  listens = false;
  all.cluster.machine(home).deliver(core::ConnectionClosed{5});
  all.cluster.run_for(2s);
  CHECK(all.all_show("0", model::Status::down));
}

TEST_CASE("random late, repeated and reordered batches leave what the clients did") {
  for_seeds(40, [](std::uint64_t seed) {
    ClusterOptions options;
    options.seed = seed;
    options.settings.self_preservation.enabled = false;
    GatewayCluster all(0, options);
    UnreliableServer server{all.cluster};
    const auto run = [&](int seconds) {
      for (int second = 0; second < seconds; ++second) {
        if (server.faults) server.act();
        if (second % 5 == 0) server.renew_all();
        all.cluster.run_for(1s);
      }
    };
    run(40);
    server.faults = false;
    for (const int seconds : {15, 25}) {  // two heartbeats repair what is live, and the rest expires
      run(seconds);
      for (const auto& client : server.clients)
        if (client.runs) REQUIRE(all.all_have(stamped(client.id, client.dirty_ms)));
    }
    for (const auto& client : server.clients)
      if (!client.runs) REQUIRE(all.listed_by_none(client.id));
    expect_same_hashes(all.cluster);
  });
}

}  // namespace muster::sim
