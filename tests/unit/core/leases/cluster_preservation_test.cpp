// Goal: operators see and release the preservations of all nodes at any node. Method: one node, and one peer whose
// messages the test writes.
#include <catch2/catch.hpp>

#include "server/core/catalog/slot.hpp"
#include "server/core/leases/cluster_preservation.hpp"
#include "tests/unit/core/records_world.hpp"

namespace muster::core::test {

struct ClusterPreservationWorld : RecordsWorld {
  TimerWheel wheel{now.monotonic};
  SelfPreservation own{SelfPreservationSettings{}, wheel};
  NodeNames names;
  Effects effects;
  ClusterPreservation cluster{here.node, own, membership, names, outbox, effects};

  ClusterPreservationWorld() {
    membership.up(there, true, time.running());
    names.set_address(there.node, "there:8761");
  }

  /// Preserves the service "orders" at this node.
  void preserve() {
    for (int i = 0; i < 10; ++i) {
      Slot& slot = add(std::to_string(i));
      own.join(slot, "host-" + slot.entry->id, {});
      own.set_failing(slot, true);
    }
    for (int i = 0; i < 10; ++i)
      REQUIRE(own.preserve(*records.find({"orders", std::to_string(i)}), time.running(), time.wall_ms()));
  }
  /// Lets the peer report that it preserves the service "orders", or that it preserves nothing.
  void report(bool preserves) {
    peer::Report report;
    if (preserves) {
      report.preservations.emplace_back();
      report.preservations[0].kind = ScopeKind::service;
      report.preservations[0].name = "orders";
    }
    cluster.receive(there, std::move(report));
  }
  Outcome release() { return cluster.release({ScopeKind::service, "orders"}, "operator", time.now()); }
  /// Lets `span` pass, and returns the messages of one kind that are sent.
  template <class Kind>
  std::vector<Kind> sent(Monotonic span) {
    outbox.take();
    for (const Monotonic until = now.monotonic + span; now.monotonic < until;) {
      pass(100ms);
      cluster.pass_time(time.now());
    }
    return taken<Kind>();
  }
  template <class Kind>
  std::vector<Kind> taken() {
    std::vector<Kind> out;
    for (Outgoing& outgoing : outbox.take())
      if (auto* message = std::get_if<Kind>(&outgoing.message)) out.push_back(std::move(*message));
    return out;
  }
};

TEST_CASE("a node reports its preservations within a second of a change, and every ten seconds") {
  ClusterPreservationWorld world;
  world.sent<peer::Report>(1s);
  world.preserve();
  const auto reports = world.sent<peer::Report>(1s);
  REQUIRE(reports.size() == 1);
  REQUIRE(reports[0].preservations.size() == 1);
  CHECK(reports[0].preservations[0].name == "orders");
  CHECK(world.sent<peer::Report>(9s).empty());
  CHECK(world.sent<peer::Report>(1s).size() == 1);
}

TEST_CASE("a preservation of another node is shown with the address of that node, until it ends") {
  ClusterPreservationWorld world;
  CHECK(world.cluster.view(true, world.time.now()).missing == std::vector<std::string>{"there:8761"});
  world.report(true);
  const auto view = world.cluster.view(true, world.time.now());
  CHECK(view.missing.empty());
  REQUIRE(view.preservations.size() == 1);
  CHECK(view.preservations[0].node == "there:8761");
  world.report(true);
  world.report(false);
  CHECK(world.cluster.view(true, world.time.now()).preservations.empty());
  REQUIRE(world.effects.preservations.size() == 2);
  CHECK(world.effects.preservations[0].began);
  CHECK_FALSE(world.effects.preservations[1].began);
}

TEST_CASE("a release is forwarded, and answered once the other node confirms it") {
  ClusterPreservationWorld world;
  CHECK(world.release().result == Result::unknown_preservation);
  world.report(true);
  world.outbox.take();
  Outcome outcome = world.release();
  CHECK(outcome.result == Result::ok);
  CHECK(outcome.unanswered == std::vector<std::string>{"there:8761"});
  CHECK(world.taken<peer::Release>().size() == 1);
  world.cluster.await(7, std::move(outcome));
  SECTION("the node reports that the preservation ends") {
    world.report(true);
    CHECK(world.effects.replies.empty());
    world.report(false);
    REQUIRE(world.effects.replies.size() == 1);
    CHECK(world.effects.replies[0].id == 7);
    CHECK(world.effects.replies[0].outcome.unanswered.empty());
  }
  SECTION("the node does not answer in time") {
    world.sent<peer::Report>(ClusterPreservation::release_patience);
    REQUIRE(world.effects.replies.size() == 1);
    CHECK(world.effects.replies[0].outcome.unanswered == std::vector<std::string>{"there:8761"});
  }
}

TEST_CASE("a release of another node ends the preservation here, and is confirmed at once") {
  ClusterPreservationWorld world;
  world.preserve();
  world.outbox.take();
  world.cluster.receive(peer::Release{ScopeKind::service, "orders", "operator"}, world.time.now());
  const auto reports = world.taken<peer::Report>();
  REQUIRE(reports.size() == 1);
  REQUIRE(reports[0].preservations.size() == 1);
  CHECK(reports[0].preservations[0].ending);
  CHECK(reports[0].preservations[0].released_by == "operator");
}

}  // namespace muster::core::test
