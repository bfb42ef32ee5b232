// Goal: a request that is read right after a pause counts as old as that pause. Method: the test calls the clock at
// chosen times.
#include <catch2/catch.hpp>

#include "server/core/leases/absence.hpp"

namespace muster::core {

using namespace std::chrono_literals;

TEST_CASE("a request may have waited throughout the last pause, even if an earlier one was longer") {
  RunningTime time({10s, 0});
  Outbox outbox;
  const Membership membership({1, 1}, outbox);
  const Absence absence(time, membership);
  const auto run_until = [&](Monotonic end) {
    for (; time.monotonic() < end; time.sleep()) time.advance({time.wake_up(), 0});
  };
  CHECK(absence.sent_at(10s) == 10s);

  time.advance({140s, 0});  // the wake-up was due at 10.1 s
  CHECK(absence.sent_at(140s) == 10100ms);
  CHECK(absence.sent_at(10s) == 10s);
  run_until(150s);
  CHECK(absence.sent_at(150s) == 150s);

  time.advance({220s, 0});
  CHECK(absence.sent_at(220s) == 150100ms);
}

}  // namespace muster::core
