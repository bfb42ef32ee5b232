#pragma once

#include <cstddef>
#include <span>

#include "server/core/health/checks.hpp"
#include "server/core/health/port_watch.hpp"
#include "server/core/leases/leases.hpp"
#include "server/core/values/evidence.hpp"

namespace muster::core {

/// Decides whether callers are sent to an instance whose lease is overdue. Leases and SelfPreservation decide the other
/// question: whether its record is kept.
///
/// An instance is *presumed dead*, and shown as DOWN, if its port is closed and it has not renewed for its lease. If
/// the port refuses and no home node can find the crash, a late renewal is enough. But nothing is presumed while its
/// service is *short*, since the fault may then lie between this node and the instances:
///
/// * none of its instances that are UP renews or has an open port, or
/// * less than `floor_percent` do, of the service or of the whole registry, and at least `failing_min` do not.
///
/// The same holds for an instance whose check gets no response: see Checks.
///
/// A service stays short for two more intervals, so that those who return first do not get all calls.
///
/// A presumption is neither stored nor replicated, so a healed split has nothing to undo. A renewal ends it.
class Liveness {
 public:
  /// The references must outlive this object. `settings` may change.
  Liveness(const Settings& settings, const RunningTime& time, const Membership& membership, Records& records,
           Leases& leases, PortWatch& ports, const Checks& checks)
      : settings_(settings),
        time_(time),
        membership_(membership),
        records_(records),
        leases_(leases),
        ports_(ports),
        checks_(checks) {}

  void pass_time() {
    if (time_.running() >= next_review_) review();
  }
  /// Applies the rule to all overdue leases, and has their ports probed.
  void review();

  /// The row of the rule that applies to a live instance.
  Evidence evidence_for(const Slot& slot) const;

 private:
  bool looks_dead(const Slot& slot) const;
  Evidence evidence_for_checked(const Slot& slot) const;
  bool is_below_floor(std::size_t doubtful, std::size_t all) const;
  void review_service(std::span<Slot* const> overdue, bool registry_short, bool registry_may_be_short);

  const Settings& settings_;
  const RunningTime& time_;
  const Membership& membership_;
  Records& records_;
  Leases& leases_;
  PortWatch& ports_;
  const Checks& checks_;
  Monotonic next_review_{0};
};

}  // namespace muster::core
