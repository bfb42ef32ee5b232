#include "server/app/releases/version_judge.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <ranges>

namespace muster::app {
namespace {

constexpr std::chrono::seconds baseline_memory{30}, latest_memory{3}, caller_memory{60}, start_time_max{30};
/// The others count as failing at least this often, so that a few failures beside flawless versions prove nothing.
constexpr double usual_rate_min = 0.02;
constexpr double clearly_more = 0.1;
/// Above this rate, or with fewer calls, the others show nothing that a version could be compared with.
constexpr double usual_rate_max = 0.85, baseline_calls_min = 10;
/// A rate from few calls is mixed with the more general one, which counts as so many calls.
constexpr double prior_calls = 20;
// Natural logarithms of the odds. With the lowest usual rate, a failure adds 1.8, and a success takes 0.11 away. So the
// three failures after which a caller ejects an instance reach both upper ones.
constexpr double suspicious_score = 4, failing_score = 5, cleared_score = -3;
constexpr std::uint64_t passing_calls = 1'000;

double mixed_rate(double failures, double calls, double general_rate) {
  return (failures + prior_calls * general_rate) / (calls + prior_calls);
}

}  // namespace

void VersionJudge::Baseline::add(model::CallCounts more, core::Monotonic now, core::Monotonic memory) {
  const double left = std::exp(-std::chrono::duration<double>(now - at) / memory);
  calls = calls * left + static_cast<double>(more.calls);
  failures = failures * left + static_cast<double>(more.failures);
  at = now;
}

void VersionJudge::add(const std::string& caller, model::CallCounts own, model::CallCounts others,
                       core::Monotonic now) {
  Witness& witness = callers_[caller];
  witness.baseline.add(others, now, baseline_memory);
  baseline_.add(others, now, baseline_memory);
  latest_.add(others, now, latest_memory);
  if (baseline_.calls < baseline_calls_min) return;
  const double usual = usual_rate(witness, others);
  if (usual > usual_rate_max) return;
  witness.score += static_cast<double>(own.failures) * std::log1p(clearly_more / usual) +
                   static_cast<double>(own.calls - own.failures) * std::log1p(-clearly_more / (1 - usual));
  comparison_.own += own;
  comparison_.others += others;
  comparison_.callers = callers_.size();
  good_calls_ = witness.score >= suspicious_score ? 0 : good_calls_ + own.calls;
  judge(now);
}

void VersionJudge::forget_silent_callers(core::Monotonic now) {
  std::erase_if(callers_, [now](const auto& item) { return now - item.second.baseline.at > caller_memory; });
}

double VersionJudge::usual_rate(const Witness& witness, model::CallCounts others) const {
  const double of_caller = mixed_rate(witness.baseline.failures, witness.baseline.calls, baseline_.rate());
  const double rise = std::max(0.0, mixed_rate(latest_.failures, latest_.calls, baseline_.rate()) - baseline_.rate());
  const double of_report =
      mixed_rate(static_cast<double>(others.failures), static_cast<double>(others.calls), of_caller + rise);
  return std::max({usual_rate_min, of_caller, of_report});
}

double VersionJudge::score() const {
  double sum = 0, highest = 0;
  for (const Witness& witness : callers_ | std::views::values) {
    sum += witness.score;
    highest = std::max(highest, witness.score);
  }
  return callers_.size() > 1 ? sum - highest : sum;
}

void VersionJudge::judge(core::Monotonic now) {
  const double present = score();
  if (present <= cleared_score) {
    suspected_at_.reset();
    is_failing_ = false;
    comparison_ = {};
    return begin_round();
  }
  if (!suspected_at_ && present >= suspicious_score) suspected_at_ = now;
  if (!suspected_at_) return;
  good_calls_ = 0;
  const bool may_be_starting = now - *suspected_at_ < start_time_max;
  if (!may_be_starting && present >= failing_score) is_failing_ = true;
  if ((may_be_starting || is_failing_) && present > 0) begin_round();
}

void VersionJudge::begin_round() {
  for (Witness& witness : callers_ | std::views::values) witness.score = 0;
}

Verdict VersionJudge::verdict() const {
  if (is_failing_) return Verdict::failing;
  return good_calls_ >= passing_calls ? Verdict::passed : Verdict::pending;
}

}  // namespace muster::app
