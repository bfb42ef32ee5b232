// Goal: a node that starts finds what has happened while it was down. Method: it restores the state of another.
#include <catch2/catch.hpp>

#include "tests/unit/core/health/detecting.hpp"

namespace muster::core::test {

TEST_CASE("sweeps: after its start, a node probes the instances of its earlier boot") {
  Settings settings;
  settings.origin = {1, 1};
  Detecting before(settings);
  before.add_fleet(6);

  settings.origin.boot = 2;
  Detecting after(settings, before);
  after.network[Detecting::address_of(1)] = ProbeResult::refused;
  after.network[Detecting::address_of(2)] = ProbeResult::unknown;
  after.run(1s);
  CHECK(after.evidence("1") == Evidence::crashed);
  after.run(4s);
  CHECK(after.evidence("2") == Evidence::host_silent);
  CHECK(after.down() == 2);
  CHECK(after.connections[Detecting::address_of(3)] <= 3);
}

}  // namespace muster::core::test
