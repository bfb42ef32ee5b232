#include <catch2/catch.hpp>

#include <memory>
#include <string>

#include "tests/sim/cluster/fleet.hpp"

// Goal: an instance that passes its check gets calls, even if a newer one has registered at its port. If the newer one
// seems to have taken the port, the nodes warn, and hide the older one unless the operator has turned that off.
// Method: `orders` has a healthy instance, and an old one at a port that each test opens and closes.
namespace muster::sim {
namespace {

using model::CheckOutcome;
using model::Status;

constexpr const char* shared_address = "10.0.1.1";
constexpr const char* playbook_address = "10.0.9.9";
const core::Key old_key = key("old"), healthy_key = key("healthy"), new_key{"billing", "new"};

struct Entry {
  core::Key key;
  std::string address = shared_address;
  std::string caller = address;
  std::string path = "/health";
  std::string version = "1";
};

ClusterOptions options_for(std::size_t machines, bool hides) {
  ClusterOptions options{.machines = machines, .settings = {}, .wire = {}, .snapshot_period = 5s};
  options.settings.checks = {.allow = {*model::parse_ip_network("10.0.0.0/8")}, .hide_succeeded = hides};
  return options;
}

struct SharedPort : Fleet {
  explicit SharedPort(std::size_t machines, bool hides = false, const Entry& old = {old_key})
      : Fleet(options_for(machines, hides)) {
    for (const std::size_t node : cluster.members())
      cluster.machine(node).check_by([this](const core::CheckTarget& target) {
        return model::CheckResult{target.address == shared_address ? outcome : outcome_elsewhere};
      });
    cluster.run_for(5s);
    add({healthy_key, "10.0.1.2"});
    add(old);
  }

  void add(const Entry& entry) {
    model::Instance instance;
    instance.host_name = instance.address = entry.address;
    instance.port = {8080, true};
    instance.metadata = {{"version", entry.version}};
    instance.checks = {{.kind = model::CheckKind::http, .path = entry.path, .remove_after_s = 90}};
    REQUIRE(cluster.machine(0).ask(core::Register{.key = entry.key, .payload = model::pack(instance)},
                                   std::make_shared<core::Caller>(core::Caller{entry.caller})));
    cluster.run_for(500ms);
  }
  void see(CheckOutcome next, Time span = 30s) {
    outcome = next;
    cluster.run_for(span);
  }
  void replace_old(CheckOutcome failure = CheckOutcome::refused) {
    see(failure);
    outcome = CheckOutcome::passed;
    add({new_key});
  }
  void restart_all() {
    for (const std::size_t node : cluster.members()) cluster.machine(node).save(), cluster.machine(node).kill();
    for (const std::size_t node : cluster.members()) cluster.machine(node).start();
    cluster.run_for(1s);
  }
  core::InstanceState old_at(std::size_t node) { return cluster.machine(node).ask(core::ReadInstance{old_key})->state; }
  /// An empty `successor` means that no node suspects the old instance.
  void expect(Status status, const std::string& successor) {
    for (const std::size_t node : cluster.members()) {
      const core::InstanceState state = old_at(node);
      CAPTURE(node);
      REQUIRE(state.entry);
      CHECK(state.entry->visible == status);
      CHECK((state.successor ? state.successor->id : "") == successor);
      CHECK(cluster.node(node).troubled_services().address_taken.size() == (successor.empty() ? 0 : 1));
    }
  }

