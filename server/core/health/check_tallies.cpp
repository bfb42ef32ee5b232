#include "server/core/health/check_tallies.hpp"

#include <algorithm>
#include <utility>

namespace muster::core {
namespace {

const model::Check& nth_check(const CheckTarget& target, std::size_t number) {
  return number == 0 ? target.check : target.further[number - 1].check;
}

}  // namespace

Monotonic until_next_turn(const CheckTarget& target, Monotonic clock) {
  const Monotonic span = target.check.interval();
  Monotonic out = span - clock % span;
  if (target.is_named)
    for (const CheckTarget& next : target.further) out = std::min(out, until_next_turn(next, clock));
  return out;
}

std::uint8_t CheckTallies::begin_round(const CheckTarget& target, Monotonic clock, bool is_silent) {
  if (!target.is_named) return 0;
  tallies_.resize(target.further.size() + 1);
  unsigned skipped = 0;
  for (std::size_t i = 0; i < tallies_.size(); ++i) {
    Tally& tally = tallies_[i];
    tally.turn = clock / nth_check(target, i).interval();
    tally.is_skipped = tally.turn == tally.counted_turn && !(is_silent && tally.failures > 0);
    if (tally.is_skipped) skipped |= 1U << i;
  }
  if (!std::ranges::all_of(tallies_, &Tally::is_skipped)) return static_cast<std::uint8_t>(skipped);
  for (Tally& tally : tallies_) tally.is_skipped = false;
  return 0;
}

bool CheckTallies::count(const CheckTarget& target, const Round& round, std::span<model::CheckState> states) {
  using model::CheckState;
  const model::CheckResult& result = round.result;
  const unsigned failed = result.passed() ? 0U : result.failed != 0 ? unsigned{result.failed} : ~0U;
  bool fails = false;
  for (std::size_t i = 0; i < std::min(tallies_.size(), states.size()); ++i) {
    Tally& tally = tallies_[i];
    if (tally.is_skipped) continue;
    const model::CheckOptions& options = nth_check(target, i).options;
    const unsigned step = std::exchange(tally.counted_turn, tally.turn) != tally.turn ? 1 : 0;
    if ((failed >> i & 1U) == 0) {
      tally.failures = 0;
      tally.passes = std::max(tally.passes + step, 1U);
      // As in Consul, the very first result needs no others.
      if (tally.passes >= options.passes_to_recover || (round.is_new && !tally.has_failed))
        states[i] = (unsigned{result.warned} >> i & 1U) != 0 ? CheckState::warning : CheckState::passing;
      continue;
    }
    tally.passes = 0;
    tally.failures = std::max(tally.failures + step, 1U);
    tally.has_failed = true;
    if (tally.failures >= options.failures_to_fail || round.was_silent || states[i] == CheckState::failing) {
      states[i] = CheckState::failing;
      fails = true;
    } else if (round.may_warn && options.failures_to_warn != 0 && tally.failures >= options.failures_to_warn) {
      states[i] = CheckState::warning;
    }
  }
  return fails;
}

bool CheckTallies::has_skipped_a_failure() const {
  return std::ranges::any_of(tallies_, [](const Tally& tally) { return tally.is_skipped && tally.failures > 0; });
}

}  // namespace muster::core
