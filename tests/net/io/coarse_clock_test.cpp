// Goal: deadlines are not late because the clock lost time. Method: the test compares the clock with the system's.
#include <catch2/catch.hpp>

#include "server/net/io/coarse_clock.hpp"

TEST_CASE("the clock loses no fractions of a millisecond, however often it ticks", "[net]") {
  constexpr std::chrono::milliseconds span{20};
  muster::net::CoarseClock clock;
  clock.start(span);
  const auto end = std::chrono::steady_clock::now() + span;
  while (std::chrono::steady_clock::now() < end) clock.tick();
  clock.tick();
  CHECK(clock.now() >= span);
}
