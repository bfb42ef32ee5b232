#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "server/core/base/time.hpp"
#include "server/core/values/command.hpp"

namespace muster::core {

/// Returns the incarnation that a dirty timestamp stands for. Clients can send any timestamp, but peers refuse records
/// with an incarnation above the maximum.
inline Incarnation incarnation_of(std::int64_t dirty_ms) {
  return std::min(static_cast<Incarnation>(std::max<std::int64_t>(dirty_ms, 1)), model::incarnation_max);
}

/// What this node has heard from the processes that claim an id, and what it has told them. With it, the node tells the
/// latest process from one that was replaced. The record has less, since a request that changes nothing is not written.
/// Times are running time.
class Claims {
 public:
  /// The latest incarnation received. A cancel ends it and all earlier ones.
  Incarnation incarnation() const { return incarnation_; }
  /// The latest dirty timestamp received.
  std::int64_t dirty_ms() const { return dirty_ms_; }
  /// Whether a request with this incarnation comes from a process that a later one has replaced.
  bool is_replaced(std::optional<Incarnation> incarnation) const { return incarnation && *incarnation < incarnation_; }
  /// Whether an older dirty timestamp that arrives now is a late retransmission. If not, the client's clock was set
  /// back.
  bool expects_retransmissions(Monotonic now) const { return now - dirty_received_ < retransmission; }

  void note_registration(Incarnation incarnation, std::int64_t dirty_ms, Monotonic now) {
    incarnation_ = incarnation;
    dirty_ms_ = dirty_ms;
    dirty_received_ = now;
  }
  /// Call it with the dirty timestamp of a request that is no registration.
  void raise_dirty(std::optional<std::int64_t> dirty_ms, Monotonic now) {
    if (dirty_ms > dirty_ms_) note_registration(std::max(incarnation_, incarnation_of(*dirty_ms)), *dirty_ms, now);
  }

  void note_cancel(Monotonic now) { cancelled_at_ = now, was_told_to_register_ = false; }
  Monotonic cancelled_at() const { return cancelled_at_; }
  /// Call it when a heartbeat is answered with "not registered".
  void note_told_to_register() { was_told_to_register_ = true; }
  /// Whether that has happened since the last cancel.
  bool was_told_to_register() const { return was_told_to_register_; }

  /// Call it when a replaced process is invited to return with this incarnation.
  void note_offer(Incarnation incarnation) { offered_ = incarnation; }
  bool is_last_offer(Incarnation incarnation) const { return incarnation == offered_; }

 private:
  static constexpr Monotonic retransmission{60'000'000};

  Incarnation incarnation_ = 0;
  Incarnation offered_ = 0;
  std::int64_t dirty_ms_ = 0;
  Monotonic dirty_received_{0};
  Monotonic cancelled_at_{0};
  bool was_told_to_register_ = false;
};

}  // namespace muster::core
