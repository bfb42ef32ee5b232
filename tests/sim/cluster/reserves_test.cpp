#include <catch2/catch.hpp>

#include <algorithm>
#include <array>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/cluster/oracles/roaming_reader.hpp"
#include "tests/sim/cluster/program.hpp"

// Goal: a reserve gets calls exactly while no instance of a better rank can take them, at every node. Method: programs
// with a lease of 5 and 15 s are the service's own instances. The reserves have long leases, and nobody renews them.
namespace muster::sim {
namespace {

constexpr model::Status in_use = model::Status::up, kept_idle = model::Status::out_of_service;
const std::string imported = "muster-sync.west.10.9.0.1:80";

core::Register with_rank(const std::string& id, const char* rank, const char* weight = "100",
                         const char* below = nullptr) {
  model::Instance instance;
  instance.host_name = instance.address = "10.9.0.1";
  instance.metadata = {{"muster-reserve", rank}, {"weight", weight}};
  if (below != nullptr) instance.metadata.insert(instance.metadata.begin() + 1, {"muster-reserve-below", below});
  return {.key = key(id), .payload = model::pack(instance), .lease = {3000, 9000}};
}

struct Region : Programs {
  explicit Region(std::size_t count, bool can_be_probed = true) : Programs(count) {
    for (const auto& program : programs) program->behind_proxy = !can_be_probed;
    for (std::size_t i = 0; i < count; ++i) programs[i]->move(i % cluster.size()), programs[i]->start();
    cluster.run_for(11s);
  }