  CheckOutcome outcome = CheckOutcome::passed, outcome_elsewhere = CheckOutcome::passed;
};

}  // namespace

TEST_CASE(
    "successors: without hiding, a suspected instance gets calls, and the warning lasts until somebody speaks for it") {
  SharedPort port(GENERATE(1u, 3u));
  port.replace_old(GENERATE(CheckOutcome::refused, CheckOutcome::timed_out));
  port.cluster.run_for(15s);
  port.expect(Status::up, "new");
  CHECK(port.old_at(0).evidence == core::Evidence::check_suspected);
  const auto known = port.cluster.node(0).known();
  port.cluster.run_for(5min);
  CHECK(port.cluster.node(0).known() == known);
  port.restart_all();
  port.see(CheckOutcome::refused);  // the successor restarts
  port.see(CheckOutcome::passed);
  port.expect(Status::up, "new");
  SECTION("it registers from its own address") {
    port.add({old_key});
  }
  SECTION("an operator registers it") {
    port.add({.key = old_key, .caller = playbook_address});
  }
  SECTION("it registers with a change") {
    port.add({.key = old_key, .version = "2"});
  }
  SECTION("it renews") {
    port.cluster.machine(0).ask(core::Renew{old_key});
  }
  SECTION("the successor leaves") {
    port.cluster.machine(0).ask(core::Cancel{new_key});
  }
  port.cluster.run_for(500ms);
  port.expect(Status::up, "");
  port.restart_all();
  port.see(CheckOutcome::refused);
  port.see(CheckOutcome::passed);
  port.expect(Status::up, "");
}

TEST_CASE("successors: a suspected instance is never UP, and is not removed") {
  SharedPort port(GENERATE(1u, 3u), /*hides=*/true);
  port.replace_old(GENERATE(CheckOutcome::refused, CheckOutcome::timed_out));
  for (int second = 0; second < 150; ++second) {
    if (second == 20) port.restart_all();
    port.expect(Status::down, "new");
    port.see(second >= 50 && second < 75 ? CheckOutcome::refused : CheckOutcome::passed, 1s);
  }
  CHECK(port.old_at(0).evidence == core::Evidence::check_succeeded);
  port.add({old_key});
  port.expect(Status::up, "");
  expect_agreement(port.cluster);
}

TEST_CASE("successors: the last instance of a service is not hidden") {
  SharedPort port(GENERATE(1u, 3u), /*hides=*/true);
  port.replace_old();
  port.cluster.run_for(15s);
  port.expect(Status::down, "new");
  SECTION("the other one leaves") {
    port.cluster.machine(0).ask(core::Cancel{healthy_key});
    CHECK(port.cluster.node(0).instance(old_key).entry->visible == Status::up);
  }
  SECTION("the other one fails") {
    port.outcome_elsewhere = GENERATE(CheckOutcome::refused, CheckOutcome::timed_out);
  }
  port.cluster.run_for(40s);
  port.expect(Status::up, "new");
  port.outcome_elsewhere = CheckOutcome::passed;
  port.add({healthy_key, "10.0.1.2"});
  port.cluster.run_for(15s);
  port.expect(Status::down, "new");
}

TEST_CASE("successors: a successor is found however its predecessor has failed") {
  SharedPort port(GENERATE(1u, 3u), /*hides=*/true);
  SECTION("no node has seen the failure yet") {
    port.outcome = CheckOutcome::refused;
  }
  SECTION("it registered once more in a crash loop") {
    port.see(CheckOutcome::refused);
    port.add({old_key});
    port.see(CheckOutcome::timed_out);
  }
  SECTION("an earlier successor has deregistered before it stopped") {
    port.replace_old();
    port.cluster.machine(0).ask(core::Cancel{new_key});
    port.see(CheckOutcome::passed);
  }
  SECTION("the successor listens for 100 s before it registers, and the nodes restart meanwhile") {
    port.see(CheckOutcome::refused);
    port.see(CheckOutcome::passed, 50s);
    port.restart_all();
    port.cluster.run_for(50s);
  }
  SECTION("the successor had another address under the same id") {
    port.add({new_key, "10.0.1.3"});
    port.see(CheckOutcome::refused);
  }
  port.add({new_key});
  port.cluster.run_for(15s);
  port.see(CheckOutcome::passed);
  port.expect(Status::down, "new");
}

TEST_CASE("successors: instances that share a process or an ingress are not suspected") {
  const bool old_is_own = GENERATE(true, false);
  SharedPort port(GENERATE(1u, 3u), /*hides=*/true,
                  {.key = old_key, .caller = old_is_own ? shared_address : playbook_address});
  const CheckOutcome failure = GENERATE(CheckOutcome::refused, CheckOutcome::timed_out);
  Entry newer{new_key};
  if (!old_is_own) {
    port.see(failure);
  } else {
    SECTION("the newer one is registered from elsewhere") {
      port.see(failure);
      newer.caller = playbook_address;
    }
    SECTION("their checks differ") {
      port.see(failure);
      newer.path = "/billing";
    }
    SECTION("the newer one comes more than two minutes after the failure") {
      port.see(failure);
      port.see(CheckOutcome::passed, 135s);
    }
    SECTION("the newer one came just before the failure, and registers again with a change") {
      port.add(newer);
      port.see(failure);
      newer.version = "2";
    }
    SECTION("the older one registers first") {
      port.see(failure);
      port.outcome = CheckOutcome::passed;
      port.add({old_key});
    }
  }
  port.outcome = CheckOutcome::passed;
  port.add(newer);
  port.cluster.run_for(15s);
  port.expect(Status::up, "");
  port.see(failure);
  port.see(CheckOutcome::passed);
  port.expect(Status::up, "");
}

TEST_CASE("successors: a process with two names keeps both if it restarts with a new id for one of them") {
  SharedPort port(GENERATE(1u, 3u), /*hides=*/true);
  port.add({new_key});
  port.cluster.run_for(10min);
  const bool deregisters = GENERATE(true, false);
  if (deregisters) port.cluster.machine(0).ask(core::Cancel{new_key});
  port.see(CheckOutcome::refused);
  port.outcome = CheckOutcome::passed;
  port.add({{"billing", "newer"}});
  port.cluster.run_for(15s);
  for (const std::size_t node : port.cluster.members()) {
    CHECK(port.old_at(node).entry->visible == Status::up);
    // Its earlier id would double the process's share, and escape a drain of the new one.
    if (!deregisters) CHECK(port.cluster.node(node).instance(new_key).entry->visible == Status::down);
  }
}

TEST_CASE("successors: a process that registers two names before it opens its port keeps both") {
  SharedPort port(GENERATE(1u, 3u), /*hides=*/true);
  port.cluster.run_for(10min);
  port.cluster.machine(0).ask(core::Cancel{old_key});
  port.see(CheckOutcome::refused);
  port.add({old_key});
  port.cluster.run_for(2s);
  REQUIRE(port.old_at(0).entry->visible == Status::down);
  port.add({new_key});
  port.cluster.run_for(20s);
  port.see(CheckOutcome::passed);
  port.expect(Status::up, "");
}

TEST_CASE("successors: a successor that deregisters and restarts does not bring the dead instance back") {
  SharedPort port(GENERATE(1u, 3u), /*hides=*/true);
  port.cluster.run_for(10min);
  port.replace_old();
  port.cluster.machine(0).ask(core::Cancel{new_key});
  port.see(CheckOutcome::passed);
  port.replace_old();
  port.cluster.run_for(15s);
  port.expect(Status::down, "new");
}

}  // namespace muster::sim
