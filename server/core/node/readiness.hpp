#pragma once

#include "server/core/base/running_time.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/cluster/refill.hpp"
#include "server/core/cluster/replication.hpp"
#include "server/core/cluster/startup.hpp"
#include "server/core/node/beacons.hpp"
#include "server/core/records/records.hpp"
#include "server/core/values/events.hpp"

namespace muster::core {

/// Follows the start of a node. It gives Startup and Refill the facts from which they decide when the node serves
/// reads, and whether its lists may lack instances.
class Readiness {
 public:
  /// The references must outlive this object.
  Readiness(const Settings& settings, const RunningTime& time, const Membership& membership,
            const Replication& replication, const Records& records, Startup& startup, Refill& refill, Beacons& beacons)
      : settings_(settings),
        time_(time),
        membership_(membership),
        replication_(replication),
        records_(records),
        startup_(startup),
        refill_(refill),
        beacons_(beacons) {}

  void update_startup();
  /// A heartbeat of an unknown instance is a sign that the cluster has lost its data.
  /// Another registry also passes on heartbeats of instances that this cluster never had, so these are no sign. Nor is
  /// a heartbeat while a node is silent, since the instance may have registered there.
  void detect_lost_data(const Command& command, const Outcome& outcome, bool via_gateway);
  /// Spares an ordinary heartbeat the call of detect_lost_data().
  bool may_show_lost_data(const Outcome& outcome) const {
    return refill_.phase() != RefillPhase::complete || outcome.result == Result::unknown_instance ||
           !outcome.items.empty();
  }
  void notice(Reader reader);
  /// Call it when the node has loaded a record.
  void restored_record() { has_stored_instances_ = records_.catalog().live() > 0 && !started_empty_; }
  /// Call it when the node has loaded a snapshot.
  void restored() {
    was_restored_ = true;
    update_startup();
  }

 private:
  void update_refill();

  const Settings& settings_;
  const RunningTime& time_;
  const Membership& membership_;
  const Replication& replication_;
  const Records& records_;
  Startup& startup_;
  Refill& refill_;
  Beacons& beacons_;
  const bool started_empty_ = settings_.started_empty;  ///< later settings do not repeat it
  bool was_restored_ = false;
  bool has_stored_instances_ = false;
};

}  // namespace muster::core
