#pragma once

#include <cstddef>
#include <span>

#include "server/core/health/checks.hpp"
#include "server/core/health/partial_outages.hpp"
#include "server/core/health/port_watch.hpp"
#include "server/core/health/successors.hpp"
#include "server/core/health/verdict.hpp"
#include "server/core/leases/leases.hpp"
#include "server/core/values/evidence.hpp"

namespace muster::core {

/// Applies verdict_on() to the instances whose lease is overdue, or whose check gets no response, or whose
/// host is silent. Leases and SelfPreservation decide the other question: whether a record is kept.
///
/// A service fails open if none of its instances serves. It also does so if at least `failing_min` fail together, and
/// less than `floor_percent` serve, of the service or of the whole registry. When that ends, all are probed again
/// before any is hidden. If some have returned, the rest get two more intervals, so that the first do not get all
/// calls.
///
/// An instance that this class hides is *presumed dead*. Each node decides that for itself, so a healed split has
/// nothing to undo.
class Liveness {
 public:
  /// The references must outlive this object. `settings` may change.
  Liveness(const Settings& settings, const RunningTime& time, const Membership& membership, Records& records,
           Leases& leases, PortWatch& ports, Checks& checks, Successors& successors)
      : settings_(settings),
        time_(time),
        membership_(membership),
        records_(records),
        leases_(leases),
        ports_(ports),
        checks_(checks),
        successors_(successors) {}

  void pass_time() {
    if (time_.running() >= next_review_) review();
  }
  /// Applies the rule to all overdue leases, and has their ports probed.
  void review();
  /// Applies it to instances that SilentHosts has hidden or shown.
  void judge(std::span<Slot* const> slots);

  /// The row of the rule that applies to a live instance.
  Evidence evidence_for(const Slot& slot) const;
  /// Sets only `checks_time_out` and `mostly_silent`.
  TroubledServices troubled_services() const;

 private:
  /// Counts the instances that are UP or presumed dead, without those that were found dead earlier.
  struct Census {
    std::size_t all = 0;
    std::size_t failing = 0;
    std::size_t undecided = 0;  ///< overdue, but the first probes have no result yet
  };

  Observations observe(const Slot& slot) const;
  Observations observe_lease(const Slot& slot) const;
  Monotonic unheard_for(const Slot& slot) const;
  bool is_missing(const Slot& slot) const;
  bool has_crashed_without_home(const Slot& slot) const;
  Census census_of(std::span<Slot* const> overdue, std::size_t all) const;
  FailOpen fail_open_after(const Shortage& shortage, const Census& now, Monotonic interval) const;
  void review_service(std::span<Slot* const> overdue, const Census& registry);
  Monotonic watch(Slot& slot, bool at_once);
  Circumstance why_shown_after_silence(const Slot& slot) const;
  void apply(Slot& slot, FailOpen fail_open, Monotonic interval);

  const Settings& settings_;
  const RunningTime& time_;
  const Membership& membership_;
  Records& records_;
  Leases& leases_;
  PortWatch& ports_;
  Checks& checks_;
  Successors& successors_;
  PartialOutages partial_outages_{settings_, records_, checks_};
  Shortage registry_shortage_;
  Monotonic last_review_{0};
  Monotonic next_review_{0};
};

}  // namespace muster::core
