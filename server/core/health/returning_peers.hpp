#pragma once

#include "server/core/health/port_note_batch.hpp"

namespace muster::core {

/// Keeps a node that was away from reviving the dead: see Absence. Its leases have not aged, or its own probes have all
/// failed, so it would need up to a lease to find what its peers know already.
///
/// Each peer tells it which leases it hides because they are overdue and their ports are closed. The node then takes
/// them for dead after one failed probe of its own. But if one has renewed there lately, it replies so, and the peers
/// show it again. Until then they do not count its beacons as renewals of these leases: see
/// Leases::awaits_word_of_home().
class ReturningPeers {
 public:
  /// The references must outlive this object.
  ReturningPeers(const RunningTime& time, const Membership& membership, Outbox& outbox, const Catalog& catalog,
                 Leases& leases, PortWatch& ports)
      : time_(time),
        membership_(membership),
        outbox_(outbox),
        catalog_(catalog),
        leases_(leases),
        ports_(ports),
        replies_(membership, outbox, ports) {}

  void receive(const model::Origin& peer, const peer::PortNotes& message);
  void pass_time();

 private:
  void receive_death(Slot& slot, const peer::PortNote& note);
  bool is_due(const Membership::Member& member) const;

  const RunningTime& time_;
  const Membership& membership_;
  Outbox& outbox_;
  const Catalog& catalog_;
  Leases& leases_;
  PortWatch& ports_;
  PortNoteBatch replies_;
  Monotonic last_tick_ = never;
};

}  // namespace muster::core
