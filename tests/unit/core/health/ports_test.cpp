// Goal: a failed probe counts only at a port that was open. Method: a single node, whose probes the test answers.
#include <catch2/catch.hpp>

#include "tests/unit/core/health/detecting.hpp"

namespace muster::core::test {

TEST_CASE("ports: a port that has never accepted shows neither a crash nor a dead host") {
  Detecting node;
  node.network[Detecting::address_of(1)] = ProbeResult::refused;
  node.network[Detecting::address_of(2)] = ProbeResult::unknown;
  node.add_fleet(6);
  node.kill(1);
  node.unplug(2);
  node.run(10s);
  CHECK(node.down() == 0);
}

TEST_CASE("ports: a process that registers again must accept again before its refusals count") {
  Detecting node;
  node.add_fleet(1);
  node.network[Detecting::address_of(1)] = ProbeResult::refused;
  node.add_fleet(1);
  node.kill(1);
  node.run(2s);
  CHECK(node.down() == 0);
}

}  // namespace muster::core::test
