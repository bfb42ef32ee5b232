#pragma once

#include <chrono>
#include <cstdint>

#include "server/core/base/time.hpp"
#include "server/core/values/view.hpp"

namespace muster::core {

/// A time that is earlier than any lease.
inline constexpr Monotonic never = Monotonic::min() / 2;

/// A renewal is late after one and a half intervals.
inline Monotonic late_after(const model::LeaseTerms& terms) {
  return Monotonic(std::chrono::seconds(terms.interval_s)) * 3 / 2;
}

/// When a lease was renewed, and how much more time it has got since. Only Leases writes it.
class Lease {
 public:
  /// Running time of the last renewal.
  Monotonic renewed() const { return renewed_; }
  /// The same by the wall clock. For a checked instance, it is the last pass or report.
  WallMs renewed_ms() const { return renewed_ms_; }
  /// When the client last renewed, at this node or at a peer that forwarded the renewal. This is a time of the clock
  /// that the caller of Node::handle() uses, not running time.
  Monotonic renewed_here() const { return renewed_here_; }
  /// Whether the lease has expired since its last renewal, and was then extended by two heartbeat intervals.
  bool had_grace() const { return had_grace_; }

 private:
  friend class Leases;

  Monotonic renewed_{0};
  Monotonic renewed_here_ = never;
  WallMs renewed_ms_ = 0;
  Monotonic extended_{0};           ///< added to the lease after a preservation, or as the two intervals of grace
  std::uint64_t forwarded_by_ = 0;  ///< the node that forwarded the last renewal; 0 if it came from the client
  std::uint8_t forwards_ = 0;       ///< how many renewals in a row that node has forwarded
  bool renewed_once_ = false;       ///< Eureka doubles a lease after its first renewal
  bool had_grace_ = false;
};

/// Whether a lease is overdue, or a check times out. Only Catalog writes it, since that lists the overdue instances.
/// All but `since_s` ends when the state is ok again.
class Lateness {
 public:
  LeaseState state() const { return state_; }
  /// When the state last changed, by the wall clock.
  std::uint32_t since_s() const { return since_s_; }
  bool was_preserved() const { return was_preserved_; }
  /// By the last verdict.
  Doubt doubt() const { return doubt_; }

 private:
  friend class Catalog;

  std::uint32_t since_s_ = 0;
  std::uint32_t place_ = 0;  ///< in Catalog::overdue()
  LeaseState state_ = LeaseState::ok;
  Doubt doubt_ = Doubt::none;
  bool was_preserved_ = false;
};

}  // namespace muster::core
