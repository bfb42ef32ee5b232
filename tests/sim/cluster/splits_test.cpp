#include <catch2/catch.hpp>

#include <cmath>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <utility>

#include "server/core/encoding/splits.hpp"
#include "server/core/values/weight.hpp"
#include "tests/sim/cluster/fleet.hpp"
#include "tests/sim/cluster/oracles/roaming_reader.hpp"

// Goal: at every node, the weights of the instances that are UP give each version its share.
// Method: instances with long leases come and go at three nodes, while a split is set at one of them.
namespace muster::sim {
namespace {

struct SplitFleet : Fleet {
  using Fleet::Fleet;

  void write(std::size_t node, const core::Command& command) {
    REQUIRE(cluster.machine(node).ask(command));
    cluster.run_for(20ms);
  }
  void start(const std::string& id, const std::string& version, const std::string& weight = "100",
             std::size_t node = 0) {
    model::Instance instance;
    instance.host_name = instance.address = "10.0.0.1";
    instance.metadata = {{"version", version}, {"weight", weight}};
    write(node, core::Register{.key = key(id), .payload = model::pack(instance), .lease = {1'000'000, 3'000'000}});
  }
  void start_many(const std::string& version, int count) {
    for (int number = 0; number < count; ++number) start(version + "-" + std::to_string(number), version);
  }
  void split(const model::Split& asked, std::size_t node = 0) {
    write(node, core::PutFact{core::key_of_fact(core::FactKind::split, "orders"), core::text_of_split(asked)});
  }
  void end_split(std::size_t node = 0) {
    write(node, core::PutFact{core::key_of_fact(core::FactKind::split, "orders"), std::nullopt});
  }
  core::PutFact take_back(const std::string& version) {
    return {core::key_of_fact(core::FactKind::take_back, "orders"),
            core::text_of_take_back(cluster.node(0).split("orders")->fact.version, {{version, {}}})};
  }

