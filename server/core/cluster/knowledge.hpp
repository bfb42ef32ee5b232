#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "server/core/cluster/membership.hpp"

namespace muster::core {

/// Records up to which clock all writes of each node have arrived here, and which deletes this node has forgotten.
///
/// A peer also reports which writes of a third node it knows. The report is ignored if the third node itself reports
/// fewer writes. Otherwise one wrong report would silently stop replication from that node. Entries of a node's earlier
/// boots are merged once all nodes know the same of them, so that vectors do not grow with every restart.
class Knowledge {
 public:
  /// `membership` must outlive this object.
  Knowledge(model::Origin self, const Membership& membership, Monotonic now)
      : self_(self), membership_(membership), all_known_at_(now) {}

  const model::VersionVector& known() const { return known_; }
  const model::VersionVector& floors() const { return floors_; }

  /// Restores what an earlier boot knew.
  void restore(const model::VersionVector& known, const model::VersionVector& floors);
  /// Call it when all writes of `origin` up to this clock are applied.
  void raise(const model::Origin& origin, std::uint64_t clock);
  /// Call it when the state of this peer is applied. The state contained all writes that `cover` covers.
  void merged(const model::Origin& peer, const model::VersionVector& cover);
  /// Call it when this node no longer remembers a delete.
  void forgot(const model::Version& version);
  void forgot(const model::VersionVector& floors);

  /// Whether this node lacks writes that the peer already knew two beacons ago.
  bool is_behind(const Membership::Member& peer) const;
  /// Corrects a wrong entry for a peer. If the entry covers writes that the peer itself has not reported for ten
  /// seconds, the entry is removed and the writes of the peer are fetched again.
  void correct_overestimate(const Membership::Member& peer);
  /// Merges the entries of earlier boots from time to time. `peers` is the number of other nodes. While one of them
  /// is missing, nothing is merged for `absence_max`: it may know more.
  void settle(std::size_t peers, Monotonic now);

 private:
  void make_room(model::VersionVector& vector) const;
  bool has_room_for(const model::Origin& origin) const {
    return known_.clocks().size() < Membership::boots_max || known_.at(origin) != 0;
  }
  bool credible(const model::Origin& origin, std::uint64_t clock) const;
  bool known_by_all(const model::Origin& origin, std::uint64_t clock, Monotonic now) const;
  bool has_ended(const model::Origin& origin) const;
  void settle_floors(Monotonic now);

  model::Origin self_;
  const Membership& membership_;
  model::VersionVector known_;
  model::VersionVector floors_;
  Monotonic all_known_at_;  ///< when no expected node was last missing from the members, or the start
  Monotonic next_settle_{0};
  /// For each peer, how many beacons in a row reported fewer writes than the entry here covers.
  std::map<model::Origin, unsigned> overestimated_;
  /// Boots that have ended and whose entries are not merged yet, with the time since when.
  std::map<model::Origin, Monotonic> ended_since_;
};

}  // namespace muster::core
