// Goal: an overloaded node sends less, refuses nobody, and loses no change.
// Method: the core is told that it is overloaded. Newcomers use up the budget, since their lists never wait.
#include <catch2/catch.hpp>

#include "server/api/eureka/readers/send_budget.hpp"
#include "tests/unit/api/eureka/spring_reader.hpp"

namespace muster::test {
namespace {

struct OverloadedServer : FollowedServer {
  OverloadedServer() { set_overloaded(true); }

  void set_overloaded(bool is_on) { registry.node().handle(core::Backlog{is_on}, registry.now()); }
  void use_up_budget() {
    for (int newcomer = 0; newcomer < 15; ++newcomer) REQUIRE(SpringReader(*this).ask("/eureka/apps")->responses == 1);
  }
  bool postpones(SpringReader& one, int pause_s = 10) {
    pass(pause_s);
    use_up_budget();
    if (one.apply() == 0) return true;
    REQUIRE(one.is_right());
    return false;
  }
};

}  // namespace

TEST_CASE_METHOD(OverloadedServer, "a delta is postponed with the reader's last hash, at most twice in a row") {
  for (int turn = 0; turn < 2; ++turn) {
    const std::string hash = "UP_" + std::to_string(live.size()) + "_";
    add();
    for (int fetch = 0; fetch < 2; ++fetch) {
      CHECK(postpones(reader));
      CHECK_THAT(reader.last.body, Catch::Contains(hash));
    }
    CHECK_FALSE(postpones(reader));
  }
  CHECK(api.reader_counts().postponed_deltas == 4);
}

TEST_CASE_METHOD(OverloadedServer, "a calm node postpones nothing, and neither does one with room in its budget") {
  CHECK(reader.gets_short_delta());
  set_overloaded(false);
  CHECK_FALSE(postpones(reader));
}

TEST_CASE_METHOD(OverloadedServer, "a change still goes twice if deltas are postponed in between") {
  pass(10);
  reader.keep_cookie(reader.request(delta_path));
  CHECK(postpones(reader));
  CHECK(postpones(reader));
  CHECK_FALSE(postpones(reader));
}

TEST_CASE_METHOD(OverloadedServer, "no delta is postponed until its changes would have expired") {
  for (int turn = 0; turn < 2; ++turn) reader.gets_short_delta(60);
  CHECK_FALSE(postpones(reader, 60));
}

TEST_CASE_METHOD(OverloadedServer, "a postponed delta does not hide how long a reader has had no changes") {
  CHECK(postpones(reader));
  CHECK(postpones(reader));
  set_overloaded(false);
  pass(165);
  CHECK_THAT(reader.request(delta_path).body, Catch::Contains("REPAIR_1_"));
}

TEST_CASE_METHOD(OverloadedServer, "a reader that is not known by its connection waits, for at most two seconds") {
  SECTION("a new connection") {
    reader.reconnect();
  }
  SECTION("a proxy") {
    reader.headers.emplace_back("Via", "proxy");
  }
  SECTION("no cookie") {
    reader.cookie.clear();
  }
  pass(10);
  use_up_budget();
  const auto sent = reader.ask(delta_path);
  for (int second = 0; second < 2; ++second) {
    CHECK(sent->responses == 0);
    use_up_budget();
    CHECK(send("PUT", "/eureka/apps/BILLING/" + live.back()).status == 200);
    registry.advance(std::chrono::milliseconds(1'010));
  }
  REQUIRE(sent->responses == 1);
  CHECK(instances_in(sent->answer).size() >= whole_size - 5);
}

TEST_CASE_METHOD(OverloadedServer, "a reader that may soon give up does not wait for the budget") {
  reader.reconnect();
  SECTION("it has waited already") {
    reader.waited = std::chrono::seconds(2);
  }
  SECTION("py-eureka-client") {
    reader.headers = {{"User-Agent", "python-httpx/0.28"}};
  }
  use_up_budget();
  CHECK(reader.ask(delta_path)->responses == 1);
}

TEST_CASE_METHOD(OverloadedServer, "the readers of one second share a delta, but only at an overloaded node") {
  const bool is_overloaded = GENERATE(true, false);
  set_overloaded(is_overloaded);
  const auto shows_last_write = [this] {
    SpringReader other(*this);
    other.waited = std::chrono::seconds(2);  // so it does not wait for the budget
    other.apply();
    return other.ids.contains(live.back());
  };
  CHECK(shows_last_write());
  add();
  CHECK(shows_last_write() != is_overloaded);
  registry.advance(std::chrono::milliseconds(1'010));
  CHECK(shows_last_write());
}

TEST_CASE_METHOD(OverloadedServer, "a reader that asks for the full list without a pause gets only the budget") {
  std::size_t bytes = 0;
  const core::Monotonic end = registry.monotonic() + std::chrono::seconds(10);
  for (int reads = 0; reads < 100 && registry.monotonic() < end; ++reads)
    bytes += reader.request("/eureka/apps").body.size();
  CHECK(bytes / 10 == Approx(4 * api.settings().large_bytes_min).epsilon(0.2));
}

TEST_CASE_METHOD(OverloadedServer, "a large list is kept for four seconds, but not for a reader with a newer delta",
                 "[slow]") {
  const auto newcomer_is_right = [&] {
    SpringReader newcomer(*this);
    newcomer.apply("/eureka/apps");
    return newcomer.is_right();
  };
  while (live.size() < 2'000) add();
  CHECK(newcomer_is_right());
  pass(2);
  CHECK_FALSE(newcomer_is_right());
  SECTION("later") {
    pass(3);
    CHECK(newcomer_is_right());
  }
  SECTION("after a newer delta") {
    reader.reconnect();
    for (const char* path : {delta_path, "/eureka/apps"}) {
      reader.waited = std::chrono::seconds(2);  // so no time passes in the budget's queue
      reader.fetch(path);
    }
  }
}

TEST_CASE_METHOD(OverloadedServer, "a hang does not shrink the budget of the overload after it") {
  constexpr std::size_t response_bytes = 100'000;
  api::eureka::SendBudget budget(registry, api.settings());
  set_overloaded(false);
  for (int second = 0; second < 120; ++second) {
    registry.advance(std::chrono::seconds(1));
    budget.spend(20 * response_bytes);
  }
  registry.advance(std::chrono::seconds(120));
  budget.spend(response_bytes);
  set_overloaded(true);
  int burst = 0;
  for (; burst < 100 && budget.allows(response_bytes); ++burst) budget.spend(response_bytes);
  CHECK(burst == 10);
}

TEST_CASE_METHOD(OverloadedServer, "repairs neither stop nor exceed their rate, however overloads come and go") {
  const bool flaps = GENERATE(true, false);
  const std::size_t one_second = api.settings().repair_bytes_per_second;
  api::eureka::SendBudget budget(registry, api.settings());
  int repairs = 0;
  for (int second = 0; second < 60; ++second) {
    set_overloaded(!flaps || second / 4 % 2 == 1);
    while (budget.take_repair(one_second, api::eureka::SendBudget::repair_advance_max)) ++repairs;
    registry.advance(std::chrono::seconds(1));
  }
  CHECK(repairs >= 90 / 5);
  CHECK(repairs <= 90);
}

}  // namespace muster::test
