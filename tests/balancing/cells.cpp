#include "tests/balancing/cells.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "tests/balancing/world.hpp"

namespace muster::balancing {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t calls_for_each_server = 1000;
constexpr Duration mean_call = 20ms;
constexpr Duration fault_begins = 1s;

/// The lengths of calls vary as much as their mean, so that chance often makes one server look slower.
Scenario healthy(Cell cell) {
  Scenario scenario;
  scenario.servers = cell.servers;
  scenario.concurrency = cell.in_flight;
  scenario.calls = calls_for_each_server * cell.servers;
  scenario.length = 25s;
  scenario.service = [](std::size_t, Duration, Random& random) {
    return std::chrono::duration_cast<Duration>(mean_call * random.exponential());
  };
  return scenario;
}

/// The first server takes `length` for the calls that begin in this time.
Scenario slowed(Scenario scenario, Duration length, Duration until) {
  scenario.service = [usual = scenario.service, length, until](std::size_t server, Duration now, Random& random) {
    return server == 0 && now >= fault_begins && now < until ? length : usual(server, now, random);
  };
  return scenario;
}

Scenario failing(Cell cell, Outcome outcome, Duration until) {
  Scenario scenario = healthy(cell);
  if (outcome == Outcome::timeout || outcome == Outcome::cancelled) {
    scenario.limit = 500ms;
    scenario.given_up = outcome;
    return slowed(scenario, 5s, until);
  }
  scenario.failure = outcome;
  scenario.fails = [until](std::size_t server, Duration now) {
    return server == 0 && now >= fault_begins && now < until;
  };
  return scenario;
}

class Sweep {
 public:
  explicit Sweep(std::uint64_t seed) : seed_(seed) {}

  void run(Cell cell) {
    cell_ = cell;
    shares("equal weights", {});
    shares("one has a tenth of the weight", {10});
    shares("weights of 1, 2 and 3", {100, 200, 300});
    for (const auto& [name, outcome] : {std::pair{"responds 500", Outcome::server_error},
                                        {"refuses", Outcome::not_sent},
                                        {"hangs", Outcome::timeout},
                                        {"hangs, and callers cancel", Outcome::cancelled}}) {
      avoidance(name, failing(cell, outcome, 1000h));
      recovery(name, failing(cell, outcome, fault_begins + 1s), fault_begins + 1s);
    }
    recovery("was slow", slowed(healthy(cell), 2s, fault_begins + 1s), fault_begins + 3s);
    for (const double part : {0.01, 0.1, 0.3}) {
      Scenario scenario = healthy(cell);
      scenario.failure = Outcome::server_error;
      scenario.bad_requests = part;
      const Result result = beside_round_robin(scenario);
      for (const Step& step : result.steps) {
        note("one path fails everywhere: servers that are ejected at once, %", 50,
             100.0 * std::accumulate(step.ejected.begin(), step.ejected.end(), 0) / static_cast<double>(cell.servers));
      }
    }
    Scenario quick = healthy(cell);
    quick.length = 0s;
    quick.service = [usual = quick.service](std::size_t server, Duration now, Random& random) {
      return usual(server, now, random) / 40;
    };
    shares("calls take half a millisecond", {}, quick);
    quick.service = [cold = true](std::size_t server, Duration, Random& random) mutable {
      const Duration usual = (server == 0 ? 1050us : 1000us) + 1ns * (random.next() % 10'000);
      return server == 0 && std::exchange(cold, false) ? 10 * usual : usual;
    };
    shares("one begins slowly, and stays a twentieth slower", {}, quick);
    Scenario queued = healthy(cell);
    queued.workers = 4;
    shares("servers have four workers", {}, queued);
  }

  std::vector<CellGoal> goals;

 private:
  void note(const std::string& title, double limit, double value) {
    auto goal = std::find_if(goals.begin(), goals.end(), [&](const CellGoal& one) { return one.title == title; });
    if (goal == goals.end()) goal = goals.insert(goal, {title, limit, value, cell_});
    if (value > goal->worst) *goal = {title, limit, value, cell_};
  }

  /// Both policies get the same lengths of calls, in the same order.
  Result beside_round_robin(const Scenario& scenario) {
    Result result = simulate(scenario, Policy::automatic, seed_);
    const Result other = simulate(scenario, Policy::round_robin, seed_);
    note("every situation: p99 / that of round robin", 1.1, result.quantile(0.99) / other.quantile(0.99));
    note("every situation: failed calls less those of round robin, %", 0.1,
         100 * (result.failed_part() - other.failed_part()));
    return result;
  }

  void shares(const std::string& name, const std::vector<std::uint32_t>& first_weights) {
    shares(name, first_weights, healthy(cell_));
  }

  void shares(const std::string& name, const std::vector<std::uint32_t>& first_weights, Scenario scenario) {
    scenario.weights = first_weights;
    scenario.weights.resize(cell_.servers, 100);
    const Result result = beside_round_robin(scenario);
    const double all_weights = std::accumulate(scenario.weights.begin(), scenario.weights.end(), 0.0);
    for (std::size_t server = 0; server < cell_.servers; ++server) {
      const double share = result.share(server, 0, result.steps.size());
      note(name + ": difference of a share to its weight, %", 20,
           100 * std::abs(share * all_weights / scenario.weights[server] - 1));
    }
  }

  void avoidance(const std::string& name, const Scenario& scenario) {
    const Result result = beside_round_robin(scenario);
    // A server that is avoided before its tenth failure is judged from its last one.
    const std::vector<Duration>& failures = result.failures_of_first;
    const Duration from = failures.at(std::min<std::size_t>(10, failures.size()) - 1);
    const auto own = std::count_if(result.calls_of_first.begin(), result.calls_of_first.end(),
                                   [from](Duration began) { return began > from; });
    const double all = result.calls(step_at(from), result.steps.size());
    note("one " + name + ": calls after its tenth failure, % of its share", 10,
         100 * static_cast<double>(own) * static_cast<double>(cell_.servers) / all);
  }

  void recovery(const std::string& name, const Scenario& scenario, Duration recovered) {
    const Result result = beside_round_robin(scenario);
    // It is judged by the next second, or by the next 200 calls for each server if those take longer. Among fewer
    // calls, chance alone can halve the share of a server that never failed.
    const auto servers = static_cast<double>(cell_.servers);
    const auto after_calls = [&result](std::size_t from, Duration least, double calls) {
      std::size_t to = from + step_at(least);
      for (calls -= result.calls(from, to); calls > 0 && to < result.steps.size(); ++to)
        calls -= result.calls(to, to + 1);
      return to;
    };
    const std::size_t from = after_calls(step_at(recovered), 15s, 50 * servers);
    const double share = result.share(0, from, after_calls(from, 1s, 200 * servers));
    note("one " + name + " for a second: part of its share that it lacks after 15 s, %", 50,
         100 * (1 - share * servers));
  }

  std::uint64_t seed_;
  Cell cell_{};
};

}  // namespace

std::vector<CellGoal> sweep(std::size_t servers_max, std::uint64_t seed) {
  Sweep sweep(seed);
  for (const std::size_t servers : {2U, 3U, 5U, 10U, 100U}) {
    for (const std::size_t in_flight : {1U, 8U, 64U}) {
      if (servers <= servers_max) sweep.run({servers, in_flight});
    }
  }
  return std::move(sweep.goals);
}

}  // namespace muster::balancing
