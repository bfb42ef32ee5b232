#pragma once

#include <cstdint>

#include "server/core/catalog/slot.hpp"
#include "server/core/values/check_run.hpp"

namespace muster::core {

/// Follows the results of a check, to tell whether the address of its instance may have gone to another program.
/// A port that answers all the time has not changed hands, however bad the answers are: it may be a shared balancer's.
class PortOutage {
 public:
  /// The instance at this moment.
  struct Moment {
    Monotonic now{0};
    std::uint64_t registration = 0;  ///< its rank
    bool fails = false;              ///< the nodes agree on that
    bool is_hidden = false;
  };

  /// Call it when this node learns of an instance that has had results.
  void resume(const Moment& moment);
  void note(const model::CheckResult& result, const Moment& moment);
  /// The owner has spoken since the port closed, if it has.
  void end() { registration_ = 0; }
  bool may_have_changed_hands(const Moment& moment) const;

 private:
  enum class Phase : std::uint8_t { never_open, open, closed_unless_it_answers, closed };

  Phase phase_ = Phase::never_open;
  bool was_refused_ = false;        ///< the last result
  std::uint64_t registration_ = 0;  ///< at the time when the port closed
  Monotonic reopened_at_ = never;
  Monotonic time_to_register_{0};  ///< for a successor, after `reopened_at_`
};

}  // namespace muster::core
