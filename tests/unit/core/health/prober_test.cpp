// Goal: probes stay within their allowance, and the urgent ones come first. Method: a node with ten probes a second.
#include <catch2/catch.hpp>

#include "tests/unit/core/health/detecting.hpp"

namespace muster::core::test {

TEST_CASE("prober: first probes leave half of the allowance to crashes") {
  Settings settings;
  settings.crash_detection.probes_per_second = 10;
  Detecting node(settings);
  node.add_fleet(1);
  for (int i = 0; i < 30; ++i) node.add("new-" + std::to_string(i), Caller{"10.0.0.1"});
  CHECK(node.probes.size() == 6);
  node.kill(1);
  REQUIRE(node.probes.size() == 7);
  CHECK(node.probes.back().target.address == Detecting::address_of(1));
}

TEST_CASE("prober: an instance has one probe at a time, however many signals it has") {
  Detecting node;
  node.add_fleet(2);
  node.unplug(1);
  node.handle(ConnectionClosed{1});
  node.pass(400ms);
  CHECK(node.probes.size() == 1);
}

}  // namespace muster::core::test