  void write(core::Command command, std::size_t node = 0) {
    const auto outcome = cluster.machine(node).ask(std::move(command));
    REQUIRE(outcome);
    cluster.run_for(100ms);
  }
  void set_weight(const std::string& id, const char* weight) {
    write(core::PatchMetadata{key(id), {{"weight", weight}}});
  }
};

}  // namespace

TEST_CASE("a reserve steps in with the crash of the last instance, and goes back when one returns") {
  Region region(GENERATE(2u, 20u));
  REQUIRE(region.cluster.machine(0).ask(with_rank("abroad", "true"))->state.entry->visible == kept_idle);
  region.cluster.run_for(100ms);
  for (const auto& program : region.programs) {
    CHECK(region.all_show("abroad", kept_idle));
    program->kill();
    while (region.status(1, program->id()) != model::Status::down) region.cluster.run_for(10ms);
  }
  CHECK(region.status(1, "abroad") == in_use);
  region.cluster.run_for(100ms);
  CHECK(region.all_show("abroad", in_use));
  region.programs[0]->start();
  region.cluster.run_for(6s);
  CHECK(region.all_show("abroad", kept_idle));
  CHECK(region.cluster.node(0).content_root() == region.cluster.node(1).content_root());
}

TEST_CASE("instances that are UP only because their service fails open hold no reserve back") {
  Region region(GENERATE(12u, 20u));  // fewer are evicted when their leases end
  const std::string rank = GENERATE("true", "last");
  for (const char* id : {"abroad-1", "abroad-2"}) region.write(with_rank(id, rank.c_str()));
  for (const auto& program : region.programs) program->vanish();
  region.cluster.run_for(25s);
  CHECK(region.all_show("abroad-1", in_use));
  // A stale copy may be dead too, so it is no reason to hide them.
  CHECK(region.all_show("0", rank == "last" ? model::Status::up : model::Status::down));
  const std::uint64_t revision = region.cluster.node(0).revision();
  region.cluster.run_for(30s);
  CHECK(region.cluster.node(0).revision() == revision);
  region.programs[0]->start();
  region.cluster.run_for(6s);
  CHECK(region.all_show("abroad-1", kept_idle));
}

TEST_CASE("if most instances are silent, as many sound reserves take their place") {
  const auto [own, silent, reserves, is_replaced] = GENERATE(table<std::size_t, std::size_t, std::size_t, bool>(
      {{12, 8, 8, true}, {120, 80, 120, true}, {12, 8, 7, false}, {12, 6, 12, false}, {6, 4, 12, false}}));
  CAPTURE(own, silent, reserves);
  Region region(own);
  for (std::size_t i = 0; i < reserves; ++i) region.write(with_rank("abroad-" + std::to_string(i), "true"));
  region.write(with_rank("stale", "last"));
  for (std::size_t i = 0; i < silent; ++i) region.programs[i]->vanish();
  region.cluster.run_for(25s);
  CHECK(region.all_show("abroad-0", is_replaced ? in_use : kept_idle));
  CHECK(region.all_show("stale", kept_idle));
  CHECK(region.all_show(region.programs.back()->id(), model::Status::up));
  if (!is_replaced) return;
  CHECK(region.all_show("0", model::Status::down));
  const std::uint64_t revision = region.cluster.node(0).revision();
  region.cluster.run_for(30s);
  CHECK(region.cluster.node(0).revision() == revision);
  for (std::size_t i = 0; i < silent; ++i) region.programs[i]->start();
  region.cluster.run_for(6s);
  CHECK(region.all_show("abroad-0", kept_idle));
}

TEST_CASE("an imported reserve helps the survivors if most own instances have failed, and a standby does not") {
  const auto [own, failed, helps] = GENERATE(table<std::size_t, std::size_t, bool>(
      {{20, 19, true}, {200, 190, true}, {3, 2, true}, {20, 11, true}, {20, 10, false}, {2, 1, false}}));
  CAPTURE(own, failed);
  Region region(own);
  region.write(with_rank(imported, "true"));
  region.write(with_rank("standby", "true"));
  region.write(with_rank(imported + "2", "true", "100", "1"));
  for (std::size_t i = 0; i < failed; ++i) region.programs[i]->kill();
  for (const Time span : {Time(25s), Time(5min)}) {
    region.cluster.run_for(span);
    CHECK(region.all_show(imported, helps ? in_use : kept_idle));
    CHECK(region.all_show("standby", kept_idle));
    CHECK(region.all_show(imported + "2", kept_idle));
  }
  for (std::size_t i = 0; i < failed; ++i) region.programs[i]->start();
  region.cluster.run_for(8s);
  CHECK(region.all_show(imported, kept_idle));
}

TEST_CASE("an imported reserve helps for an hour after the evictions, also at a node that restarts meanwhile") {
  Region region(5);
  region.write(with_rank(imported, "true"));
  for (std::size_t i = 0; i < 4; ++i) region.programs[i]->kill();
  region.cluster.run_for(2min);
  REQUIRE(region.listed_by_none("0"));
  region.cluster.machine(2).kill();
  region.cluster.machine(2).start();
  region.cluster.run_for(55min);
  CHECK(region.all_show(imported, in_use));
  region.cluster.run_for(10min);
  CHECK(region.all_show(imported, kept_idle));
}

TEST_CASE("after all own instances were drained, an imported reserve helps until half of them are back") {
  Region region(0);
  region.write(with_rank(imported, "true"));
  for (int number = 0; number < 6; ++number) {
    region.write(with_rank(std::to_string(number), "false"));
    region.write(core::SetOverride{.key = key(std::to_string(number))});
  }
  region.cluster.run_for(3s);
  for (int number = 0; number < 3; ++number) {
    CHECK(region.all_show(imported, in_use));
    region.write(core::ClearOverride{.key = key(std::to_string(number))});
    region.cluster.run_for(3s);
  }
  CHECK(region.all_show(imported, kept_idle));
}

TEST_CASE("an imported reserve stays idle while a service is scaled down, drained or replaced") {
  Region region(0);
  region.write(with_rank(imported, "true"));
  const auto start = [&](int number) { region.write(with_rank(std::to_string(number), "false")); };
  for (int number = 0; number < 10; ++number) start(number);
  const auto run_and_check = [&](int seconds) {
    for (; seconds > 0; --seconds) {
      region.cluster.run_for(1s);
      REQUIRE(region.all_show(imported, kept_idle));
    }
  };
  SECTION("all but one report DOWN, and deregister, as Spring does") {
    for (int number = 1; number < 10; ++number)
      region.write(core::SetStatus{key(std::to_string(number)), model::Status::down});
    run_and_check(3);
    for (int number = 1; number < 10; ++number) region.write(cancel(std::to_string(number)));
  }
  SECTION("all but one are drained, and then fail") {
    for (int number = 1; number < 10; ++number) {
      region.write(core::SetOverride{.key = key(std::to_string(number))});
      region.write(core::SetStatus{key(std::to_string(number)), model::Status::down});
    }
  }
  SECTION("each is replaced three times, and the dead stay listed") {
    for (int number = 0; number < 30; ++number) {
      start(number + 10);
      region.write(core::SetStatus{key(std::to_string(number)), model::Status::down});
      run_and_check(1);
    }
  }
  run_and_check(30);
}

TEST_CASE("a reserve that names a number gets calls while fewer own instances work") {
  Region region(0);
  region.write(with_rank("three", "true", "100", "3"));
  region.write(with_rank("usual", "true", "100", GENERATE("1", "0", "-3", "3 ", "many", "", "99999999999")));
  region.write(with_rank("stale", "last", "100", "9"));
  const auto check = [&](int working) {
    CAPTURE(working);
    CHECK(region.all_show("three", working < 3 ? in_use : kept_idle));
    CHECK(region.all_show("usual", working < 1 ? in_use : kept_idle));
    CHECK(region.all_show("stale", kept_idle));
  };
  for (int own = 1; own <= 5; ++own) {
    region.write(with_rank(std::to_string(own), "false"));
    check(own);
  }
  region.set_weight("5", "0");
  check(4);
  region.write(core::SetOverride{.key = key("4")});
  check(3);
  for (int own = 3; own >= 1; --own) {
    region.write(cancel(std::to_string(own)));
    check(own - 1);
  }
  region.write(core::ClearOverride{.key = key("4")});
  region.write(core::PatchMetadata{key("three"), {{"muster-reserve-below", "1"}}});
  CHECK(region.all_show("three", kept_idle));
}

TEST_CASE("a service fails open if the originals of its reserve do too") {
  Region region(12);
  region.write(with_rank("abroad", "true"));
  for (const auto& program : region.programs) program->vanish();
  region.cluster.run_for(25s);
  REQUIRE(region.all_show("0", model::Status::down));
  core::Register failing = with_rank("abroad", "true");
  model::Instance instance;
  instance.host_name = instance.address = "10.9.0.1";
  instance.metadata = {{"muster-reserve", "true"}, {"muster-failing", "true"}};
  failing.payload = model::pack(instance);
  region.write(failing);
  region.cluster.run_for(5s);
  CHECK(region.all_show("0", model::Status::up));
  CHECK(region.all_show("abroad", kept_idle));
}

TEST_CASE("leases that are preserved without a probe hold back only a stale reserve") {
  Region region(10, /*can_be_probed=*/false);
  for (const auto& program : region.programs) program->freeze();
  const std::string rank = GENERATE("true", "last");
  region.write(with_rank("abroad", rank.c_str()));
  region.cluster.run_for(30s);
  REQUIRE(region.all_show("0", model::Status::up));
  CHECK(region.all_show("abroad", rank == "last" ? kept_idle : in_use));
}

TEST_CASE("the loss of a node, or a frozen program with an open port, calls no reserve") {
  Region region(GENERATE(1u, 2u));
  region.write(with_rank("abroad", "true"), 2);
  if (GENERATE(true, false)) {
    region.cut_off(0);
  } else {
    for (const auto& program : region.programs) program->freeze();
  }
  for (int step = 0; step < 300; ++step) {
    region.cluster.run_for(100ms);
    REQUIRE(region.all_show("abroad", kept_idle));
  }
}

TEST_CASE("ranks, drains and the weight 0 decide which reserve is needed") {
  Region region(1);
  region.write(with_rank("abroad", "true"));
  region.write(with_rank("stale", "last"));
  const auto uses = [&](bool abroad, bool stale) {
    return region.all_show("abroad", abroad ? in_use : kept_idle) &&
           region.all_show("stale", stale ? in_use : kept_idle);
  };
  CHECK(uses(false, false));
  region.set_weight("0", "0");
  CHECK(uses(true, false));
  region.set_weight("abroad", "0");
  CHECK(uses(false, true));
  region.write(core::SetOverride{.key = key("0")});
  CHECK(uses(true, true));
  region.write(core::ClearOverride{.key = key("0")});
  region.set_weight("0", "1");
  CHECK(uses(false, false));
  region.write(core::PatchMetadata{key("stale"), {{"muster-reserve", std::nullopt}}});
  CHECK(uses(false, true));
}

TEST_CASE("after random writes, each node and a reader that moves between them agree with the rule") {
  Region region(0);
  RoamingReader reader({"orders"});
  std::mt19937 random(GENERATE(range(1u, 6u)));
  const std::array ranks{"false", "true", "last"};
  for (int step = 0; step < 150; ++step) {
    const std::string id = std::to_string(random() % 5);
    core::Register command = with_rank(id, ranks[random() % 3], random() % 3 == 0 ? "0" : "100");
    if (random() % 4 == 0) command.reported = model::Status::down;
    region.write(random() % 3 == 0 ? core::Command(cancel(id)) : command, random() % 3);
    const std::size_t node = random() % 3;
    reader.poll(region.cluster.machine(node));
    std::vector<core::EntryPtr> reported_up;
    if (const auto view = region.cluster.node(node).service("orders"))
      view->for_each([&](const core::EntryPtr& entry) {
        if (entry->record.registration->reported == model::Status::up) reported_up.push_back(entry);
      });
    const auto rank_and_weight = [&](const core::EntryPtr& entry) {
      const auto metadata = model::unpacked(*entry->record.registration->payload).metadata;
      return std::pair(std::ranges::find(ranks, metadata[0].second) - ranks.begin(), metadata[1].second != "0");
    };
    for (const core::EntryPtr& entry : reported_up) {
      const auto holds_it_back = [&](const core::EntryPtr& other) {
        return rank_and_weight(other).first < rank_and_weight(entry).first &&
               (rank_and_weight(other).second || !rank_and_weight(entry).second);
      };
      REQUIRE(entry->visible == (std::ranges::any_of(reported_up, holds_it_back) ? kept_idle : in_use));
    }
  }
}

TEST_CASE("no command makes a copy UP while its original is not") {
  Region region(0);
  const std::string id = "muster-sync.west.10.9.0.1:80";
  const core::SetOverride to_up{.key = key(id), .value = model::Status::up, .kind = core::OverrideKind::status};
  const core::SetOverride to_out{.key = key(id), .kind = core::OverrideKind::status};
  const core::ClearOverride end_as_up{.key = key(id), .kind = core::OverrideKind::status, .status = model::Status::up};
  core::Register copy = with_rank(id, "false");
  region.write(copy);
  region.write(to_out);
  region.write(to_up);
  CHECK(region.all_show(id, model::Status::up));
  copy.reported = GENERATE(model::Status::down, model::Status::out_of_service);
  region.write(copy);
  const core::SetOverride drain{.key = key(id)};
  for (const core::Command& command : std::vector<core::Command>{to_up, core::SetStatus{key(id)}, to_out, end_as_up,
                                                                 to_out, drain, core::ClearOverride{key(id)}}) {
    region.write(command);
    CHECK(region.status(0, id) != model::Status::up);
  }
}

}  // namespace muster::sim
