// Goal: a node joins the watchers of all nodes, asks only those that can answer, and asks once for many readers.
// Method: the test plays the peers of one census, and reads the bytes that it sends.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "proto/peer/decode.hpp"
#include "server/app/cluster/watcher_census.hpp"

using namespace muster;

namespace {

peer::Watchers watchers_named(const std::string& identity, std::uint64_t count) {
  return {count,
          false,
          {{identity, "10.0.0.9", "caf\xE9", peer::WatchKind::poll, peer::WatchVia::vip, count, 5}},
          {{identity, count}}};
}

struct CensusWorld {
  using State = app::NodeWatchers::State;
  static constexpr model::Origin asked{2, 1};

  boost::asio::io_context loop;
  std::vector<std::pair<model::Origin, peer::WatchersMessage>> sent;
  std::vector<nlohmann::json> documents;
  app::WatcherCensus census{loop,
                            {[](const api::v1::WatchersQuery&) { return watchers_named("shop", 1); },
                             [] {
                               return std::vector<app::NodeWatchers>{{{1, 1}, "own", State::answered},
                                                                     {asked, "asked", State::no_answer},
                                                                     {{3, 1}, "away", State::unreachable}};
                             },
                             [this](const model::Origin& to, const std::string& bytes) {
                               const auto message = peer::decode_watchers(bytes);
                               if (message) sent.emplace_back(to, *message);
                             }}};

  bool ask(const std::string& service, std::size_t limit = 100) {
    return census.ask({service, limit},
                      [this](const std::string& text) { documents.push_back(nlohmann::json::parse(text)); });
  }
  std::uint64_t last_id() const { return std::get<peer::WatchersRequest>(sent.back().second).id; }
};

}  // namespace

TEST_CASE("readers of the same watchers share one question, which goes only to linked nodes") {
  CensusWorld world;
  world.ask("orders", 1);
  world.ask("orders", 1);
  REQUIRE(world.sent.size() == 1);
  CHECK(world.sent[0].first == CensusWorld::asked);
  world.census.receive(CensusWorld::asked, peer::WatchersResponse{world.last_id() + 1, {}});
  world.census.receive({3, 1}, peer::WatchersResponse{world.last_id(), {}});
  CHECK(world.documents.empty());
  world.census.receive(CensusWorld::asked, peer::WatchersResponse{world.last_id(), watchers_named("bills", 4)});
  world.ask("orders", 1);
  CHECK(world.sent.size() == 1);
  REQUIRE(world.documents.size() == 3);
  CHECK(world.documents[2] == nlohmann::json::parse(R"({"service":"orders","total":5,"truncated":true,
    "watchers":[{"identity":"bills","address":"10.0.0.9","client":"caf\ufffd","kind":"poll","via":"vip","count":4,
                 "since":"1970-01-01T00:00:00.005Z","node_address":"asked"}],
    "identities":[{"identity":"bills","count":4},{"identity":"shop","count":1}],
    "nodes":[{"node_address":"own","count":1},{"node_address":"asked","count":4}],
    "missing_nodes":[{"node_address":"away","reason":"unreachable"}]})"));
}

TEST_CASE("silent peers are named, and too many different queries are refused until the rounds are over") {
  CensusWorld world;
  for (std::size_t i = 0; i < app::WatcherCensus::rounds_max; ++i) REQUIRE(world.ask(std::to_string(i)));
  CHECK_FALSE(world.ask("orders"));
  world.loop.run();
  REQUIRE(world.documents.size() == app::WatcherCensus::rounds_max);
  CHECK(world.documents[0]["missing_nodes"][0]["reason"] == "no_answer");
  world.census.receive(CensusWorld::asked, peer::WatchersResponse{world.last_id(), {}});  // too late
  CHECK(world.documents.size() == app::WatcherCensus::rounds_max);
  CHECK(world.ask("orders"));
}

TEST_CASE("a reader may go through any number of services, one after another") {
  CensusWorld world;
  for (std::size_t i = 0; i < 2 * app::WatcherCensus::rounds_max; ++i) {
    REQUIRE(world.ask(std::to_string(i)));
    world.census.receive(CensusWorld::asked, peer::WatchersResponse{world.last_id(), {}});
    REQUIRE(world.documents.at(i)["service"] == std::to_string(i));
  }
}

TEST_CASE("a node answers with its own watchers") {
  CensusWorld world;
  world.census.receive(CensusWorld::asked, peer::WatchersRequest{7, "orders", 10});
  const auto& response = std::get<peer::WatchersResponse>(world.sent.at(0).second);
  CHECK(response.id == 7);
  CHECK(response.watchers == watchers_named("shop", 1));
}

TEST_CASE("a peer that answers a question about calls with watchers counts as missing") {
  CensusWorld world;
  std::vector<api::v1::CollectedCalls> results;
  world.census.ask_for_calls({"db", 0, peer::CallScope::both},
                             [&](api::v1::CollectedCalls calls) { results.push_back(std::move(calls)); });
  CHECK(std::get<peer::WatchersRequest>(world.sent.at(0).second).calls == peer::CallScope::both);
  world.census.receive(CensusWorld::asked, peer::WatchersResponse{world.last_id(), watchers_named("bills", 4)});
  REQUIRE(results.size() == 1);
  CHECK(results[0].missing_nodes.at(1).address == "asked");
  CHECK(results[0].missing_nodes.at(1).reason == "no_answer");
}

TEST_CASE("calls pass between nodes unchanged, unless they are damaged") {
  peer::WatchersResponse response{7, {}};
  peer::Calls calls;
  calls.incoming = {{"db", peer::CallerEvidence::address, "orders", "10.0.0.9"}};
  calls.outgoing = {{"disk", peer::CallerEvidence::named, "db", "10.0.0.5"}};
  calls.streams_of_all = 3;
  response.watchers.calls = calls;
  const std::string bytes = peer::encode_watchers(response);
  CHECK(std::get<peer::WatchersResponse>(peer::decode_watchers(bytes).value()).watchers == response.watchers);
  for (std::size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(peer::decode_watchers(bytes.substr(0, size)));
  calls.incoming.resize(peer::calls_max + 1);
  response.watchers.calls = calls;
  CHECK_FALSE(peer::decode_watchers(peer::encode_watchers(response)));
}

TEST_CASE("messages about watchers do not reach the core, and damaged ones are not read") {
  peer::WatchersResponse response{7, watchers_named("shop", 1)};
  const std::string bytes = peer::encode_watchers(response);
  CHECK(std::holds_alternative<peer::UnknownKind>(peer::decode(bytes)));
  for (std::size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(peer::decode_watchers(bytes.substr(0, size)));
  CHECK_FALSE(peer::decode_watchers(peer::encode_watchers(peer::WatchersRequest{1, "a", peer::watcher_rows_max + 1})));
  SECTION("too many rows") {
    response.watchers.rows.resize(peer::watcher_rows_max + 1);
  }
  SECTION("a long text") {
    response.watchers.rows[0].client.resize(peer::watcher_text_bytes_max + 1);
  }
  CHECK_FALSE(peer::decode_watchers(peer::encode_watchers(response)));
}
