// Goal: a Spring client gets each change twice, every other reader gets the whole delta, and nobody misses a change.
// Method: readers with cookies and connections on a real core. Instances are only replaced, so no hash reveals a gap.
#include <catch2/catch.hpp>

#include <algorithm>
#include <deque>
#include <random>
#include <set>

#include "server/api/eureka/readers/short_deltas.hpp"
#include "server/api/http/counted_api.hpp"
#include "tests/support/strict_decoder.hpp"
#include "tests/unit/api/eureka/fixture.hpp"

namespace muster::test {
namespace {

constexpr const char* delta_path = "/eureka/apps/delta";

std::vector<StrictInstance> instances_in(const Answer& answer) {
  const auto format = answer.body.starts_with('<') ? eureka::Format::xml : eureka::Format::json;
  std::vector<StrictInstance> all;
  for (const StrictApplication& each : decode_list(answer.body, format, eureka::Shape::full).applications)
    all.insert(all.end(), each.instances.begin(), each.instances.end());
  return all;
}

/// Replaces one of its 20 instances each second, so the whole delta has 180 removed ones.
struct ChurningServer : EurekaServer {
  static constexpr std::size_t size = 20, whole_size = 200;

  ChurningServer() {
    set_short_deltas(true);
    counted.set_refusal_adapter(&api::eureka::EurekaApi::adapt_refusal);
    while (live.size() < size) add();
    pass(200);
  }
  void add() {
    Body body;
    body.id = live.emplace_back("i" + std::to_string(++added));
    body.lease = R"({"renewalIntervalInSecs":1200,"durationInSecs":3600})";
    REQUIRE(post(body).status == 204);
  }
  void replace() {
    REQUIRE(send("DELETE", "/eureka/apps/BILLING/" + live.front()).status == 200);
    live.pop_front();
    add();
  }
  void pass(int span_s) {
    for (int second = 0; second < span_s; ++second) {
      replace();
      registry.advance(std::chrono::seconds(1));
    }
  }
  void set_short_deltas(bool is_on) {
    api::eureka::Settings settings;
    settings.short_deltas = is_on;
    settings.repair_period = {};  // repairs would hide a missed change
    api.reconfigure(settings);
  }

  api::CountedApi counted{api};
  std::deque<std::string> live;
  int added = 0;
};

struct SpringReader {
  explicit SpringReader(ChurningServer& its_server) : server(its_server) {}

  Answer request(const std::string& path) {
    Headers all = headers;
    if (!cookie.empty()) all.emplace_back("Cookie", "other=1; " + cookie);
    return test::send(server.counted, {"GET", path, "", all}, *connection);
  }
  void keep_cookie(const Answer& answer) {
    const std::optional<std::string> given = answer.header("Set-Cookie");
    if (given && returns_cookies) cookie = given->substr(0, given->find(';'));
  }
  /// Returns how many instances the response had.
  std::size_t fetch(const std::string& path = delta_path) {
    last = request(path);
    REQUIRE(last.status == 200);
    keep_cookie(last);
    if (path != delta_path) ids.clear();
    const std::vector<StrictInstance> instances = instances_in(last);
    for (const StrictInstance& each : instances) {
      if (each.texts.at("actionType") == "DELETED")
        ids.erase(each.id);
      else
        ids.insert(each.id);
    }
    REQUIRE(ids == std::set(server.live.begin(), server.live.end()));
    return instances.size();
  }
  bool gets_short_delta(int pause_s = 10) {
    server.pass(pause_s);
    return fetch() < ChurningServer::whole_size - 5;
  }
  void reconnect() { connection = std::make_shared<api::Connection>(); }

