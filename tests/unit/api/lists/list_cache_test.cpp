// Goal: lists take bounded memory, and a change costs the work of one segment. Method: a real core, and counted calls.
#include <catch2/catch.hpp>

#include "server/api/lists/list_cache.hpp"
#include "server/api/lists/readable_segments.hpp"
#include "server/api/lists/segments.hpp"
#include "tests/support/node_registry.hpp"

namespace muster::test {
namespace {

void register_numbers(NodeRegistry& registry, const std::string& service, int from, int to) {
  for (int id = from; id < to; ++id)
    registry.run(core::Register{.key = {service, std::to_string(id)}, .payload = model::pack({})});
}

}  // namespace

TEST_CASE("the cache forgets idle lists and those beyond its limit, but none that a reader waits for") {
  constexpr std::size_t megabyte = 1 << 20;
  NodeRegistry registry;
  HeldBackground background;
  api::ListCache cache(registry, background);
  int answers = 0;
  const auto read = [&](const std::string& key, api::EncodingCost cost) {
    const auto encode = [](const api::ListPtr&) {
      return std::make_shared<const api::EncodedList>(api::EncodedList{megabyte});
    };
    cache.at(key)->read({}, [&] { return api::Encoding{cost, encode}; }, [&](const api::ListResult&) { ++answers; });
  };
  read("awaited", api::EncodingCost::max());
  for (int key = 0; key < 100; ++key) read(std::to_string(key), {});
  CHECK(cache.bytes() <= api::ApiMemory::cache_bytes_min + megabyte);
  registry.advance(std::chrono::seconds(59));
  CHECK(cache.at("99")->find({}));
  registry.advance(std::chrono::seconds(3));
  CHECK(cache.bytes() / megabyte == 1);
  CHECK(registry.memory().cache_bytes() == cache.bytes());
  background.run_next();
  CHECK(answers == 101);
  registry.advance(std::chrono::seconds(62));
  CHECK(cache.bytes() == 0);
}

TEST_CASE("the caches of all APIs share one budget, and a flood of one leaves the others their part") {
  constexpr std::size_t list_bytes = 100'000;
  NodeRegistry registry;
  HeldBackground background;
  registry.memory().shares.cache_bytes = 60 * list_bytes;
  api::ListCache quiet(registry, background), first(registry, background), second(registry, background);
  const auto fill = [](api::ListCache& cache, int lists) {
    const auto encode = [](const api::ListPtr&) {
      return std::make_shared<const api::EncodedList>(api::EncodedList{list_bytes});
    };
    const auto cheap = [&] { return api::Encoding{{}, encode}; };
    for (int key = 0; key < lists; ++key) cache.at(std::to_string(key))->read({}, cheap, [](const api::ListResult&) {});
  };
  fill(quiet, 10);
  fill(first, 200);
  CHECK(first.bytes() > 45 * list_bytes);
  fill(second, 200);
  CHECK(second.bytes() > 20 * list_bytes);
  CHECK(registry.memory().cache_bytes() <= 61 * list_bytes);
  CHECK(quiet.at("0")->find({}));
}

TEST_CASE("a full cache keeps a list until its watcher has got it, and does not encode it again without a change") {
  NodeRegistry registry;
  HeldBackground background;
  api::WatchSchedule schedule(registry);
  const auto group = schedule.group({});
  api::ListCache cache(registry, background);
  const auto encode = [](const api::ListPtr&) {
    return std::make_shared<const api::EncodedList>(api::EncodedList{1 << 20});
  };
  const auto fill_cache = [&] {
    const auto cheap = [&] { return api::Encoding{{}, encode}; };
    for (int key = 0; key < 100; ++key) cache.at(std::to_string(key))->read({}, cheap, [](const api::ListResult&) {});
  };
  const auto follow = [&](std::uint64_t revision, const std::optional<api::ListState>& known) {
    const auto expensive = [&] { return api::Encoding{api::EncodingCost::max(), encode}; };
    return cache.at("watched")->follow({.numbers = {revision}}, expensive, {}, group, known);
  };
  REQUIRE_FALSE(follow(1, {}).list);
  background.run_next();
  fill_cache();
  const api::LiveList::Followed first = follow(1, {});
  REQUIRE(first.list);
  fill_cache();
  CHECK_FALSE(follow(1, first.state).list);
  CHECK(background.jobs.empty());

  follow(2, first.state);
  REQUIRE(background.jobs.size() == 1);
  background.run_next();
  registry.advance(std::chrono::seconds(6));  // the watcher has left
  fill_cache();
  CHECK_FALSE(cache.at("watched")->last().list);
}

TEST_CASE("a reader of some services gets the same segments until they change") {
  NodeRegistry registry;
  for (const char* service : {"a", "b", "c"}) register_numbers(registry, service, 0, 2);
  const auto readable = [&](const std::string& pattern) {
    return api::readable_segments(registry.registry()->segments, api::ServiceFilter(std::vector<std::string>{pattern}));
  };
  const api::Segments of_b = readable("b");
  REQUIRE(of_b.size() == 1);
  CHECK(of_b[0]->entries == registry.service("b")->segments.at(0)->entries);
  CHECK(readable("c").at(0)->entries == registry.service("c")->segments.at(0)->entries);
  CHECK(readable("d").empty());
  CHECK(readable("*") == registry.registry()->segments);
  CHECK(readable("b") == of_b);
  register_numbers(registry, "b", 2, 3);
  CHECK(readable("b").at(0)->entries.size() == 3);
}

TEST_CASE("after a change in a large service, only the changed segment is read again") {
  NodeRegistry registry;
  for (const char* service : {"a", "b", "c"}) register_numbers(registry, service, 1000, 2000);
  int reads = 0;
  const auto count = [&](const core::Segment& segment) { return ++reads, segment.entries.size(); };
  const api::SegmentParts<std::size_t> before(registry.service("b")->segments, nullptr, count);
  CHECK(std::exchange(reads, 0) > 3);
  registry.run(core::Cancel{.key = {"b", "1500"}});
  std::size_t size = 0;
  for (const auto& part : api::SegmentParts<std::size_t>(registry.service("b")->segments, &before, count))
    size += *part;
  CHECK(size == 999);
  CHECK(reads == 1);
}

TEST_CASE("the view of a service keeps no old copy of its neighbours") {
  NodeRegistry registry;
  for (const char* service : {"a", "b"}) register_numbers(registry, service, 0, 2);
  const core::ServiceViewPtr view = registry.service("a");
  const std::weak_ptr<const core::Segment> shared = registry.registry()->segments.at(0);
  register_numbers(registry, "b", 2, 3);
  CHECK(shared.expired());
}

}  // namespace muster::test
