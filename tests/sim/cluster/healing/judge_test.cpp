#include <catch2/catch.hpp>

#include <sstream>

#include "tests/sim/cluster/healing/scene.hpp"
#include "tests/sim/seeds.hpp"

// Goal: every caller has the right list after the faults, and the judge notices if one has not. Method: random trials,
// and sites in which something is wrong on purpose.
namespace muster::sim::healing {

TEST_CASE("random faults leave every reader with the right list") {
  Tally tally;
  for_seeds(500, [&](std::uint64_t seed) { run_trial(seed, tally); });
  WARN(tally.text());
}

TEST_CASE("the seed alone decides a trial") {
  const auto story_of = [](std::uint64_t seed) {
    Tally tally;
    std::ostringstream story;
    run_trial(seed, tally, &story);
    return story.str();
  };
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    const std::string first = story_of(seed);
    CHECK((story_of(seed) == first));
  }
}

TEST_CASE("the judge fails for what stays wrong") {
  Scene scene;
  Model model(0s);
  Fleet fleet(scene.site, model, 100ms);
  Readers readers;
  readers.push_back(std::make_unique<WatchReader>(scene.site, "10.0.5.1", ""));
  Tally tally;
  Judge judge(scene.site, model, fleet, readers, tally);
  const Instance instance;
  fleet.start(instance);
  judge.await_healing(interval);
  REQUIRE(readers[0]->list().size() == 1);

  SECTION("at the nodes") {
    scene.set(0, instance, GENERATE(Part::weight, Part::drain));
  }
  SECTION("at a reader") {
    readers[0]->client.pause(1h);
    fleet.set(instance, Part::weight, 50);
  }
  CHECK_THROWS_AS(judge.await_healing(interval), std::runtime_error);
}

}  // namespace muster::sim::healing
