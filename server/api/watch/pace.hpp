#pragma once

#include <algorithm>
#include <optional>

#include "server/core/base/time.hpp"

namespace muster::api {

/// Decides when clients are next told of changes. A round tells all of them once.
///
/// A round may begin at once as long as rounds take at most a tenth of the time. Costlier ones are spaced out, so that
/// each carries more changes: up to `period` apart, or further if they would take more than half of the time.
class Pace {
 public:
  static constexpr core::Monotonic period{20'000};

  /// When the next round may begin. Never, until the present one has ended.
  core::Monotonic next() const { return began_ ? core::Monotonic::max() : repaid_ - credit; }

  /// Does nothing during a round.
  void begin(core::Monotonic now) { began_ = began_.value_or(now); }
  /// Adds to the cost of the present round, if there is one.
  void spend(core::Monotonic cost) {
    if (began_) cost_ += cost;
  }
  /// Does nothing between rounds.
  void end(core::Monotonic now) {
    if (!began_) return;
    const core::Monotonic latest = std::max(*began_ + period, now + cost_);
    repaid_ = std::min(std::max(repaid_, *began_) + cost_ * time_per_cost, latest + credit);
    began_.reset();
    cost_ = {};
  }

 private:
  static constexpr int time_per_cost = 10;
  /// Lets 5 ms of work pass without a pause, so that a burst or one interrupted round delays nobody.
  static constexpr core::Monotonic credit{50'000};

  std::optional<core::Monotonic> began_;
  core::Monotonic cost_{0};
  core::Monotonic repaid_{0};  ///< when the rounds so far will have taken a tenth of the time
};

}  // namespace muster::api
