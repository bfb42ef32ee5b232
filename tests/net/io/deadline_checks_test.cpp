// Goal: a tick checks each connection that is due once, and no other. Method: made-up connections and times.
#include "server/net/io/deadline_checks.hpp"

#include <catch2/catch.hpp>

#include <memory>
#include <vector>

namespace muster::test::deadlines {
namespace {

using namespace std::chrono_literals;
using Checked = net::DeadlineChecks::Checked;
using Visited = std::vector<const Checked*>;

Visited checked_at(net::DeadlineChecks& checks, net::CoarseClock::Duration now) {
  Visited out;
  checks.run(now, [&](const Checked& checked) { out.push_back(&checked); });
  return out;
}

}  // namespace

TEST_CASE("a connection rests until the last time that it was given") {
  net::DeadlineChecks checks;
  Checked early, late;
  checks.at(late, 1s);
  checks.at(late, 3s);
  checks.at(early, 2s);
  CHECK(checked_at(checks, 1999ms).empty());
  CHECK(checked_at(checks, 3s) == Visited{&early, &late});
  CHECK(checked_at(checks, 1h).empty());
}

TEST_CASE("a request for the next tick wins over any rest") {
  net::DeadlineChecks checks;
  Checked one;
  checks.at(one, 10s);
  checks.at_next_tick(one);
  checks.at_next_tick(one);
  checks.at(one, 20s);
  CHECK(checked_at(checks, 1s) == Visited{&one});
  CHECK(checked_at(checks, 1h).empty());
}

TEST_CASE("a connection that is due again during its check waits for the next tick") {
  const bool by_time = GENERATE(false, true);
  net::DeadlineChecks checks;
  Checked one;
  checks.at_next_tick(one);
  int count = 0;
  checks.run(1s, [&](Checked& checked) {
    REQUIRE(++count == 1);
    by_time ? checks.at(checked, 1s) : checks.at_next_tick(checked);
  });
  CHECK(checked_at(checks, 1s) == Visited{&one});
}

TEST_CASE("a check may destroy connections that are due") {
  net::DeadlineChecks checks;
  std::vector<Checked> all(3);
  for (Checked& one : all) checks.at_next_tick(one);
  int count = 0;
  checks.run(1s, [&](const Checked& /*checked*/) {
    ++count;
    all.clear();
  });
  CHECK(count == 1);
}

TEST_CASE("a connection may outlive the checks of its server") {
  Checked due, resting;
  auto checks = std::make_unique<net::DeadlineChecks>();
  checks->at_next_tick(due);
  checks->at(resting, 1s);
  checks.reset();
  CHECK_FALSE(due.is_linked());
  CHECK_FALSE(resting.is_linked());
}

}  // namespace muster::test::deadlines
