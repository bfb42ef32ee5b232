// Goal: the shares of versions hold for retries, for threads and for the cache guard. Method: lists with the metadata
// of a split. cases_test.cpp plays the cases that all languages share.
#include <atomic>
#include <catch2/catch.hpp>
#include <map>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "client/cpp/tests/balance/support.hpp"
#include "muster/cache_guard.hpp"

using namespace muster;
using namespace std::chrono_literals;

namespace {

std::vector<Endpoint> canary() {
  return {sharing("n", "2", "10 guarded"), sharing("o1", "1", "90 others"), sharing("o2", "1", "90 others")};
}

}  // namespace

TEST_CASE("retries reach every group, and take no turn from first attempts") {
  Balancer balancer({.eject_after = 1'000'000});
  balancer.update(canary());
  int first_at_new = 0;
  for (int i = 0; i < 1000; ++i) {
    std::multiset<std::string> tried;
    balancer.request([&](const Endpoint& endpoint) {
      first_at_new += tried.empty() && endpoint.id == "n" ? 1 : 0;
      tried.insert(endpoint.id);
      return Balancer::Answer{.outcome = Outcome::not_sent};
    });
    REQUIRE(tried == std::multiset<std::string>{"n", "o1", "o2"});
  }
  CHECK(first_at_new == Approx(100).margin(3));
}

TEST_CASE("a key keeps its version with the policy hash") {
  Balancer balancer;
  balancer.update(canary());
  for (int i = 0; i < 200; ++i) {
    const std::string key = std::to_string(i);
    CHECK(balancer.pick({.policy = Policy::hash, .key = key})->metadata.at("version") ==
          balancer.pick({.policy = Policy::consistent_hash, .key = key})->metadata.at("version"));
  }
}

TEST_CASE("a check does not prolong the ejection of a guarded endpoint") {
  Balancer balancer;
  balancer.update(canary(), at(0s));
  for (int i = 0; i < 3; ++i) balancer.report("n", Outcome::not_sent, at(0s));
  balancer.check_ejected([](const Endpoint&) { return false; }, 1min, at(7s));
  CHECK(balancer.ejected(at(7s)) == std::vector<std::string>{"n"});
  CHECK(balancer.ejected(at(12s)).empty());
}

TEST_CASE("calls go on and are counted once while versions come and go") {
  Balancer balancer;
  balancer.update(canary());
  std::atomic<int> running = 3;
  std::atomic<std::uint64_t> made = 0;
  std::vector<std::jthread> threads;
  for (const Policy policy : {Policy::automatic, Policy::random, Policy::consistent_hash}) {
    threads.emplace_back([&, policy] {
      for (int i = 0; i < 20'000; ++i) {
        Call call = balancer.call({.policy = policy, .key = "user-7"});
        made += call ? 1 : 0;
        call.end(Outcome::success);
      }
      --running;
    });
  }
  std::uint64_t counted = 0;
  for (int version = 3; running > 0; ++version) {
    auto list = canary();
    list[0].metadata["version"] = std::to_string(version);
    if (version % 2 == 0) list.push_back(sharing("p", "0", "5 version"));
    balancer.update(list);
    for (const auto& [name, counts] : balancer.take_observations().calls) counted += counts.calls;
  }
  for (const auto& [name, counts] : balancer.take_observations().calls) counted += counts.calls;
  CHECK(made == 60'000);
  CHECK(counted <= 60'000);
  CHECK(counted > 50'000);  // a call to "p" does not count once that has left the list
}

TEST_CASE("with a split, the cache guard lets the instance write that callers ask") {
  Balancer balancer;
  auto list = canary();
  balancer.update(list);
  std::map<std::string, CacheGuard> guards;
  for (const Endpoint& one : list) guards.try_emplace(one.id, one.id);
  for (auto time = 0s; time <= 40s; time += 5s) {
    if (time == 40s) list[1].weight = list[2].weight = 5000;  // as when the other group grows
    for (auto& [id, guard] : guards) guard.update(list, at(time), at(time));
  }
  for (int i = 0; i < 300; ++i) {
    const std::string key = std::to_string(i);
    const std::string owner = balancer.pick({.key = key})->id;
    for (const auto& [id, guard] : guards) REQUIRE(guard.may_use(key, at(40s), at(40s)) == (id == owner));
  }
}
