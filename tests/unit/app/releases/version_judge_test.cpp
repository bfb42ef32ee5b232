#include "server/app/releases/version_judge.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

// Goal: a bad version is found within the time that the manual states, and a good one hardly ever.
// Method: callers send 200 calls a second, 5 % of them to a canary with one instance. They eject it and report as the
// clients' contract says. Each run has its own seed.
namespace muster::app {
namespace {

/// The chances that a call of this caller fails in this second.
struct FailureRates {
  double canary = 0.01;
  double others = 0.01;
};
using Scene = std::function<FailureRates(int caller, int second)>;

struct JudgedCaller {
  model::CallCounts canary, others;
  int failures_in_row = 0;
  int ejected_until = 0;
  int next_report = 0;
};

class Canary {
 public:
  Canary(std::uint32_t seed, int callers) : random_(seed), callers_(static_cast<std::size_t>(callers)) {
    for (JudgedCaller& caller : callers_) caller.next_report = between(1, 5);
  }

  /// Returns the second in which the canary is found failing.
  std::optional<int> run(int seconds, const Scene& scene) {
    for (int second = 1; second <= seconds; ++second) {
      for (int number = 0; JudgedCaller& caller : callers_) {
        call(caller, scene(number, second), second);
        if (second >= caller.next_report) {
          judge.add(std::to_string(number), std::exchange(caller.canary, {}), std::exchange(caller.others, {}),
                    std::chrono::seconds(second));
          caller.next_report = second + 5;
        }
        ++number;
        if (judge.verdict() == Verdict::failing) return second;
      }
    }
    return std::nullopt;
  }
  int between(int least, int most) { return std::uniform_int_distribution(least, most)(random_); }

  VersionJudge judge;

 private:
  bool happens(double chance) { return static_cast<double>(random_()) < chance * 0x1p32; }

  void call(JudgedCaller& caller, FailureRates rates, int second) {
    int calls = 200 / static_cast<int>(callers_.size());
    const double to_canary = calls * 0.05;
    for (int left = static_cast<int>(to_canary) + (happens(to_canary - static_cast<int>(to_canary)) ? 1 : 0);
         left > 0 && second >= caller.ejected_until; --left, --calls) {
      const bool fails = happens(rates.canary);
      caller.canary += {1, fails ? 1U : 0U};
      caller.failures_in_row = fails ? caller.failures_in_row + 1 : 0;
      if (caller.failures_in_row < 3 || rates.others > 0.02) continue;  // beside failing ones, a row may be chance
      caller.failures_in_row = 0;
      caller.ejected_until = second + between(8, 12);
      caller.next_report = std::min(caller.next_report, second + 1);
    }
    caller.others += {static_cast<std::uint64_t>(calls),
                      static_cast<std::uint64_t>(std::binomial_distribution(calls, rates.others)(random_))};
  }

  std::mt19937 random_;
  std::vector<JudgedCaller> callers_;
};

/// The longest of 200 runs.
int seconds_to_find(int callers, double rate) {
  int longest = 0;
  for (std::uint32_t seed = 0; seed < 200; ++seed) {
    const auto found = Canary(seed, callers).run(3600, [rate](int, int) { return FailureRates{.canary = rate}; });
    longest = std::max(longest, found.value_or(3600));
  }
  return longest;
}

/// The canary starts three times. After a restart it first refuses all calls for up to 8 s, and after each start up to
/// half of them fail for up to 15 s. The database fails once, for up to 5 minutes. One of several callers is broken.
bool takes_back_good_version(std::uint32_t seed) {
  const int callers = std::array{1, 2, 4, 20}.at(seed % 4);
  Canary canary(seed, callers);
  struct Start {
    int at, down, cold;
    double rate;
  };
  std::vector<Start> starts;
  for (const int at : {0, canary.between(120, 1740), canary.between(1860, 3500)})
    starts.push_back({at, at == 0 ? 0 : canary.between(1, 8), canary.between(3, 15), canary.between(10, 50) / 100.0});
  const int outage_at = canary.between(0, 3300), outage_end = outage_at + canary.between(10, 300);
  const double outage_rate = canary.between(10, 100) / 100.0;
  const bool breaks_only_canary = canary.between(0, 1) == 1;
  const auto scene = [&](int caller, int second) {
    if (caller == 1) return FailureRates{1, breaks_only_canary ? 0.01 : 1};
    FailureRates rates;
    if (second >= outage_at && second < outage_end) rates = {outage_rate, outage_rate};
    for (const auto& [at, down, cold, rate] : starts)
      if (second >= at && second < at + down + cold)
        rates.canary = std::max(rates.canary, second < at + down ? 1 : rate);
    return rates;
  };
  return canary.run(3600, scene).has_value();
}

}  // namespace

TEST_CASE("a version that fails every call is found within a minute, and one that fails a fifth within three") {
  const int callers = GENERATE(1, 2, 4, 20);
  const int all = seconds_to_find(callers, 1), fifth = seconds_to_find(callers, 0.2);
  CAPTURE(callers);
  CHECK(all <= 60);
  CHECK(fifth <= 180);
}

TEST_CASE("of 1,000 good versions, at most one is taken back in an hour") {
  int taken_back = 0;
  for (std::uint32_t seed = 0; seed < 1000; ++seed) taken_back += takes_back_good_version(seed) ? 1 : 0;
  CHECK(taken_back <= 1);
}

TEST_CASE("a version does not pass while the only caller that reaches it fails") {
  const std::uint64_t failures = GENERATE(10U, 50U);
  VersionJudge judge;
  for (int second = 0; second < 600; second += 5) {
    judge.add("busy", {50, failures}, {950, 9}, std::chrono::seconds(second));
    judge.add("quiet", {}, {1, 0}, std::chrono::seconds(second));
    REQUIRE(judge.verdict() == Verdict::pending);
  }
}

TEST_CASE("a version passes after 1,000 good calls, but not without others to compare it with") {
  Canary canary(1, 2);
  canary.run(90, [](int, int) { return FailureRates{0, 0}; });
  CHECK(canary.judge.verdict() == Verdict::pending);
  Canary longer(1, 2);
  longer.run(110, [](int, int) { return FailureRates{0, 0}; });
  CHECK(longer.judge.verdict() == Verdict::passed);
  VersionJudge alone;
  for (int second = 0; second < 600; second += 5) alone.add("a", {100, 100}, {}, std::chrono::seconds(second));
  CHECK(alone.verdict() == Verdict::pending);
}

}  // namespace muster::app
