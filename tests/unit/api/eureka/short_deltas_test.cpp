// Goal: a Spring client gets each change twice, every other reader gets the whole delta, and nobody misses a change.
// Method: readers with cookies and connections on a real core. Instances are only replaced, so no hash reveals a gap.
#include <catch2/catch.hpp>

#include <algorithm>
#include <random>
#include <set>

#include "tests/unit/api/eureka/spring_reader.hpp"

namespace muster::test {

TEST_CASE_METHOD(FollowedServer, "a Spring client gets each change twice") {
  for (int turn = 0; turn < 3; ++turn) {
    pass(10);
    CHECK(reader.fetch() == size + 21);  // the window has 21 s
  }
  for (const std::size_t repeated : {22U, 0U}) {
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
    CHECK_FALSE(reader.gets_short_delta());
  }
  SECTION("a proxy has cut the body, and it retries at once") {
    pass(10);
    reader.keep_cookie(reader.request(delta_path));
    pass(1);
    reader.keep_cookie(reader.request(delta_path));  // lost too
  }
  SECTION("it has waited long, and meanwhile asked on another connection") {
    pass(40);
    reader.keep_cookie(reader.request(delta_path));
    CHECK(reader.gets_short_delta(25));
  }
  SECTION("it was that other connection") {
    pass(40);
    reader.reconnect();
    reader.keep_cookie(reader.request(delta_path));
    CHECK_FALSE(reader.gets_short_delta());
  }
  reader.gets_short_delta();  // each fetch checks the list
  CHECK(reader.gets_short_delta());
}

TEST_CASE_METHOD(FollowedServer, "an application may fetch the full list without storing it") {
  pass(3);
  reader.keep_cookie(reader.request("/eureka/apps/"));
  CHECK(reader.gets_short_delta(7));
  CHECK(reader.gets_short_delta());
}

TEST_CASE_METHOD(FollowedServer, "if such a list begins a connection, the second delta repairs the first") {
  pass(3);
  reader.reconnect();
  reader.cookie.clear();
  reader.keep_cookie(reader.request("/eureka/apps/"));
  pass(7);
  reader.keep_cookie(reader.request(delta_path));
  CHECK(reader.gets_short_delta());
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

TEST_CASE_METHOD(FollowedServer, "readers with about the same interval share a document") {
  SpringReader other(*this);
  pass(1);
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

TEST_CASE_METHOD(FollowedServer, "a delta stays short however many changes there are") {
  for (int changes = 0; changes <= 10'000; changes += 2)
    for (const char* status : {"DOWN", "UP"}) post({.id = live.front(), .status = status});
  CHECK(reader.gets_short_delta());
}

TEST_CASE_METHOD(FollowedServer, "a reader that is a little late gets a little more") {
  REQUIRE(reader.gets_short_delta());
  for (const auto& [pause_s, window_s] : {std::pair(18, 31U), {10, 31U}, {10, 21U}}) {
    pass(pause_s);
    CHECK(reader.fetch() == size + window_s);
  }
}

TEST_CASE_METHOD(FollowedServer, "the time that a request waits for the node does not count against its reader") {
  // A reader pauses after the response, or after it has given up, or it keeps a fixed rate.
  const auto [delay_s, pause_s] = GENERATE(table<int, int>({{9, 10}, {40, 10}, {10, 20}, {25, 5}, {9, 1}}));
  CAPTURE(delay_s, pause_s);
  reader.waited = std::chrono::seconds(delay_s);
  CHECK(reader.gets_short_delta(10 + delay_s));
  CHECK(reader.gets_short_delta(pause_s));
  for (int turn = 0; turn < 2; ++turn) CHECK(reader.gets_short_delta());
}

TEST_CASE_METHOD(FollowedServer, "one early fetch does not make a slow node send whole deltas from then on") {
  reader.gets_short_delta(1);
  int whole_deltas = 0;
  for (int turn = 0; turn < 5; ++turn) {
    reader.waited = std::chrono::seconds(4);
    whole_deltas += reader.gets_short_delta(14) ? 0 : 1;
  }
  CHECK(whole_deltas == 1);
}

TEST_CASE_METHOD(FollowedServer, "a reader may lose the responses before and after its back-off") {
  for (const int pause_s : {10, 20}) {
    pass(pause_s);
    reader.keep_cookie(reader.request(delta_path));
  }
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
