#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "server/core/health/census.hpp"
#include "server/core/health/checks.hpp"
#include "server/core/health/successors.hpp"

namespace muster::core {

/// Hides and shows instances. A *review* takes those that are overdue or suspects, and does three things: it collects
/// the Observations of each, asks the Census about the others, and carries out what verdict_on() decides. Leases and
/// SelfPreservation decide the other question: whether a record is kept.
///
/// * **A crash is written to the record,** so it holds at all nodes. Only a renewal or a registration ends it. An open
///   port does not, since another program may have taken it.
/// * **In all other cases the instance is *presumed dead*.** Each node decides that for itself, so a healed split has
///   nothing to undo. Leases go on as if nothing had happened.
/// * An overdue instance that was hidden while others worked has been *found dead*. It no longer counts in the census,
///   and stays hidden when its service fails open.
class Liveness : NodePart {
 public:
  Liveness(const NodePart& node, Leases& leases, Overrides& overrides, Ports& ports, Suspects& suspects, Census& census,
           Checks& checks, Successors& successors)
      : NodePart(node),
        leases_(leases),
        overrides_(overrides),
        ports_(ports),
        suspects_(suspects),
        census_(census),
        checks_(checks),
        successors_(successors) {}

  /// Does nothing if the last review was too recent for its size.
  void review_soon() {
    if (time_.awake() >= next_review_) review();
  }
  void review();

  /// The row of the verdict's table that applies to a live instance.
  Evidence evidence_for(const Slot& slot) const;
  /// Sets only `checks_time_out` and `mostly_silent`.
  TroubledServices troubled_services() const;
  /// The crashes that this node has recorded since its start.
  std::uint64_t crashes() const { return crashes_; }

 private:
  using SilentByService = std::map<std::string, std::size_t>;

  std::vector<std::vector<Examined>> examine_by_service();
  void show_cleared();
  Examined examine(Slot& slot);
  Observations observe(const Slot& slot) const;
  Condition condition_of_lease(const Slot& slot) const;
  Monotonic unheard_for(const Slot& slot) const;
  bool is_missing(const Slot& slot) const;
  bool is_heartbeat_known_to_miss(const Slot& slot) const;
  void apply(const Examined& instance, const Verdict& verdict);
  Circumstance why_shown(const Examined& instance) const;
  void record_crash(Slot& slot, Finding finding);
  void tell_reserves(SilentByService silent);

  Leases& leases_;
  Overrides& overrides_;
  Ports& ports_;
  Suspects& suspects_;
  Census& census_;
  Checks& checks_;
  Successors& successors_;
  SilentByService unchecked_shown_;  ///< on silent hosts, while their service fails open
  SilentByService silent_;           ///< at the last review
  Monotonic next_review_{0};         ///< awake time
  std::uint64_t crashes_ = 0;
};

}  // namespace muster::core
