// Goal: how much may fail before the node blames its own network. Method: a single node with fleets of several sizes.
#include <catch2/catch.hpp>

#include "tests/unit/core/health/detecting.hpp"

namespace muster::core::test {

TEST_CASE("census: up to half of a large service is hidden when it crashes, and all of a small one") {
  const auto [size, killed, hidden] = GENERATE(table<std::uint64_t, std::uint64_t, std::size_t>(
      {{20, 5, 5}, {20, 10, 10}, {20, 11, 0}, {20, 20, 0}, {200, 100, 100}, {200, 101, 0}, {9, 9, 9}}));
  Detecting node;
  node.add_fleet(size);
  for (std::uint64_t number = 1; number <= killed; ++number) node.kill(number);
  node.run(1s);
  CHECK(node.down() == hidden);
  node.run(45s);  // their heartbeats are late now
  CHECK(node.down() == killed);
}

TEST_CASE("census: a firewall that rejects a whole service hides nothing, also if its connections close one by one") {
  Detecting node;
  node.add_fleet(20);
  for (std::uint64_t number = 1; number <= 20; ++number)
    node.network[Detecting::address_of(number)] = ProbeResult::refused;
  for (std::uint64_t number = 1; number <= 20; ++number) {
    node.kill(number);
    node.run(1s);
  }
  CHECK(node.down() == 0);
}

TEST_CASE("census: instances whose port was never reached do not make a service large") {
  Detecting node;
  for (std::uint64_t number = 2; number <= 11; ++number)
    node.network[Detecting::address_of(number)] = ProbeResult::unknown;
  node.add_fleet(11);
  node.kill(1);
  node.run(1s);
  CHECK(node.down() == 1);
}

TEST_CASE("census: refusals wait if most of the registry refuses, in three services or more") {
  const auto [services, hidden] = GENERATE(table<std::uint64_t, std::size_t>({{2, 8}, {3, 0}}));
  Detecting node;
  for (std::uint64_t service = 0; service < 3; ++service)
    node.add_fleet(4, "s" + std::to_string(service), 4 * service + 1);
  for (std::uint64_t number = 1; number <= 4 * services; ++number) node.kill(number);
  node.run(2s);
  CHECK(node.down() == hidden);
}

TEST_CASE("census: silence hides up to half of a service, if the others respond to probes") {
  const auto [unplugged, blocked, hidden] =
      GENERATE(table<std::uint64_t, std::uint64_t, std::size_t>({{5, 0, 5}, {6, 0, 0}, {1, 4, 1}, {1, 5, 0}}));
  Detecting node;
  node.add_fleet(10);
  node.add_fleet(10, "billing", 11);
  for (std::uint64_t number = 1; number <= blocked; ++number)
    node.network[Detecting::address_of(11 - number)] = ProbeResult::unknown;
  for (std::uint64_t number = 1; number <= unplugged; ++number) node.unplug(number);
  node.run(6s);
  CHECK(node.down() == hidden);
}

}  // namespace muster::core::test
