#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "server/core/health/suspects.hpp"

namespace muster::core {

/// A connection gives its signal of silence after this time, by net::HostWatch. So does a check that has no result yet.
inline constexpr Monotonic silence_at_signal{1'400'000};

/// Signals the instances whose connections no node has been watching. A *sweep* goes through the leases of one home
/// node, and through all checked instances. It gives at most 2,000 signals a second, and pauses while probes wait.
///
/// * **A peer that is silent** for 2 s may have lost its power together with its zone. If the first 1,000 instances all
///   respond, the peer only hangs, and the sweep pauses. One that has closed its link still has power.
/// * **This node after its start** has missed what happened to the instances of its earlier boot.
class Sweeps : NodePart {
 public:
  Sweeps(const NodePart& node, const Prober& prober, Suspects& suspects)
      : NodePart(node), prober_(prober), suspects_(suspects) {}

  /// `is_ready` is false while the node may lack its peers' writes.
  void pass_time(bool is_ready);
  bool has_swept_own() const { return own_.next_leaf == ContentTree::leaves; }

 private:
  struct Sweep {
    Monotonic began{0};
    std::uint32_t next_leaf = 0;
    std::size_t signals = 0;
  };

  bool is_lost(std::uint64_t node) const;
  void advance(std::uint64_t node, Sweep& sweep);

  const Prober& prober_;
  Suspects& suspects_;
  Sweep own_;
  std::map<std::uint64_t, Sweep> of_peers_;  ///< by node
};

}  // namespace muster::core
