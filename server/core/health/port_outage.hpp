#pragma once

#include <cstdint>

#include "server/core/catalog/slot.hpp"
#include "server/core/values/check_run.hpp"

namespace muster::core {

/// Follows the results of a check, to tell whether the address of its instance may have gone to another program.
/// A port that answers all the time has not changed hands, however bad the answers are: it may be a shared balancer's.
class PortOutage {
 public:
  /// A program may listen for this long before it registers. Meanwhile it passes the checks of its predecessor.
  static constexpr Monotonic listens_before_registering{30'000'000};

  /// Call it when this node learns of an instance that has had results. `registration` is always the present rank.
  void resume(bool has_failed, std::uint64_t registration) {
    phase_ = has_failed ? Phase::closed_unless_it_answers : Phase::open;
    registration_ = registration;
  }

  /// `is_confirmed`: the nodes agree that the instance fails.
  void note(const model::CheckResult& result, bool is_confirmed, std::uint64_t registration, Monotonic now) {
    if (result.passed()) {
      if (phase_ >= Phase::closed_unless_it_answers) reopened_at_ = now;
      phase_ = Phase::open;
    } else if (result.is_answer()) {
      if (phase_ == Phase::closed_unless_it_answers) phase_ = Phase::open;
    } else if (result.was_tried() && phase_ != Phase::never_open) {
      if (phase_ == Phase::open) registration_ = registration;
      phase_ = Phase::closed;
      had_vanished_ = is_confirmed && result.is_silence();
    }
  }

  /// The owner has spoken since the port closed, if it has.
  void end() { registration_ = 0; }

  bool may_have_changed_hands(bool is_confirmed, std::uint64_t registration, Monotonic now) const {
    if (registration != registration_) return false;
    if (phase_ != Phase::open) return is_confirmed;
    return (is_confirmed || had_vanished_) && now - reopened_at_ < listens_before_registering;
  }

 private:
  enum class Phase : std::uint8_t { never_open, open, closed_unless_it_answers, closed };

  Phase phase_ = Phase::never_open;
  bool had_vanished_ = false;
  std::uint64_t registration_ = 0;  ///< at the time when the port closed
  Monotonic reopened_at_ = never;
};

}  // namespace muster::core
