// Goal: `automatic` sends few calls to endpoints that are slow, hang or fail, and comes back when they recover. Method:
// calls to two endpoints, and a clock that the test moves. tests/balancing has whole scenarios.
#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "client/cpp/tests/balance/support.hpp"
#include "muster/balancer.hpp"

using namespace muster;
using namespace std::chrono_literals;

namespace {

/// Ends a call to an endpoint after `length`.
void serve(Balancer& balancer, const std::string& id, Time began, std::chrono::milliseconds length) {
  const std::vector<std::string> others{id == "i0000" ? "i0001" : "i0000"};
  balancer.call({.avoid = others, .now = began}).end(Outcome::success, began + length);
}

/// Any harm moves a call, and turns begin with the first endpoint.
BalancerSettings without_chance() {
  return {.random = [] { return 0.0; }};
}

/// Two endpoints that have served calls of these lengths until 10 s.
void prepare(Balancer& balancer, std::chrono::milliseconds first, std::chrono::milliseconds second) {
  balancer.update(endpoints(2));
  for (int i = 900; i < 1000; ++i) {
    serve(balancer, "i0000", at(i * 10ms) - first, first);
    serve(balancer, "i0001", at(i * 10ms) - second, second);
  }
}

/// How many of 40 calls the first endpoint gets. They are open at the same time, or end at once without a result.
int calls_of_first(Balancer& balancer, Time now, bool at_once) {
  std::vector<Call> calls;
  int count = 0;
  for (int i = 0; i < 40; ++i) {
    if (!at_once) calls.clear();
    calls.push_back(balancer.call({.now = now}));
    if (calls.back()->id == "i0000") ++count;
  }
  return count;
}

}  // namespace

TEST_CASE("an endpoint that is much slower gets no single calls, but its part of a burst") {
  Balancer balancer(without_chance());
  prepare(balancer, 500ms, 10ms);
  CHECK(calls_of_first(balancer, at(10s), false) == 0);
  CHECK(calls_of_first(balancer, at(10s), true) == 19);
}

TEST_CASE("an endpoint that hangs gets no more calls, although none has ended") {
  Balancer balancer(without_chance());
  prepare(balancer, 10ms, 10ms);
  const std::vector<std::string> other{"i0001"};
  const Call first = balancer.call({.avoid = other, .now = at(10s)});
  CHECK(calls_of_first(balancer, at(11s), false) == 20);
  const Call second = balancer.call({.avoid = other, .now = at(11s)});
  const Call third = balancer.call({.avoid = other, .now = at(11s)});
  CHECK(calls_of_first(balancer, at(12s), false) == 0);
}

TEST_CASE("an endpoint that was slow has its share again after one quick call") {
  Balancer balancer(without_chance());
  prepare(balancer, 500ms, 10ms);
  serve(balancer, "i0000", at(10s), 10ms);
  CHECK(calls_of_first(balancer, at(11s), false) == 20);
}

TEST_CASE("open streams count for least_active, but not for automatic") {
  Balancer balancer(without_chance());
  prepare(balancer, 10ms, 10ms);
  const std::vector<std::string> other{"i0001"};
  std::vector<Call> streams;
  for (int i = 0; i < 5; ++i) {
    streams.push_back(balancer.call({.avoid = other, .now = at(10s)}));
    streams.back().responded(200, at(10010ms));
  }
  CHECK(calls_of_first(balancer, at(100s), false) == 20);
  CHECK(balancer.pick({.policy = Policy::least_active, .now = at(100s)}).value().id == "i0001");
}

TEST_CASE("a key without a policy has one owner") {
  Balancer balancer;
  balancer.update(endpoints(5));
  const std::string owner = balancer.pick({.policy = Policy::consistent_hash, .key = "user-7"}).value().id;
  CHECK(picks(balancer, {.key = "user-7"}, 10)[owner] == 10);
  for (int i = 0; i < 10; ++i) CHECK(balancer.call({.key = "user-7"})->id == owner);
}
