// Goal: running time leaves out exactly the spans in which the node was paused or behind. Method: the test calls the
// class at chosen times.
#include <catch2/catch.hpp>

#include "server/core/base/running_time.hpp"

namespace muster::core {

using namespace std::chrono_literals;

TEST_CASE("time passes while the node is called in time") {
  RunningTime time({10s, 0});
  for (int i = 1; i <= 10; ++i) {
    time.advance({10s + i * 150ms, i * 150});
    time.sleep();
  }
  CHECK(time.running() == 11500ms);
  CHECK(time.wall_ms() == 1500);
  CHECK(time.pauses() == 0);
  CHECK(time.leases_may_expire());
}

TEST_CASE("a pause does not count, and no lease may expire right after it") {
  RunningTime time({10s, 0});
  time.advance({70s, 60'000});  // the wake-up was due at 10.1 s
  CHECK(time.pauses() == 1);
  CHECK(time.running() == 10100ms);
  CHECK(time.monotonic() == 70s);
  CHECK(time.running_at(71s) == 11100ms);
  CHECK_FALSE(time.leases_may_expire());
  time.advance({70100ms, 60'100});
  time.sleep();
  time.advance({70200ms, 60'200});
  time.sleep();
  CHECK_FALSE(time.leases_may_expire());
  time.advance({70300ms, 60'300});
  CHECK(time.leases_may_expire());
}

TEST_CASE("a short stop counts, but leases expire only up to what the node has read") {
  RunningTime time({10s, 0});
  time.advance({10900ms, 900});
  CHECK(time.running() == 10900ms);
  CHECK(time.pauses() == 0);
  CHECK_FALSE(time.leases_may_expire());
  time.advance({11800ms, 1800});
  CHECK(time.leases_may_expire());
  CHECK(time.read_until() == 10900ms);
}

TEST_CASE("running time stands while the node is behind, up to a limit that a short break does not renew") {
  RunningTime time({10s, 0});
  const auto pass = [&time](Monotonic span) {
    for (const Monotonic end = time.monotonic() + span; time.monotonic() < end; time.sleep())
      time.advance({time.monotonic() + 100ms, 0});
  };
  time.set_behind(true, 60s);
  pass(20s);
  CHECK(time.running() == 10s);
  CHECK(time.awake() == 30s);
  time.set_behind(false, 60s);
  pass(3s);  // stands for 1 s, and earns back 2 s
  CHECK(time.running() == 12s);
  time.set_behind(true, 60s);
  pass(41s);
  CHECK(time.running() == 12s);
  pass(5s);
  CHECK(time.running() == 17s);
  CHECK(time.behind());
}

TEST_CASE("running time does not go back, but wall-clock time may") {
  RunningTime time({10s, 5000});
  time.advance({9s, 4000});
  CHECK(time.running() == 10s);
  CHECK(time.wall_ms() == 4000);
}

}  // namespace muster::core
