#pragma once

#include <chrono>
#include <optional>

#include "server/net/io/coarse_clock.hpp"

namespace muster::net {

/// Whether something that was queued at `since` has waited so long that the server is behind. One tick never suffices,
/// so a process that was merely stopped has a chance to empty its queues.
inline bool has_waited_too_long(const CoarseClock& clock, CoarseClock::Duration since) {
  constexpr std::chrono::milliseconds wait_max{500};
  const CoarseClock::Duration waited = clock.now() - since;
  return waited > wait_max && waited > 2 * clock.period();
}

/// Measures the wait in a queue at no cost to its items: now and then, its owner puts a mark at its end.
class QueueMark {
 public:
  bool is_set() const { return since_.has_value(); }
  void set(const CoarseClock& clock) { since_ = clock.now(); }
  /// Call it when the mark has reached the front.
  void clear() { since_.reset(); }
  bool is_overdue(const CoarseClock& clock) const { return since_ && has_waited_too_long(clock, *since_); }

 private:
  std::optional<CoarseClock::Duration> since_;
};

}  // namespace muster::net
