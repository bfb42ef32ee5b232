#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "client/cpp/src/balance/share.hpp"
#include "muster/balancer.hpp"

namespace muster::detail {

/// Counts the calls that have ended at one instance of a split. Both numbers are in one word, so that they always fit
/// together. Thread-safe.
class Tally {
 public:
  void add(bool failed) noexcept { word_.fetch_add(failed ? one_failure + 1 : 1, std::memory_order_relaxed); }

  /// Returns the counts, and begins anew.
  CallCounts take() noexcept {
    const std::uint64_t word = word_.exchange(0, std::memory_order_relaxed);
    return {word % one_failure, word / one_failure};
  }

 private:
  static constexpr std::uint64_t one_failure = std::uint64_t{1} << 32U;

  std::atomic<std::uint64_t> word_{0};
};

/// Adds counts to those of a version, or of the others. Ignores more groups than a split can have.
inline void add_counts(Observations::Calls& calls, const std::optional<std::string>& version, CallCounts added) {
  if (added.calls == 0 || (calls.size() >= split_groups_max && !calls.contains(version))) return;
  CallCounts& counts = calls[version];
  counts.calls += added.calls;
  counts.failures += added.failures;
}

}  // namespace muster::detail
