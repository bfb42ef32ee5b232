#pragma once

#include "server/core/base/running_time.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/cluster/anti_entropy.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/cluster/refill.hpp"
#include "server/core/cluster/replication.hpp"
#include "server/core/cluster/startup.hpp"
#include "server/core/leases/leases.hpp"
#include "server/core/records/records.hpp"

namespace muster::core {

/// Fills the beacons of this node, and acts on those of its peers. Membership decides when they are sent.
class Beacons {
 public:
  /// The references must outlive this object.
  Beacons(const Settings& settings, RunningTime& time, Membership& membership, Replication& replication,
          const Records& records, Leases& leases, AntiEntropy& anti_entropy, const Startup& startup, Refill& refill)
      : settings_(settings),
        time_(time),
        membership_(membership),
        replication_(replication),
        records_(records),
        leases_(leases),
        anti_entropy_(anti_entropy),
        startup_(startup),
        refill_(refill) {}

  OwnState own_state() const;
  void apply_beacon(const model::Origin& peer, const peer::Beacon& beacon);
  /// Sends a beacon at once if the refill phase has changed, so that peers know it before a client asks them.
  void announce_refill(RefillPhase before);

 private:
  peer::BeaconNotes own_notes() const;
  void hear(const peer::BeaconNotes& notes);

  const Settings& settings_;
  RunningTime& time_;
  Membership& membership_;
  Replication& replication_;
  const Records& records_;
  Leases& leases_;
  AntiEntropy& anti_entropy_;
  const Startup& startup_;
  Refill& refill_;
};

}  // namespace muster::core
