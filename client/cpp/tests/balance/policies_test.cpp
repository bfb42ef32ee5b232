// Goal: each policy spreads calls as it promises. Method: count picks, with a random source of the test.
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <catch2/catch.hpp>
#include <cmath>
#include <limits>
#include <random>
#include <string>
#include <vector>

#include "client/cpp/src/balance/adaptive.hpp"
#include "client/cpp/src/balance/random.hpp"
#include "client/cpp/tests/balance/support.hpp"
#include "muster/balancer.hpp"

using namespace muster;
using namespace std::chrono_literals;

namespace {

/// Settings with random numbers from a seed.
BalancerSettings seeded() {
  BalancerSettings settings;
  settings.random = [generator = std::mt19937_64(7)]() mutable { return std::uniform_real_distribution()(generator); };
  return settings;
}

}  // namespace

TEST_CASE("L2-1: round robin is smooth: in any picks in a row, as many as all weights, each instance has its weight") {
  Balancer small(seeded());
  small.update({an_endpoint("a", 5), an_endpoint("b", 1), an_endpoint("c", 1)});
  std::string seven;
  for (int i = 0; i < 7; ++i) seven += small.pick({.now = at(0ms)}).value().id;
  CHECK_THAT("aabacaaaabacaa", Catch::Contains(seven));

  const std::vector<std::uint32_t> weights{7, 1, 3, 3, 12, 5};
  std::vector<Endpoint> list;
  for (std::size_t i = 0; i < weights.size(); ++i)
    list.push_back(an_endpoint(std::string(1, static_cast<char>('a' + i)), weights[i]));
  Balancer balancer(seeded());
  balancer.update(list);
  std::string picked;
  for (int i = 0; i < 31 * 5; ++i) picked += balancer.pick().value().id;
  for (std::size_t start = 0; start + 31 <= picked.size(); ++start) {
    for (std::size_t i = 0; i < weights.size(); ++i) {
      const auto begin = picked.begin() + static_cast<std::ptrdiff_t>(start);
      REQUIRE(std::count(begin, begin + 31, 'a' + static_cast<char>(i)) == weights[i]);
    }
  }
}

TEST_CASE("L2-2: random picks by weight") {
  Balancer balancer(seeded());
  balancer.update({an_endpoint("a", 1), an_endpoint("b", 10), an_endpoint("c", 39), an_endpoint("d", 50)});
  constexpr int count = 1'000'000;
  auto picked = picks(balancer, {.policy = Policy::random}, count);
  double chi_square = 0;
  for (const auto& [id, weight] : std::map<std::string, double>{{"a", .01}, {"b", .1}, {"c", .39}, {"d", .5}}) {
    chi_square += std::pow(picked[id] - weight * count, 2) / (weight * count);
  }
  CHECK(chi_square < 16.27);  // p > 0.001 with three degrees of freedom
}

TEST_CASE("a child process draws other random numbers than its parent") {
  const detail::Random random(nullptr);
  (void)random.bits();
  std::array<int, 2> ends{};
  REQUIRE(pipe(ends.data()) == 0);
  const pid_t child = fork();
  if (child == 0) {
    const std::uint32_t bits = random.bits();
    _exit(write(ends[1], &bits, sizeof bits) == sizeof bits ? 0 : 1);
  }
  std::uint32_t bits = 0;
  REQUIRE(waitpid(child, nullptr, 0) == child);
  REQUIRE(read(ends[0], &bits, sizeof bits) == sizeof bits);
  CHECK(bits != random.bits());
  close(ends[0]);
  close(ends[1]);
}

TEST_CASE("least_connections picks an instance with few open connections") {
  Balancer balancer(seeded());
  balancer.update(endpoints(2));
  balancer.connected("i0000");
  CHECK(picks(balancer, {.policy = Policy::least_connections}, 10) == std::map<std::string, int>{{"i0001", 10}});
  balancer.disconnected("i0000");
  balancer.disconnected("i0000");
  CHECK(balancer.numbers("i0000")->connections == 0);
}

TEST_CASE("fastest picks the instance whose recent calls took less time") {
  Balancer balancer(seeded());
  balancer.update(endpoints(2));
  const std::vector<std::string> first{"i0000"}, second{"i0001"};
  balancer.call({.avoid = first, .now = at(0ms)}).end(Outcome::success, at(10ms));
  balancer.call({.avoid = second, .now = at(0ms)}).end(Outcome::success, at(20ms));
  CHECK(picks(balancer, {.policy = Policy::fastest, .now = at(20ms)}, 10) == std::map<std::string, int>{{"i0001", 10}});
  for (int i = 1; i < 9; ++i)
    balancer.call({.avoid = second, .now = at(i * 1s)}).end(Outcome::success, at(i * 1s + 1ms));
  CHECK(picks(balancer, {.policy = Policy::fastest, .now = at(9s)}, 10) == std::map<std::string, int>{{"i0000", 10}});
}