  /// In percent, for a caller that picks by weight. Also checks that all nodes list the same.
  double share_of(const std::string& version) {
    const core::ServiceViewPtr view = cluster.node(0).service("orders");
    for (const std::size_t node : cluster.members()) {
      CHECK(cluster.node(node).service("orders")->hash == view->hash);
      CHECK(cluster.node(node).content_root() == cluster.node(0).content_root());
    }
    double own = 0, all = 0;
    view->for_each([&](const core::EntryPtr& entry) {
      const model::PayloadView payload = model::unpacked(*entry->record.registration->payload);
      const double weight = entry->visible == model::Status::up ? core::current_weight(*entry, payload) : 0;
      all += weight;
      if (core::registered_value(payload, "version") == version) own += weight;
    });
    return all == 0 ? 0 : 100 * own / all;
  }
  bool is_up(const std::string& id) { return cluster.node(1).instance(key(id)).entry->visible == model::Status::up; }
};

}  // namespace

TEST_CASE_METHOD(SplitFleet, "split: a version gets its share, however many instances it has") {
  const auto [old_ones, new_ones] = GENERATE(std::pair(9, 1), std::pair(1, 9), std::pair(90, 1), std::pair(1, 90));
  const model::Share share = GENERATE(500U, 5000U);
  start_many("1.0", old_ones);
  split({{{"2.0", share}}}, 1);
  CHECK(share_of("1.0") == 100);
  start_many("2.0", new_ones);
  CHECK(share_of("2.0") == Approx(share / 100.0).margin(0.8));
  end_split(2);
  CHECK(share_of("2.0") == Approx(100.0 * new_ones / (old_ones + new_ones)));
}

TEST_CASE_METHOD(SplitFleet, "split: own weights count within a version") {
  start("old", "1.0");
  start("large", "2.0", "300");
  start("small", "2.0");
  start("none", "2.0", "0");
  split({{{"2.0", 2000}}});
  const auto weight_of = [&](const char* id) { return cluster.node(1).instance(key(id)).entry->allotment->weight; };
  CHECK(weight_of("large") == Approx(3 * weight_of("small")).epsilon(0.02));
  CHECK(weight_of("none") == 0);
  CHECK(share_of("2.0") == Approx(20).margin(0.5));
}

TEST_CASE_METHOD(SplitFleet, "split: an instance with a share of 0 is never UP, even if nothing else is") {
  start("old", "1.0");
  split({{{"2.0", 0}}});
  start("new", "2.0", "100", 1);
  write(0, cancel("old"));
  cluster.run_for(1min);
  for (const std::size_t node : cluster.members())
    for (const Machine::Happened& happened : cluster.machine(node).changes())
      CHECK((happened.change.entry->id != "new" || happened.change.new_status != model::Status::up));
  end_split();
  CHECK(is_up("new"));
}

TEST_CASE_METHOD(SplitFleet, "split: a switch from blue to green never leaves the service without an instance") {
  start("a", "blue");
  start("z", "green");
  for (const char* version : {"blue", "green", "blue"}) {
    split({{{version, model::whole_share}}});
    CHECK(share_of(version) == 100);
  }
  std::map<std::string, std::optional<model::Status>> statuses;
  for (const Machine::Happened& happened : cluster.machine(1).changes()) {
    statuses[happened.change.entry->id] = happened.change.new_status;
    CHECK((statuses["a"] == model::Status::up || statuses["z"] == model::Status::up));
  }
}

TEST_CASE_METHOD(SplitFleet, "split: the guard's 0 holds only while another version is UP, and only for its split") {
  start("old", "1.0");
  start("new", "2.0");
  split({.shares = {{"2.0", 500}}, .is_guarded = true});
  const core::PutFact verdict = take_back("2.0");
  write(1, verdict);
  CHECK_FALSE(is_up("new"));
  write(2, core::SetOverride{.key = key("old")});
  CHECK(share_of("2.0") == 100);
  write(2, core::ClearOverride{.key = key("old")});
  CHECK(share_of("2.0") == 0);
  split({.shares = {{"2.0", 1000}}, .is_guarded = true});
  write(2, verdict);  // from a node that has not heard of the new split
  CHECK(share_of("2.0") == Approx(10).margin(0.5));
}

TEST_CASE_METHOD(SplitFleet, "split: a reserve steps in for a version with a share of 0") {
  start("own", "2.0");
  start("standby", "1.0");
  write(0, core::PatchMetadata{key("standby"), {{"muster-reserve", "true"}}});
  CHECK(share_of("2.0") == 100);
  split({{{"2.0", 0}}});
  CHECK(share_of("1.0") == 100);
  split({{{"1.0", 0}}});
  write(0, cancel("own"));
  CHECK_FALSE(is_up("standby"));
}

TEST_CASE("split: it outlasts a restart of all nodes, and a node that was away learns of its end") {
  ClusterOptions options;
  options.snapshot_period = 1s;
  SplitFleet fleet(options);
  fleet.start_many("1.0", 9);
  fleet.start_many("2.0", 1);
  fleet.split({{{"2.0", 500}}});
  fleet.cluster.run_for(2s);
  for (const std::size_t node : fleet.cluster.members()) fleet.cluster.machine(node).kill();
  for (const std::size_t node : fleet.cluster.members()) fleet.cluster.machine(node).start();
  fleet.cluster.run_for(5s);
  CHECK(fleet.share_of("2.0") == Approx(5).margin(0.2));
  fleet.cluster.machine(2).kill();
  fleet.end_split();
  fleet.cluster.run_for(5s);
  fleet.cluster.machine(2).start();
  fleet.cluster.run_for(5s);
  CHECK(fleet.share_of("2.0") == 10);
}

TEST_CASE_METHOD(SplitFleet, "split: a rollout changes a bounded number of weights for each instance") {
  constexpr int count = 600;
  start_many("1.0", count);
  split({{{"2.0", 5000}}});
  const std::uint64_t before = cluster.node(0).revision();
  for (int number = 0; number < count; ++number) start("1.0-" + std::to_string(number), "2.0");
  CHECK(cluster.node(0).revision() - before < std::uint64_t{150} * count);
}

TEST_CASE_METHOD(SplitFleet, "split: after any writes, the shares hold, and a reader that moves has the statuses") {
  std::mt19937 random(GENERATE(range(1U, 6U)));
  RoamingReader reader({"orders"});
  start("lasting", "0");
  model::Split asked;
  for (int step = 0; step < 200; ++step) {
    const std::size_t node = random() % 3;
    const std::string id = std::to_string(random() % 12);
    if (const auto kind = random() % 10; kind == 0) {
      const auto any_share = [&] { return static_cast<model::Share>(random() % 4 * 1000); };
      split(asked = {{{"1", any_share()}, {"2", any_share()}}}, node);
    } else if (kind == 1) {
      asked = {};
      end_split(node);
    } else if (kind < 4) {
      write(node, cancel(id));
    } else {
      start(id, std::to_string(random() % 3), std::to_string(50 + random() % 150), node);
    }
    reader.poll(cluster.machine(random() % 3));
    if (asked.shares.empty()) continue;
    const core::Portions& portions = *cluster.node(0).split("orders")->portions;
    double present = 0;
    for (const core::Portion& one : portions.all()) present += one.instances > 0 ? one.share : 0;
    for (const core::Portion& one : portions.all()) {
      const double expected = one.instances > 0 ? 100 * one.share / present : 0;
      CHECK(share_of(one.version.empty() ? "0" : one.version) == Approx(expected).margin(1));
    }
  }
}

}  // namespace muster::sim
