// Goal: the log reports once that a node came, left or returned. Links that go up and down repeatedly do not fill the
// log. Method: the test reports the state of a node at chosen times.
#include "server/core/cluster/node_watch.hpp"

#include <catch2/catch.hpp>

using namespace muster::core;
using namespace std::chrono_literals;

namespace {

constexpr muster::model::Origin node{7, 1};

}  // namespace

TEST_CASE("a death is reported once, with the time since the last message, and a return is reported once, too") {
  NodeWatch watch;
  const auto joined = watch.update(node, Reach::linked, 1s, 1s);
  REQUIRE(joined);
  CHECK_FALSE(joined->known);
  CHECK_FALSE(watch.update(node, Reach::linked, 2s, 2s));
  CHECK_FALSE(watch.update(node, Reach::relayed, 10s, 11s));
  const auto lost = watch.update(node, Reach::unreachable, 10s, 12s);
  REQUIRE(lost);
  CHECK(lost->known);
  CHECK(lost->away == 2s);
  CHECK_FALSE(watch.update(node, Reach::unreachable, 10s, 13s));
  const auto back = watch.update({7, 2}, Reach::linked, 40s, 40s);
  REQUIRE(back);
  CHECK(back->away == 30s);
}

TEST_CASE("a new process is reported, but not a new link to the same process") {
  NodeWatch watch;
  watch.update(node, Reach::linked, 1s, 1s);
  CHECK_FALSE(watch.update(node, Reach::relayed, 2s, 2s));
  CHECK_FALSE(watch.update(node, Reach::linked, 3s, 3s));
  const auto restarted = watch.update({7, 2}, Reach::linked, 4s, 4s);
  REQUIRE(restarted);
  CHECK(restarted->away == 0s);
}

TEST_CASE("a node that only others can reach is reported after ten seconds") {
  NodeWatch watch;
  watch.update(node, Reach::linked, 1s, 1s);
  CHECK_FALSE(watch.update(node, Reach::relayed, 10s, 10s));
  CHECK(watch.update(node, Reach::relayed, 11s, 11s));
}

TEST_CASE("a node that comes and goes is reported at most once a minute, and its last state is reported") {
  NodeWatch watch;
  int reports = 0;
  Reach last = Reach::linked;
  Monotonic now = 1s;
  for (; now < 600s; now += 3s) {
    const Reach reach = (now / 3s) % 2 ? Reach::linked : Reach::unreachable;
    if (!watch.update(node, reach, now, now)) continue;
    ++reports;
    last = reach;
  }
  CHECK(reports <= 15);
  for (const Monotonic end = now + 60s; now <= end; now += 3s)
    if (watch.update(node, Reach::unreachable, 600s, now)) last = Reach::unreachable;
  CHECK(last == Reach::unreachable);
}
