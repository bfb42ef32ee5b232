#pragma once

#include <string>
#include <vector>

#include "server/core/base/running_time.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/cluster/anti_entropy.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/cluster/node_names.hpp"
#include "server/core/cluster/node_watch.hpp"
#include "server/core/cluster/peer_view.hpp"
#include "server/core/cluster/replication.hpp"
#include "server/core/leases/self_preservation.hpp"
#include "server/core/records/records.hpp"

namespace muster::core {

/// Describes the other nodes: how each can be reached, how far it is behind, and which came and went.
class PeerReport {
 public:
  /// The references must outlive this object.
  PeerReport(const Settings& settings, const RunningTime& time, const Membership& membership,
             const Replication& replication, const Records& records, const AntiEntropy& anti_entropy,
             const NodeNames& names)
      : settings_(settings),
        time_(time),
        membership_(membership),
        replication_(replication),
        records_(records),
        anti_entropy_(anti_entropy),
        names_(names) {}

  /// Keeps the end of a link for watch_nodes(), since the peer may be back by then. Call it before Membership::down().
  void down(const model::Origin& peer, bool left);
  /// Reports which nodes came and went.
  void watch_nodes(std::vector<NodeChange>& changes);
  std::vector<PeerView> peers(Now now) const;
  /// Returns the nodes that others reported as unreachable when this node started. Empty once all listed peers have a
  /// link.
  std::vector<peer::Report::Address> gone_before() const;
  /// Whether this node knows what happened to a home node. If so, the leases of the home node are evaluated one by one.
  /// It is known if the home node is reachable, is an earlier boot of this node, shut down and left the list of peers,
  /// or was replaced by another node at its address. That is also assumed if all listed peers are linked, and no node
  /// has met the home node since its own start.
  SelfPreservation::HomeState state_of_home(const std::string& home) const;
  /// See DeltaReach::cluster.
  std::uint32_t hash_of_reachable() const;

 private:
  struct EndedLink {
    model::Origin peer;
    std::string name;
    bool left = false;
    Monotonic at{0};
    std::uint64_t leases = 0;
  };

  Reach reach_of(const Membership::Member& member, Monotonic running) const;

  const Settings& settings_;
  const RunningTime& time_;
  const Membership& membership_;
  const Replication& replication_;
  const Records& records_;
  const AntiEntropy& anti_entropy_;
  const NodeNames& names_;
  NodeWatch node_watch_;
  std::vector<EndedLink> ended_links_;  ///< since the last watch_nodes()
};

}  // namespace muster::core