TEST_CASE("fastest tries an instance again a minute after a failure") {
  Balancer balancer(seeded());
  balancer.update(endpoints(2));
  const std::vector<std::string> others{"i0001"};
  balancer.call({.avoid = others, .now = at(0ms)}).end(Outcome::network_error, at(1ms));
  int again = 0;
  for (auto now = 10ms; now < 60s; now += 10ms) {
    Call call = balancer.call({.policy = Policy::fastest, .now = at(now)});
    if (call->id == "i0000") ++again;
    call.end(Outcome::success, at(now + 10ms));
  }
  CHECK(again > 0);
}

TEST_CASE("L2-4: a network error costs more points than a timeout, and a timeout more than a success adds") {
  Balancer balancer;
  balancer.update(endpoints(1));
  const auto change = [&](Outcome outcome) {
    const int before = static_cast<int>(balancer.numbers("i0000")->points);
    balancer.report("i0000", outcome);
    return static_cast<int>(balancer.numbers("i0000")->points) - before;
  };
  CHECK(change(Outcome::success) > 0);
  CHECK(change(Outcome::timeout) < -change(Outcome::success));
  CHECK(change(Outcome::network_error) < change(Outcome::timeout));
  CHECK(change(Outcome::cancelled) == 0);
}

TEST_CASE("L2-4: the same results change small and great weights by the same factor") {
  Balancer balancer(seeded());
  balancer.update({an_endpoint("a", 10), an_endpoint("b", 1000)});
  for (int i = 0; i < 5; ++i) {
    balancer.report("a", Outcome::timeout);
    balancer.report("b", Outcome::timeout);
    balancer.report("a", Outcome::success);
    balancer.report("b", Outcome::success);
  }
  const auto picked = picks(balancer, {.policy = Policy::adaptive}, 101'000);
  CHECK(picked.at("a") == Approx(1000).epsilon(0.1));
}

TEST_CASE("L2-5: points stay between 1 and 200 whatever happens") {
  std::mt19937 random(3);
  detail::Instance instance;
  for (const std::uint32_t start : {1U, 200U}) {
    instance.points = start;
    for (int phase = 0; phase < 1000; ++phase) {
      const auto failures = random() % 100;
      for (int i = 0; i < 10'000; ++i) {
        detail::add_points(instance, random() % 100 < failures ? Outcome::network_error : Outcome::success);
        const std::uint32_t points = instance.points;
        if (points < 1 || points > 200) FAIL(points << " points");
      }
    }
  }
}

TEST_CASE("L2-5: weights count as 10000 at most, so that no sum of them overflows") {
  Balancer balancer(seeded());
  balancer.update({an_endpoint("a", 1), an_endpoint("b", std::numeric_limits<std::uint32_t>::max())});
  for (const Policy policy : {Policy::round_robin, Policy::random, Policy::adaptive}) {
    const auto picked = picks(balancer, {.policy = policy}, 100'010);
    CHECK(picked.at("a") > 0);
    CHECK(picked.at("a") < 50);
  }
}

TEST_CASE("L2-6: adaptive still tries an instance whose calls all failed a while ago") {
  BalancerSettings settings = seeded();
  settings.eject_after = 1000;
  Balancer balancer(settings);
  balancer.update(endpoints(2));
  for (int i = 0; i < 100; ++i) balancer.report("i0000", Outcome::network_error, at(0s));
  const auto picked = picks(balancer, {.policy = Policy::adaptive, .now = at(20s)}, 10'000);
  CHECK(picked.at("i0000") > 50);  // one point of 101: about 100 are expected
  CHECK(picked.at("i0000") < 200);
}

TEST_CASE("hash sends the same key to the same instance") {
  Balancer balancer;
  balancer.update(endpoints(10));
  CHECK(picks(balancer, {.policy = Policy::hash, .key = "user-7"}, 10).size() == 1);
  std::map<std::string, int> owners;
  for (int i = 0; i < 100; ++i) ++owners[balancer.pick({.policy = Policy::hash, .key = std::to_string(i)}).value().id];
  CHECK(owners.size() == 10);
}

TEST_CASE("L1-11: a balancer uses only the instances with the metadata that it is given") {
  auto list = endpoints(3);
  list[0].metadata = {{"group", "bulk"}, {"only the program knows this", "yes"}};
  list[1].metadata = {{"group", "vip"}};
  Balancer bulk({.metadata = {{"group", "bulk"}}});
  Balancer others({.metadata = {{"group", ""}}});
  bulk.update(list);
  others.update(list);
  CHECK(picks(bulk, {}, 10) == std::map<std::string, int>{{"i0000", 10}});
  CHECK(bulk.pick().value().metadata == list[0].metadata);
  CHECK(picks(others, {}, 10) == std::map<std::string, int>{{"i0002", 10}});
}

TEST_CASE("of several endpoints with the same id, only the first one counts") {
  Balancer balancer;
  Endpoint up = an_endpoint("a");
  Endpoint down = up;
  down.status = Status::down;
  balancer.update({up});
  balancer.update({down, up});
  CHECK_FALSE(balancer.call());
  balancer.update({up, down});
  CHECK(balancer.call());
}

TEST_CASE("automatic prefers the own zone, however many calls wait there") {
  BalancerSettings settings = seeded();
  settings.zone = "near";
  Balancer balancer(settings);
  auto list = endpoints(2);
  list[0].zone = "near";
  list[1].zone = "far";
  balancer.update(list);
  std::vector<Call> calls;
  int far = 0;
  for (int i = 0; i < 5000; ++i) {
    calls.push_back(balancer.call({.now = at(0ms)}));
    if (calls.back()->zone == "far") ++far;
  }
  CHECK(far == Approx(100).epsilon(0.4));
}

TEST_CASE("a retry does not prefer the own zone") {
  BalancerSettings settings = seeded();
  settings.zone = "near";
  Balancer balancer(settings);
  auto list = endpoints(3);
  list[0].zone = list[1].zone = "near";
  balancer.update(list);
  const std::vector<std::string> tried{"i0000"};
  CHECK(picks(balancer, {.policy = Policy::automatic, .avoid = tried}, 1000)["i0002"] == Approx(500).epsilon(0.2));
}

TEST_CASE("automatic leaves the own zone if all of its instances are ejected") {
  BalancerSettings settings = seeded();
  settings.zone = "near";
  Balancer balancer(settings);
  auto list = endpoints(3);
  list[0].zone = "near";
  balancer.update(list, at(0s));
  for (int i = 0; i < 3; ++i) balancer.report("i0000", Outcome::timeout, at(0s));
  CHECK(picks(balancer, {.now = at(5s)}, 100).count("i0000") == 0);
}

TEST_CASE("L1-12: a failed request goes to other instances") {
  Balancer balancer(seeded());
  balancer.update(endpoints(3));
  std::map<std::string, int> tried;
  const auto refuse = [&](const Endpoint& endpoint) {
    ++tried[endpoint.id];
    return Balancer::Answer{Outcome::network_error, true};
  };
  CHECK(balancer.request(refuse)->outcome == Outcome::network_error);
  CHECK(tried == std::map<std::string, int>{{"i0000", 1}, {"i0001", 1}, {"i0002", 1}});
}

TEST_CASE("a request avoids the endpoints that the program wants to avoid") {
  Balancer balancer(seeded());
  balancer.update(endpoints(3));
  const std::vector<std::string> avoid{"i0000", "i0002"};
  std::vector<std::string> tried;
  const auto fail = [&](const Endpoint& endpoint) {
    tried.push_back(endpoint.id);
    return Balancer::Answer{Outcome::network_error, true};
  };
  (void)balancer.request(fail, {.avoid = avoid});
  CHECK(tried == std::vector<std::string>{"i0001"});
}

TEST_CASE("instances to be avoided get no calls, and do not change how the others share them") {
  Balancer balancer(seeded());
  balancer.update(endpoints(4));
  const std::vector<std::string> avoid{"i0001"}, unknown{"i0009"};
  CHECK(picks(balancer, {.policy = Policy::round_robin, .avoid = unknown}, 40) ==
        std::map<std::string, int>{{"i0000", 10}, {"i0001", 10}, {"i0002", 10}, {"i0003", 10}});
  std::map<std::string, int> tried;
  const auto respond = [&](const Endpoint& endpoint) {
    ++tried[endpoint.id];
    return Balancer::Answer();
  };
  for (int i = 0; i < 100; ++i) (void)balancer.request(respond, {.policy = Policy::random, .avoid = avoid});
  CHECK(tried.size() == 3);
  CHECK(tried.count("i0001") == 0);
}

TEST_CASE("a request is not sent again if that is not safe, or if there is no other instance") {
  Balancer balancer(seeded());
  int sent = 0;
  bool repeatable = false;
  const auto fail = [&](const Endpoint&) { return ++sent, Balancer::Answer{Outcome::timeout, repeatable}; };
  CHECK_FALSE(balancer.request(fail));
  balancer.update(endpoints(3));
  (void)balancer.request(fail);
  CHECK(sent == 1);
  balancer.update(endpoints(1));
  repeatable = true;
  (void)balancer.request(fail);
  CHECK(sent == 2);
}

TEST_CASE("a request that never left goes to ten instances at most, without the budget, and a 500 to no other one") {
  Balancer balancer({.eject_after = 1'000'000});
  balancer.update(endpoints(20));
  for (const auto& [answer, attempts] :
       {std::pair{Balancer::Answer{Outcome::not_sent, false}, 10}, {{Outcome::server_error, true}, 1}}) {
    int sent = 0;
    for (int i = 0; i < 100; ++i)
      (void)balancer.request([&sent, same = answer](const Endpoint&) { return ++sent, same; });
    CHECK(sent == 100 * attempts);
  }
}

TEST_CASE("a service that is down gets at most a fifth more requests") {
  Balancer balancer(seeded());
  balancer.update(endpoints(3));
  int sent = 0;
  for (int i = 0; i < 1000; ++i) {
    (void)balancer.request([&](const Endpoint&) { return ++sent, Balancer::Answer{Outcome::network_error, true}; });
  }
  CHECK(sent == 1000 + 10 + 200);
}
