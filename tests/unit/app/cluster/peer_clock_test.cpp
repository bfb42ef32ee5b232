// Goal: if the clock of a peer is far ahead, its first message ends the link, and the log gives the reason. Method: a
// real link to a node whose messages the test writes.
#include <algorithm>

#include <spdlog/sinks/ringbuffer_sink.h>
#include <catch2/catch.hpp>

#include "proto/peer/encode.hpp"
#include "server/app/cluster/cluster.hpp"
#include "server/app/process/clock.hpp"
#include "server/core/base/hybrid_clock.hpp"
#include "tests/net/cluster.hpp"

namespace muster::app {

TEST_CASE("the link of a node whose clock is too far ahead ends with a reason") {
  const core::WallMs days = 40'000;
  boost::asio::io_context loop{1};
  Log log{"off"};
  EventLog events{loop, log, /*events_max=*/100};
  core::Settings settings;
  settings.origin = {1, 1};
  RegistryLoop registry{loop, settings, /*seed=*/1, events};
  Cluster cluster{loop, test::identity(1), /*lasting=*/false, registry, log};
  test::LinkedNode other{loop, test::identity(2)};
  config::Cluster list;
  list.peers = {other.url()};
  cluster.list().configure(list);
  REQUIRE(test::run_until(loop, [&] { return other.has({1, 1}) && cluster.linked(); }));

  const core::WallMs then = Clock::wall_ms() + days * core::HybridClock::day_ms + 60'000;
  const peer::Changes ahead{{2, 1}, 0, core::HybridClock::clock_at(then), false, {}};
  other.peers().send({1, 1}, test::message(peer::encode(ahead)));
  REQUIRE(test::run_until(loop, [&] { return !other.downs.empty(); }));
  CHECK(cluster.counts().clocks_refused == 1);
  CHECK(other.downs.front().second.find(" is " + std::to_string(days) + " days ahead of this node's") !=
        std::string::npos);
  CHECK(registry.known().clocks().empty());
}

TEST_CASE("a node whose clock is refused by another one logs that") {
  boost::asio::io_context loop{1};
  Log log{"warning"};
  const auto lines = std::make_shared<spdlog::sinks::ringbuffer_sink_mt>(100);
  log->sinks() = {lines};
  EventLog events{loop, log, /*events_max=*/100};
  core::Settings settings;
  settings.origin = {1, 1};
  RegistryLoop registry{loop, settings, /*seed=*/1, events};
  Cluster cluster{loop, test::identity(1), /*lasting=*/false, registry, log};
  test::LinkedNode other{loop, test::identity(2)};
  other.received = [&](model::Origin from, std::string_view) { other.peers().refuse(from, "its clock is wrong"); };
  config::Cluster list;
  list.peers = {other.url()};
  cluster.list().configure(list);
  CHECK(test::run_until(loop, [&] {
    const std::vector<std::string> said = lines->last_formatted();
    return std::any_of(said.begin(), said.end(), [](const std::string& line) {
      return line.find("it reports: refused: its clock is wrong") != std::string::npos;
    });
  }));
}

}  // namespace muster::app
