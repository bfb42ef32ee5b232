#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "server/core/values/check_run.hpp"

namespace muster::core {

/// The time from `clock` until the next check of this instance is due. A turn begins at each multiple of an interval.
Monotonic until_next_turn(const CheckTarget& target, Monotonic clock);

/// Counts the results in a row of each named check of one instance, at the node that owns them.
///
/// Such a check runs once in each of its own intervals, and its definition says how many results change its state. A
/// round may come sooner, for another check or to confirm a result. A repeated result then counts only once.
class CheckTallies {
 public:
  struct Round {
    model::CheckResult result;
    bool is_new = false;      ///< the instance has had no status yet
    bool was_silent = false;  ///< so the threshold was reached, perhaps at another node
    bool may_warn = true;     ///< false if a failure may be the fault of the network
  };

  /// Returns CheckTarget::skipped for a round that begins now. Silence is tried again in each round.
  std::uint8_t begin_round(const CheckTarget& target, Monotonic clock, bool is_silent);
  /// Whether begin_round() has been called for this definition.
  bool has_begun() const { return !tallies_.empty(); }
  /// Changes `states`, which has one for each check that is run. Returns true if a check has failed in this round, and
  /// often enough.
  bool count(const CheckTarget& target, const Round& round, std::span<model::CheckState> states);
  /// Whether a check that the last round has skipped had failed when it was last run.
  bool has_skipped_a_failure() const;

 private:
  struct Tally {
    std::int64_t turn = -1;  ///< of the last run
    std::int64_t counted_turn = -1;
    std::uint32_t passes = 0;
    std::uint32_t failures = 0;
    bool has_failed = false;  ///< ever
    bool is_skipped = false;
  };

  std::vector<Tally> tallies_;
};

}  // namespace muster::core
