// Goal: over a real link, one record that cannot be read costs only itself, and the log says so. Method: a
// link to a node whose messages the test writes.
#include <algorithm>

#include <spdlog/sinks/ringbuffer_sink.h>
#include <catch2/catch.hpp>

#include "proto/peer/encode.hpp"
#include "server/app/cluster/cluster.hpp"
#include "tests/net/cluster.hpp"

namespace muster::app {
namespace {

core::Settings settings_of_first_node() {
  core::Settings settings;
  settings.origin = {1, 1};
  return settings;
}

struct NodeWithScriptedPeer {
  NodeWithScriptedPeer() {
    log->sinks() = {lines};
    config::Cluster list;
    list.peers = {other.url()};
    cluster.list().configure(list);
    REQUIRE(test::run_until(loop, [&] { return other.has({1, 1}) && cluster.linked(); }));
  }

  std::ptrdiff_t lines_with(std::string_view text) const {
    const std::vector<std::string> said = lines->last_formatted();
    return std::count_if(said.begin(), said.end(),
                         [text](const std::string& line) { return line.find(text) != std::string::npos; });
  }

  boost::asio::io_context loop{1};
  Log log{"warning"};
  std::shared_ptr<spdlog::sinks::ringbuffer_sink_mt> lines = std::make_shared<spdlog::sinks::ringbuffer_sink_mt>(100);
  EventLog events{loop, log, /*events_max=*/100};
  RegistryLoop registry{loop, settings_of_first_node(), /*seed=*/1, events};
  Cluster cluster{loop, test::identity(1), /*lasting=*/false, registry, log};
  test::LinkedNode other{loop, test::identity(2)};
};

/// The write number `clock` of the second node.
peer::Changes registration_by_peer(std::uint64_t clock, const std::string& id) {
  const model::Version version{clock, {2, 1}};
  model::Record record;
  model::Registration& registration = record.registration.emplace();
  registration.version = version;
  registration.payload = model::pack({});
  record.home = {version, version.origin};
  return {version.origin, clock - 1, clock, false, {{{"orders", id}, record}}};
}

}  // namespace

TEST_CASE("the writes of a peer after an unusable record are applied") {
  NodeWithScriptedPeer node;
  std::uint64_t clock = 0;
  for (const char* id : {"before", "bad\n", "", "after"})
    node.other.peers().send({1, 1}, test::message(peer::encode(registration_by_peer(++clock, id))));
  REQUIRE(test::run_until(node.loop, [&] { return node.registry.gauges().instances == 2; }));
  CHECK(node.cluster.counts().records_unusable == 2);
  CHECK(node.cluster.counts().messages_refused == 0);
  CHECK(test::run_until(node.loop, [&] { return node.lines_with("sent 1 unusable record: records[0].id") == 1; }));
}

}  // namespace muster::app
