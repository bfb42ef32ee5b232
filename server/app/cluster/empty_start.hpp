#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "proto/peer/data_report.hpp"
#include "server/core/base/time.hpp"
#include "server/net/peers/status.hpp"
#include "server/store/empty_mark.hpp"

namespace muster::app {

/// The listed peers that have no link.
struct AbsentPeers {
  std::vector<std::string> silent = {};  ///< addresses at which a node may run
  bool some_are_gone = false;            ///< they refuse connections, or their names do not resolve
  /// Those of `silent` that close each connection, as a load balancer does that has no ready node.
  std::vector<std::string> closing = {};
};
AbsentPeers absent_peers(const net::PeersStatus& status);

/// Decides whether a node that has started empty must wait for the data of its cluster. It has no clock and no I/O.
///
/// The node lacks that data, whatever clients register meanwhile, until it has copied the registry of a peer that has
/// the data, or until no peer is left that could have it. That is final. Before, it waits while a peer is
/// silent, if it has evidence of an earlier cluster or has never been ready.
///
/// Empty nodes that meet without such evidence are a new cluster. That is final too, or one stray heartbeat would take
/// all of them out of their load balancer.
class EmptyStart {
 public:
  /// By then all clients of an earlier cluster have shown up. A stray heartbeat must not take a node out later.
  static constexpr std::chrono::minutes evidence_time{5};
  /// A peer that is gone may only be restarting, and names are resolved again every 30 s.
  static constexpr std::chrono::minutes return_time{1};

  struct LinkedPeer {
    std::string address = {};
    bool copied = false;  ///< this node has what the peer had when it made its report
    std::optional<peer::DataReport> report = {};
  };

  struct View {
    core::Monotonic since_start{0};
    bool saw_sign = false;  ///< see core::RefillView
    bool refill_complete = false;
    bool serves_reads = false;
    AbsentPeers absent = {};
    std::vector<LinkedPeer> linked = {};
  };

  /// `mark` says that the node has started empty, in this boot or an earlier one, and still lacks the cluster's data.
  /// Without it, the node never waits.
  explicit EmptyStart(std::optional<store::EmptyMark> mark) : mark_(mark) {}

  void update(const View& view);
  /// From now on, what the node has counts as the data of the cluster.
  void end();

  /// The caller stores this on disk, so that a restart continues the wait. It is empty once the node has the cluster's
  /// data.
  const std::optional<store::EmptyMark>& mark() const { return mark_; }
  bool waits() const { return mark_ && (mark_->has_evidence || is_alone_) && !awaited_.empty(); }
  /// The peers that are silent, or whose registry has not arrived yet.
  const std::vector<std::string>& awaited() const { return awaited_; }
  peer::DataReport report() const { return {!mark_, mark_ && mark_->has_evidence, !awaited_.empty()}; }

 private:
  std::optional<store::EmptyMark> mark_;
  std::vector<std::string> awaited_;
  bool is_alone_ = false;           ///< it would now be ready for the first time, but has no answer from a peer
  core::Monotonic last_missed_{0};  ///< when this node or a linked one last missed a peer
};

}  // namespace muster::app