  ChurningServer& server;
  Headers headers = {{"User-Agent", "Apache-HttpClient/5.5.1 (Java/17.0.16)"}, {"Accept", "application/json"}};
  std::shared_ptr<api::Connection> connection = std::make_shared<api::Connection>();
  bool returns_cookies = true;
  std::string cookie;
  std::set<std::string> ids;
  Answer last;
};

/// Its reader has just got a short delta.
struct FollowedServer : ChurningServer {
  FollowedServer() {
    reader.fetch("/eureka/apps/");
    REQUIRE(reader.gets_short_delta());
  }
  SpringReader reader{*this};
};

}  // namespace

TEST_CASE_METHOD(FollowedServer, "a Spring client gets each change twice") {
  for (int turn = 0; turn < 3; ++turn) {
    pass(10);
    CHECK(reader.fetch() == 40);
  }
  for (const std::size_t repeated : {20U, 0U}) {
    registry.advance(std::chrono::seconds(10));
    CHECK(reader.fetch() == repeated);
  }
}

TEST_CASE_METHOD(FollowedServer, "a short delta that is lost without a sign does no harm") {
  pass(10);
  reader.keep_cookie(reader.request(delta_path));
  CHECK(reader.gets_short_delta());
}

TEST_CASE_METHOD(ChurningServer, "all other readers get the same delta as a script") {
  SpringReader reader(*this);
  SECTION("another client") {
    reader.headers[0].second = "ReactorNetty/1.3.6";
  }
  SECTION("no cookies") {
    reader.returns_cookies = false;
  }
  SECTION("a proxy or a cache") {
    reader.headers.emplace_back(GENERATE("Via", "X-Forwarded-For", "Forwarded", "If-None-Match"), "x");
  }
  SECTION("turned off") {
    set_short_deltas(false);
  }
  reader.fetch("/eureka/apps");
  for (int turn = 0; turn < 3; ++turn) {
    CHECK_FALSE(reader.gets_short_delta());
    CHECK(reader.last.body == get(delta_path, {{"User-Agent", "curl/8.5.0"}, json_accept[0]}).body);
  }
}

TEST_CASE_METHOD(FollowedServer, "a connection that has raised a doubt gets whole deltas for good") {
  pass(10);
  SECTION("a lost response") {
    reader.request(delta_path);
  }
  SECTION("another reader") {
    SpringReader other(*this);
    other.headers[0].second = GENERATE("Apache-HttpClient/4.5.14", "ReactorNetty/1.3.6");
    other.connection = reader.connection;
    other.fetch("/eureka/apps");
  }
  SECTION("an error") {
    CHECK(reader.request("/eureka/apps/delta?%").status == 400);
  }
  SECTION("the setting") {
    set_short_deltas(false);
    reader.fetch();
    set_short_deltas(true);
  }
  for (int turn = 0; turn < 5; ++turn) CHECK_FALSE(reader.gets_short_delta());
}

TEST_CASE_METHOD(FollowedServer, "a reader may drop a response after it has kept the cookie") {
  SECTION("the body was cut, and it connects again") {
    pass(10);
    reader.keep_cookie(reader.request(delta_path));
    reader.reconnect();
  }
  SECTION("a proxy has cut the body, and it retries at once") {
    pass(10);
    reader.keep_cookie(reader.request(delta_path));
    CHECK_FALSE(reader.gets_short_delta(1));
  }
  SECTION("it has waited long, and meanwhile asked on another connection") {
    pass(40);
    reader.keep_cookie(reader.request(delta_path));
    CHECK_FALSE(reader.gets_short_delta(25));
  }
  SECTION("it was that other connection") {
    pass(40);
    reader.reconnect();
    reader.keep_cookie(reader.request(delta_path));
  }
  CHECK_FALSE(reader.gets_short_delta());
  reader.gets_short_delta();
  CHECK(reader.gets_short_delta());
}

TEST_CASE_METHOD(FollowedServer, "an application may fetch the full list without storing it") {
  pass(3);
  reader.keep_cookie(reader.request("/eureka/apps/"));
  CHECK_FALSE(reader.gets_short_delta(7));
  CHECK(reader.gets_short_delta());
}

TEST_CASE_METHOD(FollowedServer, "if such a list begins a connection, the second delta repairs the first") {
  pass(3);
  reader.reconnect();
  reader.cookie.clear();
  reader.keep_cookie(reader.request("/eureka/apps/"));
  pass(7);
  reader.keep_cookie(reader.request(delta_path));
  CHECK_FALSE(reader.gets_short_delta());
  CHECK(reader.gets_short_delta());
}

TEST_CASE_METHOD(FollowedServer, "a reader may have taken one list from a node that lags") {
  const std::set<std::string> older = reader.ids;
  REQUIRE(reader.gets_short_delta());
  reader.ids = older;
  CHECK_FALSE(reader.gets_short_delta(20));
}

TEST_CASE_METHOD(FollowedServer, "a short delta adds before it removes") {
  const auto is_added = [](const StrictInstance& each) { return each.texts.at("actionType") == "ADDED"; };
  CHECK(std::ranges::is_partitioned(instances_in(reader.last), is_added));
}

TEST_CASE_METHOD(FollowedServer, "a small delta stays whole") {
  for (int turn = 0; turn < 18; ++turn) {
    replace();
    registry.advance(std::chrono::seconds(10));
    reader.fetch();
  }
  CHECK(reader.last.body == get(delta_path).body);
  CHECK(instances_in(reader.last).size() > size);
}

TEST_CASE_METHOD(FollowedServer, "a change of the presentation reaches the instances of the whole delta") {
  api::eureka::Settings settings;
  settings.own_id = live.back();
  api.reconfigure(settings);
  CHECK_FALSE(reader.gets_short_delta());
  CHECK_FALSE(reader.gets_short_delta());
  CHECK(reader.gets_short_delta());
}

TEST_CASE_METHOD(FollowedServer, "readers of the same second share a document") {
  SpringReader other(*this);
  replace();
  other.fetch("/eureka/apps");
  for (int turn = 0; turn < 2; ++turn) {
    REQUIRE(reader.gets_short_delta());
    other.fetch();
  }
  CHECK(other.last.header("ETag") == reader.last.header("ETag"));
  CHECK(other.cookie != reader.cookie);
}

TEST_CASE_METHOD(FollowedServer, "a removed instance keeps its keys, and what identifies it") {
  reader.headers[1].second = GENERATE("application/json", "application/xml");
  const std::string id = live.front();
  REQUIRE(reader.gets_short_delta());
  const auto removed_in = [&](const Answer& answer) {
    const std::vector<StrictInstance> all = instances_in(answer);
    return all.at(static_cast<std::size_t>(std::ranges::find(all, id, &StrictInstance::id) - all.begin()));
  };
  StrictInstance expected = removed_in(get(delta_path, {reader.headers[1]}));
  for (auto& [key, text] : expected.texts)
    if (key.ends_with("Url")) text.clear();
  for (auto& [key, number] : expected.numbers)
    if (key.ends_with("Timestamp")) number = 0;
  expected.metadata.clear();
  CHECK(removed_in(reader.last) == expected);
}

TEST_CASE_METHOD(FollowedServer, "short deltas have a quota, beyond which readers share the whole one") {
  for (std::size_t changes = 0; changes <= api::eureka::ShortDeltas::encoded_per_second_max; changes += 2) {
    Body body;
    body.id = live.front();
    for (const char* status : {"DOWN", "UP"}) {
      body.status = status;
      post(body);
    }
  }
  CHECK_FALSE(reader.gets_short_delta());
  CHECK_FALSE(reader.gets_short_delta());
  CHECK(reader.gets_short_delta());
}

TEST_CASE_METHOD(ChurningServer, "no reader misses a change, whatever happens to responses and connections", "[slow]") {
  std::mt19937 random(GENERATE(1U, 2U, 3U));
  std::vector<SpringReader> readers(4, SpringReader(*this));
  for (SpringReader& reader : readers) {
    reader.reconnect();
    reader.fetch("/eureka/apps");
  }
  int short_deltas = 0;
  for (std::size_t turn = 0; turn < 200; ++turn) {
    SpringReader& reader = readers[turn % readers.size()];
    pass(2);
    switch (random() % 24) {
      case 0:
        reader.connection = readers[random() % readers.size()].connection;
        break;
      case 1:
        reader.request(delta_path);
        break;
      case 2:
        reader.keep_cookie(reader.request(delta_path));
        reader.reconnect();
        break;
      case 3:
        reader.reconnect();
        break;
      default:
        short_deltas += reader.gets_short_delta(0) ? 1 : 0;
    }
  }
  CHECK(short_deltas > 20);
}

}  // namespace muster::test
