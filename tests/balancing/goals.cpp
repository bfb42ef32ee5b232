#include "tests/balancing/goals.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <format>

#include "tests/balancing/keys.hpp"
#include "tests/balancing/queues.hpp"
#include "tests/balancing/scenarios.hpp"
#include "tests/balancing/speed.hpp"

namespace muster::balancing {
namespace {

using namespace std::chrono_literals;
using enum Policy;
using enum Goal::Kind;

double p99(const Scenario& scenario, Policy policy, std::uint64_t seed) {
  return simulate(scenario, policy, seed).quantile(0.99);
}

/// How much slower `automatic` is than the better one of the simple policies, as a factor.
double regret(std::size_t callers, std::uint64_t seed) {
  const Scenario scenario = equal_servers(callers);
  return p99(scenario, automatic, seed) / std::min(p99(scenario, least_active, seed), p99(scenario, round_robin, seed));
}

/// The most calls that a server gets in a tenth of a second, relative to an equal share.
double greatest_share(std::uint64_t seed) {
  const Scenario scenario = equal_servers(1);
  const Result result = simulate(scenario, automatic, seed);
  int most = 0;
  for (std::size_t step = step_at(scenario.warm_up); step < step_at(scenario.length); ++step) {
    most = std::max(most, *std::max_element(result.steps[step].calls.begin(), result.steps[step].calls.end()));
  }
  return most / (scenario.rate * 0.1 / static_cast<double>(scenario.servers));
}

/// The share of the server that failed, relative to an equal one, in the ten seconds that begin two seconds after its
/// slow start.
double share_after_return(Duration call, std::uint64_t seed) {
  Scenario scenario = black_hole(false, call);
  scenario.length = 120s;
  const Result result = simulate(scenario, automatic, seed);
  std::size_t returns = step_at(40s);
  while (result.steps[returns].ejected[0] > 0) ++returns;
  const std::size_t begin = returns + step_at(12s);
  return result.share(0, begin, begin + step_at(10s)) * static_cast<double>(scenario.servers);
}

/// How often a server is ejected after it has come back at half its speed.
double ejections_after_weak_return(std::uint64_t seed) {
  const Result result = simulate(weak_return(), automatic, seed);
  int ejections = 0;
  for (std::size_t step = step_at(40s); step < result.steps.size(); ++step) {
    ejections += std::max(0, result.steps[step].ejected[0] - result.steps[step - 1].ejected[0]);
  }
  return ejections;
}

template <Policy policy>
double failed_after_peak(std::uint64_t seed) {
  return 100 * simulate(load_peak(), policy, seed).failed_part();
}

void add_different_servers(std::vector<Goal>& goals, const std::string& name, Policy policy, double seconds,
                           double p999) {
  const auto run = [policy](std::uint64_t seed) { return simulate(different_servers(), policy, seed); };
  goals.push_back({quick, "G5", "different servers, `" + name + "`: time for all calls, s", seconds, false,
                   [run](auto seed) { return std::chrono::duration<double>(run(seed).end).count(); }});
  goals.push_back(
      {quick, "G5", "the same: p99.9, ms", p999, false, [run](auto seed) { return run(seed).quantile(0.999); }});
}

/// The limits are twice the figures of 0.2.0, whose `automatic` took each single call for evidence.
void add_gains(std::vector<Goal>& goals) {
  const auto add_p99 = [&goals](const char* title, double limit, const Scenario& scenario) {
    goals.push_back({slow, "G5", title, limit, false, [=](auto seed) { return p99(scenario, automatic, seed); }});
  };
  add_p99("slow part, load 85 %: p99, ms", 180, slow_part(0.85));
  add_p99("slow part, load 95 %: p99, ms", 266, slow_part(0.95));
  add_p99("long requests, 1 caller: p99, ms", 108, long_requests(1));
  add_p99("long requests, 20 callers: p99, ms", 210, long_requests(20));
  goals.push_back({quick, "G5", "weak server: failed calls, %", 0.088, false,
                   [](auto seed) { return 100 * simulate(weak_server(), automatic, seed).failed_part(); }});
}

/// Avoiding one of two servers must pay while the other one has room, and must not overload it otherwise. The limits
/// at the low load are nine tenths of what 0.3.0 gained, which had no bound on the calls that move.
void add_two_servers(std::vector<Goal>& goals) {
  const auto add = [&goals](const char* title, double limit, const Scenario& scenario) {
    const auto points_gained = [scenario](std::uint64_t seed) {
      return 100 *
             (simulate(scenario, round_robin, seed).failed_part() - simulate(scenario, automatic, seed).failed_part());
    };
    goals.push_back({quick, "G5", title, limit, true, points_gained});
  };
  add("one of two fails, load 40 %: fewer failed calls than `round_robin`, points", 1.03, one_of_two_fails(0.4));
  add("the same if it hangs", 1.32, one_of_two_hangs(0.4));
  Scenario busy = one_of_two_hangs(0.85);
  add("the same with a load of 85 %", -3, busy);
  busy.zone = "near";
  add("the same in the caller's zone", -3, busy);
}

/// The calls that go to the callers' zone from 11 s on, in percent.
double staying(const Scenario& scenario, std::uint64_t seed) {
  const Result result = simulate(scenario, automatic, seed);
  double share = 0;
  for (std::size_t server = 0; server + scenario.far_servers < scenario.servers; ++server)
    share += result.share(server, step_at(11s), result.steps.size());
  return 100 * share;
}

void add_healthy_zone(std::vector<Goal>& goals, std::size_t near_servers) {
  const auto add = [&](const std::string& load, const Scenario& scenario) {
    const std::string title = std::format("healthy zone of {}, {}: calls that stay, %", near_servers, load);
    goals.push_back({quick, "Z1", title, 90, true, [=](auto seed) { return staying(scenario, seed); }});
  };
  for (const std::size_t open : {16U, 200U}) {
    Scenario scenario = two_zones(near_servers);
    scenario.concurrency = open;
    add(std::format("{} calls open", open), scenario);
  }
  Scenario scenario = two_zones(near_servers);
  scenario.burst = 50;
  add("bursts of 50", scenario);
  scenario = two_zones(near_servers);
  scenario.rate = 60;
  scenario.service = [](std::size_t, Duration, Random& random) { return random.uniform() < 0.3 ? 160ms : 3ms; };
  add("calls of 3 and of 160 ms", scenario);
  scenario = two_zones(near_servers);
  scenario.service = [](std::size_t, Duration now, Random& random) {
    return times(now < 10s ? 10ms : 50ms, random.exponential());
  };
  add("all zones become five times slower", scenario);
}

void add_troubled_zone(std::vector<Goal>& goals, std::size_t near_servers) {
  const auto add_failed = [&](const char* trouble, double limit, const Scenario& scenario) {
    goals.push_back({quick, "Z2", std::format("zone of {} {}: failed calls, %", near_servers, trouble), limit, false,
                     [=](auto seed) { return 100 * simulate(scenario, automatic, seed).failed_part(); }});
  };
  const auto slowed_to = [near_servers](Duration length) {
    Scenario scenario = two_zones(near_servers);
    scenario.service = [=](std::size_t server, Duration now, Random& random) {
      return times(server < near_servers && now >= 10s ? length : 50ms, random.exponential());
    };
    return scenario;
  };
  goals.push_back({quick, "Z2", std::format("zone of {} becomes five times slower: calls that stay, %", near_servers),
                   33, false, [slow = slowed_to(250ms)](auto seed) { return staying(slow, seed); }});
  add_failed("hangs", 1.5, slowed_to(1000s));
  Scenario scenario = two_zones(near_servers);
  scenario.fails = [=](std::size_t server, Duration now) { return server < near_servers && now >= 10s; };
  add_failed("fails", 0.2, scenario);
  scenario = two_zones(near_servers);
  scenario.workers = 6 / near_servers;
  scenario.callers = 10;
  scenario.rate = 60;
  scenario.peak = 4;
  add_failed("gets twice what it can take for 10 s", 0.5, scenario);
}

void add_zones(std::vector<Goal>& goals) {
  for (const std::size_t near_servers : {1U, 2U}) {
    add_healthy_zone(goals, near_servers);
    add_troubled_zone(goals, near_servers);
  }
}

void add_speed(std::vector<Goal>& goals) {
  const auto add = [&goals](const char* id, const char* title, double limit, const auto& measure_it) {
    goals.push_back({speed, id, title, limit, false, [measure_it](auto) { return measure_it(); }});
  };
  const auto call = [](Policy policy, std::size_t endpoints) {
    return [=] { return measure({.policy = policy, .endpoints = endpoints}).nanoseconds; };
  };
  add("G1", "`automatic`, 10 endpoints: a call and its end, ns", 20, call(automatic, 10));
  add("G1", "the same, 1,000 endpoints", 20, call(automatic, 1000));
  add("G1", "the same, 100,000 endpoints", 35, call(automatic, 100'000));
  add("G1", "the same, 1,000 endpoints: time with two threads / with one", 1.1,
      [] { return measure({.threads = 2}).nanoseconds / measure({}).nanoseconds; });
  add("G1", "the same: memory allocations for each call", 0,
      [] { return measure({}).allocations + measure({.threads = 2, .changes = true}).allocations; });
  add("G2", "`round_robin`, 100,000 endpoints: a call and its end, ns", 12, call(round_robin, 100'000));
  add("G2", "one of 100,000 endpoints leaves: update of the list, ms", 50, [] { return update_milliseconds(100'000); });
  add("G2", "100,000 endpoints, the list changes: p99.9 of a call, ns", 1000,
      [] { return slow_call_nanoseconds(100'000); });
  add("G3", "`consistent_hash`: owner of a key, ns", 5, [] { return owner_nanoseconds(); });
  add("G3", "one of 1,000 endpoints leaves: update of the list, ms", 2, [] { return update_milliseconds(1000); });
}

}  // namespace

std::vector<Goal> goals() {
  std::vector<Goal> goals;
  add_speed(goals);
  const auto add = [&goals](Goal::Kind kind, const char* id, const char* title, double limit, auto measure_it) {
    goals.push_back({kind, id, title, limit, false, measure_it});
  };
  const auto add_at_least = [&goals](Goal::Kind kind, const char* id, const char* title, double limit,
                                     auto measure_it) { goals.push_back({kind, id, title, limit, true, measure_it}); };

  add(slow, "G3", "the same: keys that move / keys that it had", 1.01, [](auto seed) {
    const Moved moved = move_keys(consistent_hash, 1000, seed);
    return moved.all / moved.must;
  });
  add(slow, "G3", "1,000 endpoints: most keys of one of them / average", 1.1,
      [](auto seed) { return most_keys(1000, seed); });

  add_at_least(quick, "G4", "slow server: calls that succeed within 1 s, %", 99.97,
               [](auto seed) { return 100 * simulate(slow_server(), automatic, seed).within(1000); });
  add_different_servers(goals, "fastest", fastest, 15, 105);
  add_different_servers(goals, "automatic", automatic, 29, 200);  // twice the figures of 0.2.0
  add_gains(goals);
  add_two_servers(goals);
  add_zones(goals);

  for (const double load : {0.7, 0.9, 0.95}) {
    const std::string title = "queues, load " + std::to_string(std::lround(100 * load)) +
                              " %: mean time of `least_active`, difference to the theory, %";
    add(slow, "G6", title.c_str(), 2, [load](auto seed) {
      const double times = simulate(queues(load), least_active, seed).mean() / 10;  // requests take 10 ms
      return 100 * std::abs(times / mean_time_of_two_choices(100, load) - 1);
    });
  }

  add(slow, "G8", "equal servers, 1 caller: p99 / that of the better simple policy", 1.05,
      [](auto seed) { return regret(1, seed); });
  add(slow, "G8", "the same, 10 callers", 1.05, [](auto seed) { return regret(10, seed); });
  add(slow, "G8", "the same, 100 callers", 1.05, [](auto seed) { return regret(100, seed); });
  add(slow, "G8", "equal servers, 1 caller: most calls of one in 0.1 s / equal share", 2, greatest_share);

  add(quick, "G9", "black hole: failed calls, %", 0.05,
      [](auto seed) { return 100 * simulate(black_hole(false), automatic, seed).failed_part(); });
  add(quick, "G9", "the same with one retry: failed calls, %", 0.01,
      [](auto seed) { return 100 * simulate(black_hole(true), automatic, seed).failed_part(); });
  add(quick, "G9", "the same after 0.1 s: calls that the server gets, %", 0.05, [](auto seed) {
    return 100 * simulate(black_hole(true), automatic, seed).share(0, step_at(10s) + 1, step_at(40s));
  });
  add_at_least(quick, "G10", "black hole, 2 s after the slow start: share of the server / equal share", 0.95,
               [](auto seed) { return share_after_return(10ms, seed); });
  // Servers are idle most of the time, so chance changes their shares by a fifth.
  add_at_least(quick, "G10", "the same with calls that take 1 ms", 0.8,
               [](auto seed) { return share_after_return(1ms, seed); });
  add(quick, "G10", "black hole: failed calls after the first three, for two attempts to use the server again", 2,
      [](auto seed) { return static_cast<double>(simulate(black_hole(false), automatic, seed).failed) - 3; });

  add(quick, "L3-2", "dead majority: failed calls, %", 0.2,
      [](auto seed) { return 100 * simulate(dead_majority(), automatic, seed).failed_part(); });
  add(quick, "L3-2", "load peak, 50 s later: failed calls, %", 0.01, failed_after_peak<automatic>);
  add(quick, "L3-2", "the same with `adaptive`", 0.01, failed_after_peak<adaptive>);
  add(quick, "L3-2", "the same with `fastest`", 0.01, failed_after_peak<fastest>);
  add(slow, "L3-1", "weak return: ejections from then on", 2, ejections_after_weak_return);
  add(quick, "L3-1", "the same: failed calls, %", 0.01,
      [](auto seed) { return 100 * simulate(weak_return(), automatic, seed).failed_part(); });
  add(quick, "L2-7", "big requests in a group of their own: p99 of the others / p99 without big requests", 1.05,
      [](auto seed) {
        return p99(big_requests(Big::apart), automatic, seed) / p99(big_requests(Big::none), automatic, seed);
      });
  return goals;
}

}  // namespace muster::balancing
