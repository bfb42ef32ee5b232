#include "tests/balancing/scenarios.hpp"

#include <array>
#include <cmath>

namespace muster::balancing {

using namespace std::chrono_literals;

namespace {

/// 100 servers with four workers, which take 10 ms on average.
Scenario many_servers(std::size_t callers, double rate) {
  Scenario scenario;
  scenario.callers = callers;
  scenario.servers = 100;
  scenario.workers = 4;
  scenario.rate = rate;
  scenario.warm_up = 10s;
  scenario.length = 20s;
  scenario.service = [](std::size_t, Duration, Random& random) { return times(10ms, random.exponential()); };
  return scenario;
}

Scenario two_servers(double load) {
  Scenario scenario = many_servers(1, load * 2 * 4 * 100);
  scenario.servers = 2;
  scenario.length = 40s;
  scenario.limit = 1s;
  return scenario;
}

}  // namespace

Scenario slow_server() {
  Scenario scenario;
  scenario.servers = 11;
  scenario.rate = 1000;
  scenario.length = 60s;
  scenario.limit = 1s;
  scenario.service = [](std::size_t server, Duration now, Random& random) {
    const bool slow = server == 0 && now >= 15s && now < 45s;
    return slow ? Duration(2s) : times(20ms, std::exp(0.7 * random.normal()));
  };
  return scenario;
}

Scenario different_servers() {
  Scenario scenario;
  scenario.concurrency = 50;
  scenario.calls = 50'000;
  scenario.service = [](std::size_t server, Duration, Random& random) {
    constexpr std::array<double, 10> longest{1, 10, 10, 10, 10, 100, 100, 100, 100, 1000};
    return times(1ms, random.uniform() * longest[server]);
  };
  return scenario;
}

Scenario queues(double load) {
  Scenario scenario = many_servers(1, load * 100 * 100);
  scenario.workers = 1;
  scenario.warm_up = 20s;
  scenario.length = 100s;
  return scenario;
}

Scenario slow_part(double load) {
  Scenario scenario = many_servers(100, load * (80 + 20 / 3.0) * 4 * 100);
  scenario.service = [](std::size_t server, Duration, Random& random) {
    return times(server < 20 ? 30ms : 10ms, random.exponential());
  };
  return scenario;
}

Scenario moving_slow_part() {
  Scenario scenario = slow_part(0.85);
  scenario.service = [](std::size_t server, Duration now, Random& random) {
    const auto second = static_cast<std::size_t>(now / 1s);
    return times((second * 37 + server * 13) % 100 < 20 ? 30ms : 10ms, random.exponential());
  };
  return scenario;
}

Scenario equal_servers(std::size_t callers) {
  return many_servers(callers, 0.85 * 4 * 100 * 100);
}

Scenario big_requests(Big big) {
  Scenario scenario = many_servers(20, 2000);
  scenario.servers = 20;
  scenario.big_callers = 1;
  scenario.big_servers = big == Big::apart ? 10 : 0;
  if (big != Big::none) return scenario;
  scenario.callers -= 1;
  scenario.rate *= 0.95;
  scenario.servers = 10;
  scenario.big_callers = 0;
  return scenario;
}

Scenario long_requests(std::size_t callers) {
  constexpr double length = 200;
  Scenario scenario = many_servers(callers, 0.6 * 4 * 20 * 50);
  scenario.servers = 20;
  scenario.length = 60s;
  scenario.service = [](std::size_t, Duration, Random& random) {
    return times(10ms, random.exponential() * (random.uniform() * length < 1 ? length : 1));
  };
  return scenario;
}

Scenario black_hole(bool retries, Duration call) {
  Scenario scenario;
  scenario.rate = 1000;
  scenario.warm_up = 10s;
  scenario.length = 50s;
  scenario.retries = retries;
  scenario.service = [call](std::size_t, Duration, Random& random) { return times(call, random.exponential()); };
  scenario.fails = [](std::size_t server, Duration now) { return server == 0 && now >= 10s && now < 40s; };
  return scenario;
}

Scenario dead_majority() {
  Scenario scenario = black_hole(false);
  scenario.fails = [](std::size_t server, Duration now) { return server < 7 && now >= 10s && now < 40s; };
  return scenario;
}

Scenario load_peak() {
  Scenario scenario = many_servers(20, 0.8 * 10 * 4 * 100);
  scenario.servers = 10;
  scenario.peak = 2;
  scenario.limit = 1s;
  scenario.warm_up = 70s;
  scenario.length = 30s;
  return scenario;
}

Scenario weak_server() {
  Scenario scenario = black_hole(false);
  scenario.fails = [](std::size_t server, Duration now) { return server == 0 && now / 1us % 10 == 0; };
  return scenario;
}

Scenario weak_return() {
  Scenario scenario = black_hole(false);
  scenario.workers = 4;
  scenario.rate = 0.7 * 10 * 4 * 100;
  scenario.warm_up = 40s;
  scenario.length = 60s;
  scenario.limit = 250ms;
  scenario.service = [](std::size_t server, Duration now, Random& random) {
    return times(server == 0 && now >= 40s ? 20ms : 10ms, random.exponential());
  };
  return scenario;
}

Scenario one_of_two_hangs(double load) {
  Scenario scenario = two_servers(load);
  scenario.service = [](std::size_t server, Duration now, Random& random) {
    return times(server == 0 && now >= 10s && now < 20s ? 10s : 10ms, random.exponential());
  };
  return scenario;
}

Scenario one_of_two_fails(double load) {
  Scenario scenario = two_servers(load);
  scenario.fails = [](std::size_t server, Duration now) { return server == 0 && now >= 10s && now / 1us % 10 == 0; };
  return scenario;
}

Scenario two_zones(std::size_t near_servers) {
  Scenario scenario;
  scenario.zone = "near";
  scenario.far_servers = 4;
  scenario.servers = near_servers + scenario.far_servers;
  scenario.rate = 200;
  scenario.length = 40s;
  scenario.limit = 1s;
  scenario.service = [](std::size_t, Duration, Random& random) { return times(50ms, random.exponential()); };
  return scenario;
}

}  // namespace muster::balancing
