#include <catch2/catch.hpp>

#include "tests/sim/cluster/healing/readers/eureka.hpp"
#include "tests/sim/cluster/healing/scene.hpp"

// Goal: faults that gave wrong lists stay fixed. Method: the shortest history of each, on three nodes.
namespace muster::sim::healing {

TEST_CASE("a weight ends with its instance, also if that returns at a node that missed the deregistration") {
  Instance instance = GENERATE(Instance{}, Instance{Api::eureka}, Instance{Api::native, Proof::check},
                               Instance{Api::consul, Proof::check}, Instance{Api::nacos, Proof::check});
  Scene scene;
  scene.add(0, instance);
  scene.set(0, instance, Part::weight, 0);
  scene.cut_off(2);
  scene.remove(0, instance);
  if (instance.api == Api::eureka) instance.port = "81";  // an equal registration would only renew the lease
  scene.add(2, instance);
  SECTION("the registered weight counts") {
    CHECK(scene.healed(instance) == "UP 100");
  }
  SECTION("a later weight stays") {
    scene.set(2, instance, Part::weight, 50);
    CHECK(scene.healed(instance) == "UP 50");
  }
  SECTION("a drain stays") {
    scene.set(2, instance, Part::drain_of_deploy);
    CHECK(scene.healed(instance) == "OUT_OF_SERVICE 100");
  }
}

TEST_CASE("what operators have set ends with a deregistration at a node that never knew the instance") {
  const Instance instance{Api::consul, GENERATE(Proof::check, Proof::ttl)};
  Scene scene;
  scene.cut_off(2);
  scene.add(0, instance);
  scene.set(0, instance, GENERATE(Part::weight, Part::maintenance, Part::eureka_status), 0);
  scene.run_for(1s);
  scene.remove(2, instance);
  scene.run_for(1s);
  scene.add(0, instance);
  if (instance.proof == Proof::ttl) REQUIRE(scene.send(0, heartbeat_of(instance, scene.started_ms)).ok());
  SECTION("the registration counts") {
    CHECK(scene.healed(instance) == "UP 100");
  }
  SECTION("a later weight stays") {
    scene.set(0, instance, Part::weight, 50);
    CHECK(scene.healed(instance) == "UP 50");
  }
}

TEST_CASE("the maintenance of an instance outlasts that of its host, which ends at a node that never heard of it") {
  const Instance instance{Api::consul, Proof::check};
  Scene scene;
  scene.add(0, instance);
  scene.set(0, instance, Part::host_maintenance);
  scene.run_for(1s);
  scene.cut_off(2);
  scene.set(0, instance, Part::maintenance);
  scene.run_for(1s);
  const bool ends_too = GENERATE(false, true);
  scene.set(2, instance, Part::host_maintenance, unset);
  if (ends_too) scene.set(2, instance, Part::maintenance, unset);
  CHECK(scene.healed(instance) == (ends_too ? "UP 100" : "OUT_OF_SERVICE 100"));
}

TEST_CASE("the later weight wins although a node must write the instance anew, since a third has forgotten it") {
  const Instance instance{};
  ClusterOptions options = quick_cluster(3);
  options.settings.limits.tombstones = 1;
  options.settings.self_preservation.enabled = false;
  Scene scene(options);
  scene.add(1, instance);
  const auto renew_for = [&, started_ms = scene.started_ms](Time span) {
    for (Time passed{0}; passed < span; passed += 1s, scene.run_for(1s))
      for (const std::size_t node : {1U, 2U}) {
        const Reply reply = scene.send(node, heartbeat_of(instance, started_ms));
        CAPTURE(node, reply.body);
        REQUIRE(reply.ok());
      }
  };
  scene.run_for(1s);
  scene.cut_off(0);
  scene.cut_off(1);
  const std::size_t later = GENERATE(1U, 2U);
  scene.set(3 - later, instance, Part::weight, 50);
  renew_for(1s);
  scene.set(later, instance, Part::weight, 20);
  renew_for(30s);
  Instance other;
  for (const char* service : {"first", "second", "third"}) {
    other.service = service;
    scene.add(0, other);
    scene.remove(0, other);
  }
  renew_for(2s);
  scene.site.cluster().heal(0, 2);
  scene.site.cluster().heal(2, 0);
  renew_for(3s);
  CHECK(scene.healed(instance) == "UP 20");
}

// This outcome is accepted. It is what Nacos's rule demands: an instance that returns within a minute stays offline.
// The instance is UP in between only because these nodes forget a removal within that minute. musterd cannot, since
// the least `retention.tombstone_s` is 60.
TEST_CASE("an old snapshot makes a Nacos instance offline again if its removal was forgotten within a minute") {
  const Instance instance{Api::nacos};
  ClusterOptions options = quick_cluster(3);
  options.snapshot_period = 1h;
  options.settings.tombstone_retention = GENERATE(14s, 60s);
  Scene scene(options);
  Instance other{Api::consul, Proof::ttl};  // without it, the nodes would restart empty, and wait for a refill
  other.service = "other";
  scene.add(0, other);
  scene.add(0, instance);
  scene.set(0, instance, Part::nacos_offline);
  scene.remove(0, instance);
  for (std::size_t node = 0; node < 3; ++node) scene.site.cluster().machine(node).save();
  scene.run_for(20s);
  scene.add(0, instance);
  CHECK(scene.healed(instance) == (options.settings.tombstone_retention < 60s ? "UP 100" : "OUT_OF_SERVICE 100"));
  for (std::size_t node = 0; node < 3; ++node) scene.site.kill(node);
  for (std::size_t node = 0; node < 3; ++node) scene.site.start(node);
  scene.run_for(10s);
  scene.add(0, instance);
  CHECK(scene.healed(instance) == "OUT_OF_SERVICE 100");
}

TEST_CASE("an offline state that the nodes had forgotten does not return from an old snapshot") {
  const Instance instance{Api::nacos};
  ClusterOptions options = quick_cluster(3);
  options.snapshot_period = 1h;
  Scene scene(options);
  scene.add(0, instance);
  scene.set(0, instance, Part::nacos_offline);
  scene.remove(0, instance);
  scene.site.cluster().machine(0).save();
  scene.run_for(70s);
  scene.add(0, instance);
  scene.remove(0, instance);
  scene.add(0, instance);
  REQUIRE(scene.healed(instance) == "UP 100");
  scene.site.kill(0);
  scene.site.start(0);
  CHECK(scene.healed(instance) == "UP 100");
}

TEST_CASE("the weight of an evicted lease that the nodes had forgotten does not return from an old snapshot") {
  const Instance instance{};
  ClusterOptions options = quick_cluster(3);
  options.snapshot_period = 1h;
  Scene scene(options);
  scene.add(0, instance);
  scene.set(0, instance, Part::weight, 0);
  while (scene.site.cluster().node(2).has_instances(instance.service)) scene.run_for(1s);
  scene.site.cluster().machine(2).save();
  scene.run_for(40s);
  scene.add(1, instance);
  scene.site.kill(2);
  scene.site.start(2);
  CHECK(scene.healed(instance) == "UP 100");
}

TEST_CASE("a weight that the nodes had forgotten does not return from an old snapshot with a later drain") {
  const Instance instance{Api::nacos};
  ClusterOptions options = quick_cluster(3);
  options.snapshot_period = 1h;
  Scene scene(options);
  scene.add(0, instance);
  scene.set(0, instance, Part::weight, 300);
  scene.remove(0, instance);
  scene.site.cluster().machine(0).save();
  scene.run_for(70s);
  scene.add(0, instance);
  scene.set(0, instance, Part::drain);
  scene.set(0, instance, Part::drain, unset);
  scene.site.kill(0);
  scene.site.start(0);
  CHECK(scene.healed(instance) == "UP 100");
}

TEST_CASE("a status ends with its instance, also if the node that deregistered it did not know the status") {
  const Instance instance{Api::eureka};
  Scene scene;
  scene.add(0, instance);
  scene.cut_off(2);
  scene.set(2, instance, Part::eureka_status);
  scene.remove(0, instance);
  scene.add(2, {.api = Api::eureka, .weight = 300});
  CHECK(scene.healed(instance) == "UP 300");
}

TEST_CASE("the late deregistration of an old process leaves the weight of the new one") {
  const Instance instance;
  Scene scene;
  scene.add(0, instance);
  const Call late = deregistration_of(instance, scene.started_ms);
  scene.cut_off(2);
  scene.add(2, instance);
  scene.set(2, instance, Part::weight, 50);
  REQUIRE(scene.send(0, late).ok());
  if (GENERATE(false, true)) REQUIRE(scene.send(2, registration_of({.port = "81"}, scene.started_ms)).ok());
  CHECK(scene.healed(instance) == "UP 50");
}

TEST_CASE("a node that takes back a forgotten lease does not bring back its ended drain") {
  const Part drain = GENERATE(Part::drain, Part::drain_of_deploy);
  const bool is_ended = GENERATE(true, false);
  const Instance instance;
  ClusterOptions options = Scene::usual_options();
  options.settings.limits.tombstones = 0;
  Scene scene(options);
  scene.add(2, instance);
  scene.set(2, instance, drain);
  scene.cut_off(2);
  if (is_ended) scene.set(0, instance, drain, unset);
  for (int i = 0; i < 40; ++i) {
    scene.run_for(interval);
    REQUIRE(scene.send(2, heartbeat_of(instance, scene.started_ms)).ok());
  }
  REQUIRE(scene.site.cluster().evictions() > 0);
  CHECK(scene.healed(instance) == (is_ended ? "UP 100" : "OUT_OF_SERVICE 100"));
}

TEST_CASE("a Nacos instance stays offline over a restart if the node that deregistered it did not know that") {
  const Instance instance{Api::nacos};
  Scene scene;
  scene.add(0, instance);
  scene.cut_off(2);
  scene.set(2, instance, Part::nacos_offline);
  scene.remove(0, instance);
  scene.healed(instance);
  scene.add(1, instance);
  CHECK(scene.healed(instance) == "OUT_OF_SERVICE 100");
}

TEST_CASE("a Nacos instance that returns within a minute stays offline, also at a node that never knew it") {
  const Time absence = GENERATE(5s, 70s);
  const Instance instance{Api::nacos};
  Scene scene;
  scene.cut_off(2);
  scene.add(0, instance);
  scene.set(0, instance, Part::nacos_offline);
  scene.remove(0, instance);
  scene.run_for(absence);
  scene.add(2, instance);
  CHECK(scene.healed(instance) == (absence < 1min ? "OUT_OF_SERVICE 100" : "UP 100"));
}

TEST_CASE("a Nacos instance stays offline over a restart during which its node has restarted too") {
  const Instance instance{Api::nacos};
  Scene scene;
  scene.add(0, instance);
  scene.set(0, instance, Part::nacos_offline);
  scene.remove(0, instance);
  scene.run_for(20s);
  scene.site.kill(0);
  scene.site.start(0);
  scene.run_for(2s);
  scene.add(0, instance);
  CHECK(scene.healed(instance) == "OUT_OF_SERVICE 100");
}

TEST_CASE("a Nacos instance stays offline at a node that has missed its whole deployment") {
  const Instance instance{Api::nacos};
  Scene scene;
  scene.add(0, instance);
  scene.set(0, instance, Part::nacos_offline);
  scene.cut_off(2);
  scene.set(0, instance, Part::drain_of_deploy);
  scene.remove(0, instance);
  scene.set(0, instance, Part::drain_of_deploy, unset);
  scene.add(2, {.api = Api::nacos, .weight = 300});
  CHECK(scene.healed(instance) == "OUT_OF_SERVICE 300");
}

TEST_CASE("a persistent Nacos instance stays removed if its node knew only a predecessor") {
  const Instance predecessor = GENERATE(Instance{Api::nacos}, Instance{Api::consul, Proof::check});
  const Instance persistent{Api::nacos, Proof::check};
  const bool returns = GENERATE(false, true);
  Scene scene;
  scene.add(0, predecessor);
  scene.cut_off(2);
  scene.remove(0, predecessor);
  scene.add(0, persistent);
  scene.remove(2, persistent);
  if (returns) scene.add(0, persistent);
  scene.healed(persistent);
  CHECK(scene.send(0, {Port::main, "GET", "/v1/services/shop/instances/" + persistent.id()}).ok() == returns);
}

TEST_CASE("an operator who puts a Nacos instance online wins over a node that restores its offline state") {
  const Instance instance{Api::nacos, Proof::check};
  Scene scene;
  scene.cut_off(2);
  scene.add(0, instance);
  scene.set(0, instance, Part::nacos_offline);
  scene.cut_off(1);
  scene.remove(0, instance);
  scene.set(1, instance, Part::nacos_offline, unset);
  scene.add(2, instance);
  scene.site.cluster().heal_all();
  scene.cut_off(1);
  scene.run_for(5s);
  CHECK(scene.healed(instance) == "UP 100");
}

TEST_CASE("a reader of deltas sees an instance that was replaced just before a warm restart") {
  const bool is_in_snapshot = GENERATE(true, false);
  const Instance old{.name = "old"}, next{.name = "new", .port = "81"};
  Scene scene;
  scene.add(0, old);
  EurekaReader reader(scene.site, "10.0.5.1", /*returns_cookies=*/false, nullptr);
  reader.client.move_to(1);
  scene.run_for(interval);
  REQUIRE(reader.list() == List{{"shop", old.endpoint()}});
  reader.client.pause(1s);
  scene.site.cluster().machine(1).save();
  scene.remove(0, old);
  scene.add(0, next);
  if (is_in_snapshot) scene.site.cluster().machine(1).save();
  scene.site.kill(1);
  scene.site.start(1);
  scene.run_for(interval);
  CHECK(reader.client.node() == 1);
  CHECK(reader.list() == List{{"shop", next.endpoint()}});
}

}  // namespace muster::sim::healing
