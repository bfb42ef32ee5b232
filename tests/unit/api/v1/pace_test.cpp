// Goal: cheap rounds begin at once, and costly ones leave time for other work. Method: the test passes the times.
#include <catch2/catch.hpp>

#include <algorithm>

#include "server/api/watch/pace.hpp"

namespace muster::test {
namespace {

struct PacedRounds {
  /// A change comes after `pause`. Returns how long it waits for its round, which takes `cost`. All in microseconds.
  long change(long pause, long cost) {
    const core::Monotonic changed = now + core::Monotonic(pause);
    const core::Monotonic began = std::max(changed, pace.next());
    now = began + core::Monotonic(cost);
    pace.begin(began);
    pace.spend(core::Monotonic(cost));
    pace.end(now);
    return (began - changed).count();
  }
  /// The wait when changes have come without a pause for long.
  long steady_wait(long cost) {
    for (int i = 0; i < 1'000; ++i) change(0, cost);
    return change(0, cost);
  }

  api::Pace pace;
  core::Monotonic now{0};
};

}  // namespace

TEST_CASE("rounds that take a tenth of the time never wait, even if one of them is interrupted") {
  PacedRounds rounds;
  for (int i = 0; i < 1'000; ++i) REQUIRE(rounds.change(5'400, i == 500 ? 4'000 : 600) == 0);
}

TEST_CASE("the pause between rounds grows with their cost") {
  CHECK(PacedRounds().steady_wait(20) == 180);           // a tenth of the time
  CHECK(PacedRounds().steady_wait(1'000) == 9'000);      // the same
  CHECK(PacedRounds().steady_wait(5'000) == 15'000);     // every 20 ms
  CHECK(PacedRounds().steady_wait(400'000) == 400'000);  // half of the time
}

TEST_CASE("neither a quiet nor a busy time is remembered for long") {
  PacedRounds rounds;
  CHECK(rounds.change(3'600'000'000, 40'000) == 0);
  CHECK(rounds.change(0, 40'000) == 40'000);
  rounds.steady_wait(40'000);
  CHECK(rounds.change(41'000, 20) == 0);
  CHECK(rounds.change(0, 20) == 0);
}

TEST_CASE("no round begins during another one, and work between rounds costs nothing") {
  api::Pace pace;
  const core::Monotonic now = std::chrono::seconds(5);
  pace.spend(std::chrono::seconds(1));
  pace.end(now);
  pace.begin(now);
  CHECK(pace.next() == core::Monotonic::max());
  pace.end(now);
  CHECK(pace.next() <= now);
}

}  // namespace muster::test
