// Goal: a node knows who watches a service, forgets who has gone, and keeps the list small. Method: clients stream and
// poll without sockets, while the test moves the clock.
#include <deque>

#include <catch2/catch.hpp>

#include "tests/unit/api/v1/watcher.hpp"

using namespace muster;
using namespace muster::test;
using namespace std::chrono_literals;

namespace {

using WatcherLines = std::vector<std::string>;

WatcherLines watcher_lines(const Fixture& fixture, const std::string& service, std::size_t limit = 100) {
  constexpr std::array kinds{"stream", "long_poll", "poll"};
  constexpr std::array ways{"service", "vip", "all"};
  WatcherLines out;
  for (const peer::WatcherRow& row : fixture.api.watchers_of({service, limit}).rows)
    out.push_back(row.client + ' ' + kinds.at(static_cast<std::size_t>(row.kind)) + ' ' +
                  ways.at(static_cast<std::size_t>(row.via)) + ' ' + std::to_string(row.count));
  return out;
}

Watcher::Headers user_agent(const std::string& name) {
  return {{"User-Agent", name}};
}

}  // namespace

TEST_CASE("each stream that gets a service is listed once, until it ends") {
  Fixture fixture;
  fixture.put(instance_path, R"({"vip_address":"Shop,web"})");
  Watcher twice(fixture, "/v1/watch?service=orders&vip=shop", user_agent("a"));
  const Watcher equal(fixture, "/v1/watch?service=orders&service=bills", user_agent("a"));
  const Watcher of_all(fixture, "/v1/watch", user_agent("c"));
  const Watcher by_vip(fixture, "/v1/watch?vip=shop", user_agent("b"));
  // With more watched addresses than instances, the node reads the instances.
  const Watcher other(fixture, GENERATE("/v1/watch?service=x", "/v1/watch?vip=x&vip=y"), user_agent("d"));
  CHECK(watcher_lines(fixture, "orders") == WatcherLines{"a stream service 2", "b stream vip 1", "c stream all 1"});
  CHECK(watcher_lines(fixture, "bills") == WatcherLines{"a stream service 1", "c stream all 1"});
  twice.hang_up();
  CHECK(watcher_lines(fixture, "orders").front() == "a stream service 1");
}

TEST_CASE("a client that polls is listed since its first request, and for a minute after its last") {
  Fixture fixture;
  const auto poll = [&] { const Watcher once(fixture, "/v1/services/orders", user_agent("a")); };
  poll();
  fixture.registry.advance(50s);
  poll();
  fixture.registry.advance(59s);
  REQUIRE(watcher_lines(fixture, "orders") == WatcherLines{"a poll service 1"});
  CHECK(fixture.api.watchers_of({"orders"}).rows.front().since_ms == NodeRegistry::start_ms);
  CHECK(watcher_lines(fixture, "order").empty());
  fixture.registry.advance(5s);
  CHECK(watcher_lines(fixture, "orders").empty());
  poll();
  CHECK(fixture.api.watchers_of({"orders"}).rows.at(0).since_ms == fixture.registry.wall_ms());
}

TEST_CASE("a library that has polled before its stream is one watcher") {
  Fixture fixture;
  const Watcher poll(fixture, "/v1/services/orders", user_agent("muster-go"));
  Watcher stream(fixture, "/v1/watch?service=orders", user_agent("muster-go"));
  CHECK(watcher_lines(fixture, "orders") == WatcherLines{"muster-go stream service 1"});
  stream.hang_up();
  CHECK(watcher_lines(fixture, "orders") == WatcherLines{"muster-go poll service 1"});
}

TEST_CASE("a long poll is listed as such") {
  Fixture fixture;
  const Watcher waiting(fixture, "/v1/services/orders?wait_ms=30000", user_agent("a"));
  CHECK(watcher_lines(fixture, "orders") == WatcherLines{"a long_poll service 1"});
}

TEST_CASE("beyond the limit, watchers are only counted, and long names of clients are cut") {
  Fixture fixture;
  std::deque<Watcher> streams;
  for (const char name : std::string_view("edcbaa"))
    streams.emplace_back(fixture, "/v1/watch?service=orders&service=" + std::to_string(streams.size()),
                         user_agent(std::string(500, name)));
  const peer::Watchers watchers = fixture.api.watchers_of({"orders", 2});
  CHECK(watchers.total == 6);
  CHECK(watchers.truncated);
  CHECK(watcher_lines(fixture, "orders", 2) ==
        WatcherLines{std::string(100, 'a') + " stream service 2", std::string(100, 'b') + " stream service 1"});
  CHECK_FALSE(fixture.api.watchers_of({"orders", 5}).truncated);
}

TEST_CASE("the memory of polls has a limit, and makes room as they get old") {
  using api::RecentPolls;
  api::MemoryShares shares;
  RecentPolls polls(shares);
  core::Now now{1s, 1};
  for (std::size_t i = 0; i <= RecentPolls::polls_max; ++i) polls.note(std::to_string(i), {}, 0s, now);
  CHECK(polls.size() == RecentPolls::polls_max);
  CHECK(polls.overflows(now.monotonic));
  now.monotonic += 2 * RecentPolls::memory;
  for (int i = 0; i < 10; ++i) polls.note("orders", {}, 0s, now);
  CHECK(polls.size() < RecentPolls::polls_max - 10);

  shares.table_bytes = 10'000;
  RecentPolls few(shares);
  for (int i = 0; i < 100; ++i) few.note(std::to_string(i) + std::string(200, 'x'), {}, 0s, now);
  CHECK(few.size() < 25);
  CHECK(few.overflows(now.monotonic));
  CHECK_FALSE(polls.overflows(now.monotonic));
}
