#include <catch2/catch.hpp>
#include <limits>

#include "server/core/base/hybrid_clock.hpp"

// Goal: a node never adopts or issues a clock value that other nodes would refuse. Method: wall clocks and stored
// clocks at both ends of their range.
namespace muster::core {
namespace {

constexpr model::Origin self{1, 1};
constexpr WallMs now = 1'800'000'000'000;
constexpr WallMs century = 100 * 365 * HybridClock::day_ms;

}  // namespace

TEST_CASE("a node follows the clocks of its peers up to a century ahead of its own clock") {
  HybridClock clock(self);
  clock.own(HybridClock::clock_at(now));
  CHECK(clock.limit() == HybridClock::clock_at(now + century));
  clock.observe({clock.limit(), {2, 1}});
  // Several nodes cannot move each other's clocks further, step by step.
  CHECK(clock.limit() == HybridClock::clock_at(now + century));
}

TEST_CASE("after its wall clock was set back a node still accepts the versions of its peers") {
  HybridClock clock(self);
  clock.own(HybridClock::clock_at(now));  // read from the node's disk
  clock.own(HybridClock::clock_at(0));
  CHECK(clock.limit() == HybridClock::clock_at(now + century));
}

TEST_CASE("a node never makes a version that others refuse, whatever its wall clock and its stored clock are") {
  for (const WallMs wall : {std::numeric_limits<WallMs>::min(), WallMs{0}, now, std::numeric_limits<WallMs>::max()})
    for (const std::uint64_t mark :
         {std::uint64_t{0}, model::clock_max - 1, std::numeric_limits<std::uint64_t>::max()}) {
      HybridClock clock(self);
      clock.own(mark);
      CHECK(clock.limit() < model::clock_max);
      clock.observe({std::min(mark, clock.limit()), self});
      for (int i = 0; i < 3; ++i) CHECK(clock.next(wall).clock < model::clock_max);
    }
}

TEST_CASE("a wall clock beyond the range leaves room for more versions") {
  HybridClock clock(self), other({2, 1});
  const model::Version first = clock.next(std::numeric_limits<WallMs>::max());
  const model::Version second = clock.next(std::numeric_limits<WallMs>::max());
  CHECK(first < second);
  other.own(HybridClock::clock_at(std::numeric_limits<WallMs>::max()));
  CHECK(second.clock < other.limit());
}

}  // namespace muster::core
