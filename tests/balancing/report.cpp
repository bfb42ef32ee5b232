//   balancing            checks the quick goals with three seeds, the cells with up to five servers, and a short search
//   balancing search N   looks in N scenarios for those in which `automatic` loses to `round_robin`;
//                        a second number skips so many scenarios first
//   balancing SEEDS      checks all goals, and compares all policies; prints figures for tests/balancing/README.md
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <future>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/balancing/cells.hpp"
#include "tests/balancing/goals.hpp"
#include "tests/balancing/keys.hpp"
#include "tests/balancing/scenarios.hpp"
#include "tests/balancing/search.hpp"

namespace muster::balancing {
namespace {

using Measure = std::function<double(std::uint64_t seed)>;

/// Returns the results of all seeds, sorted. Real time is measured for one seed after the other.
std::vector<double> measure_all(const Measure& measure, std::uint64_t seeds, bool real_time) {
  std::vector<std::future<double>> results;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed)
    results.push_back(std::async(real_time ? std::launch::deferred : std::launch::async, measure, seed));
  std::vector<double> values;
  for (auto& result : results) values.push_back(result.get());
  std::sort(values.begin(), values.end());
  return values;
}

/// Prints the row. Returns whether the median reaches the goal.
bool report(const Goal& goal, std::uint64_t seeds) {
  const auto values = measure_all(goal.measure, seeds, goal.kind == Goal::Kind::speed);
  const double median = values[values.size() / 2];
  const bool reached = goal.at_least ? median >= goal.limit : median <= goal.limit;
  std::printf("| %s | %s | %s %g | %.4g | %.4g to %.4g | %s |\n", goal.id.c_str(), goal.title.c_str(),
              goal.at_least ? "at least" : "at most", goal.limit, median, values.front(), values.back(),
              reached ? "yes" : "NO");
  std::fflush(stdout);
  return reached;
}

/// Prints the worst cell of each goal. Returns whether all cells reach all goals.
bool report_cells(std::size_t servers_max) {
  std::printf("\n| in every cell | limit | worst | servers, calls in flight | reached |\n|---|---|---|---|---|\n");
  bool reached = true;
  for (const CellGoal& goal : sweep(servers_max, 1)) {
    std::printf("| %s | %g | %.3g | %zu, %zu | %s |\n", goal.title.c_str(), goal.limit, goal.worst,
                goal.worst_cell.servers, goal.worst_cell.in_flight, goal.worst <= goal.limit ? "yes" : "NO");
    reached = reached && goal.worst <= goal.limit;
  }
  return reached;
}

/// Prints each loss. Returns whether there is none.
bool search(std::uint64_t scenarios, std::uint64_t first = 0) {
  std::printf("\n| scenario | failed, %% (round robin) | p99, ms (round robin) | |\n|---|---|---|---|\n");
  int losses = 0;
  int trades = 0;
  double worst_points = 0;
  for (std::uint64_t number = first; number < first + scenarios; ++number) {
    const std::optional<Loss> loss = find_loss(number);
    if (!loss) continue;
    ++(loss->is_trade ? trades : losses);
    worst_points = std::max(worst_points, loss->automatic.failed_percent - loss->round_robin.failed_percent);
    std::printf("| %s | %.2f (%.2f) | %.1f (%.1f) | %s |\n", loss->scenario.c_str(), loss->automatic.failed_percent,
                loss->round_robin.failed_percent, loss->automatic.p99, loss->round_robin.p99,
                loss->is_trade ? "trade" : "loss");
  }
  std::printf("\n%d losses, and %d trades of a longer p99 for fewer failed calls. The goal is none. Reached: %s\n",
              losses, trades, losses + trades == 0 ? "yes" : "NO");
  std::printf("At worst, %.1f points more calls fail.\n", worst_points);
  return losses + trades == 0;
}

using Policies = std::vector<std::pair<const char*, Policy>>;

void print_header(const char* first, const Policies& policies) {
  std::printf("\n| %s |", first);
  for (const auto& [name, policy] : policies) std::printf(" %s |", name);
  std::printf("\n|---|");
  for (std::size_t i = 0; i < policies.size(); ++i) std::printf("---|");
  std::printf("\n");
}

/// Prints the median of each policy.
void print_row(const char* title, const Policies& policies, std::uint64_t seeds,
               const std::function<double(Policy, std::uint64_t)>& measure) {
  std::printf("| %s |", title);
  for (const auto& [name, policy] : policies) {
    const auto of_seed = [&measure, one = policy](std::uint64_t seed) { return measure(one, seed); };
    const double median = measure_all(of_seed, seeds, false)[seeds / 2];
    std::printf(median < 100 ? " %.3g |" : " %.0f |", median);
    std::fflush(stdout);
  }
  std::printf("\n");
}

/// chart.py draws this table.
void compare(std::uint64_t seeds) {
  const Policies policies{{"round_robin", Policy::round_robin},   {"random", Policy::random},
                          {"least_active", Policy::least_active}, {"adaptive", Policy::adaptive},
                          {"fastest", Policy::fastest},           {"automatic", Policy::automatic}};
  print_header("scenario", policies);
  const auto row = [&](const char* title, const Scenario& scenario, const std::function<double(const Result&)>& value) {
    print_row(title, policies, seeds,
              [&](Policy policy, std::uint64_t seed) { return value(simulate(scenario, policy, seed)); });
  };
  const auto p99 = [](const Result& result) { return result.quantile(0.99); };
  const auto failed = [](const Result& result) { return 100 * result.failed_part(); };
  row("slow server: calls that take over 1 s, %", slow_server(),
      [](const Result& result) { return 100 - 100 * result.within(1000); });
  row("different servers: time for all calls, s", different_servers(),
      [](const Result& result) { return std::chrono::duration<double>(result.end).count(); });
  row("slow part, load 85 %: p99, ms", slow_part(0.85), p99);
  row("slow part, load 95 %: p99, ms", slow_part(0.95), p99);
  row("moving slow part: p99, ms", moving_slow_part(), p99);
  row("equal servers, 1 caller: p99, ms", equal_servers(1), p99);
  row("equal servers, 100 callers: p99, ms", equal_servers(100), p99);
  row("big requests, all servers: p99 of the others, ms", big_requests(Big::everywhere), p99);
  row("big requests, a group of their own: p99 of the others, ms", big_requests(Big::apart), p99);
  row("long requests, 1 caller: p99, ms", long_requests(1), p99);
  row("long requests, 20 callers: p99, ms", long_requests(20), p99);
  row("weak server: failed calls, %", weak_server(), failed);
  row("one of two fails, load 40 %: failed calls, %", one_of_two_fails(0.4), failed);
  row("one of two hangs, load 40 %: failed calls, %", one_of_two_hangs(0.4), failed);
  row("one of two hangs, load 85 %: failed calls, %", one_of_two_hangs(0.85), failed);
  row("black hole: failed calls, %", black_hole(false), failed);
  row("dead majority: failed calls, %", dead_majority(), failed);
  row("load peak, 50 s later: failed calls, %", load_peak(), failed);
  Scenario without_ejections = black_hole(false);
  without_ejections.ejections = false;
  row("black hole, no ejections: failed calls, %", without_ejections, failed);
  Scenario fast_errors = black_hole(false);
  fast_errors.reports_failures = false;
  row("fast errors: calls that get them, %", fast_errors, failed);
}

void compare_with_keys(std::uint64_t seeds) {
  const Policies policies{
      {"round_robin", Policy::round_robin}, {"hash", Policy::hash}, {"consistent_hash", Policy::consistent_hash}};
  print_header("requests with keys", policies);
  const auto row = [&](const char* title, auto value) { print_row(title, policies, seeds, value); };
  row("one of 20 servers leaves: keys that move, %",
      [](Policy policy, std::uint64_t seed) { return 100 * move_keys(policy, 20, seed).all; });
  row("local caches: hits, %", [](Policy policy, std::uint64_t seed) { return 100 * use_caches(policy, seed).hits; });
  row("the same while the servers restart: hits, %",
      [](Policy policy, std::uint64_t seed) { return 100 * use_caches(policy, seed).hits_restart; });
}

}  // namespace
}  // namespace muster::balancing

int main(int count, char** arguments) {
  using namespace muster::balancing;
  if ((count == 3 || count == 4) && std::string_view(arguments[1]) == "search") {
    const std::uint64_t first = count == 4 ? std::strtoull(arguments[3], nullptr, 10) : 0;
    return search(std::strtoull(arguments[2], nullptr, 10), first) ? 0 : 1;
  }
  const bool all = count > 1;
  const std::uint64_t seeds = all ? std::strtoull(arguments[1], nullptr, 10) : 3;
  if (all) std::printf("From the simulator, with %s seeds. scenarios.hpp explains the rows.\n\n", arguments[1]);
  std::printf("| goal | what | limit | median | all seeds | reached |\n|---|---|---|---|---|---|\n");
  bool reached = true;
  for (const Goal& goal : goals()) {
    if (all || goal.kind == Goal::Kind::quick) reached = report(goal, seeds) && reached;
  }
  reached = report_cells(all ? 100 : 5) && reached;
  reached = search(100) && reached;
  if (all) {
    std::printf("\nThe median of each policy:\n");
    compare(seeds);
    compare_with_keys(seeds);
  }
  return reached ? 0 : 1;
}
