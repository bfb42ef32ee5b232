// Goal: a crash holds until the instance renews, and a presumed death until it responds. Method: a single node.
#include <catch2/catch.hpp>

#include "tests/unit/core/health/detecting.hpp"

namespace muster::core::test {

TEST_CASE("liveness: an open port ends a presumed death, but not a crash") {
  Detecting node;
  node.add_fleet(4);
  node.kill(1);
  node.unplug(2);
  node.run(5s);
  CHECK(node.evidence("1") == Evidence::crashed);
  CHECK(node.evidence("2") == Evidence::host_silent);
  node.network.clear();
  node.run(3s);
  CHECK(node.evidence("1") == Evidence::crashed);
  CHECK(node.evidence("2") == Evidence::renewed);
  node.command(Renew{{"orders", "1"}}, Caller{Detecting::address_of(1)});
  CHECK(node.down() == 0);
}

}  // namespace muster::core::test
