#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "server/core/base/settings.hpp"
#include "server/core/base/time.hpp"

namespace muster::core {

/// The phases of a start. Writes are accepted in all of them; reads wait for `ready`.
enum class NodeState : std::uint8_t {
  cold,     ///< the node has peers, but has not reached one yet
  syncing,  ///< the node is receiving the state of its peers
  warming,  ///< the node found no instances, and gives clients and peers one renewal interval to appear
  ready,
};
std::string_view to_string(NodeState state);

/// Decides when a node that starts opens for reads. Times are awake time.
///
/// * It opens once it has merged the state of a ready peer. If no reachable peer is ready within 3 s, it opens once it
///   has merged the state of all reachable ones.
/// * A peer that sends none of its state for 10 s counts as unreachable.
/// * If all peers refuse an empty node, it stays closed. It is configured wrongly, and an empty registry would mislead
///   its readers.
/// * If it has no instances from its disk or from others, and reaches no peer or has served before, it opens after
///   another 30 s. Its network may not be up yet.
/// * Unless it has the state of a ready peer, it waits for a pending import. A finished import counts like a snapshot,
///   and a failed one like a peer that was not reached.
class Startup {
 public:
  static constexpr Monotonic peers_wait{3'000'000};
  static constexpr Monotonic warming_time{30'000'000};  ///< the default renewal interval
  static constexpr Monotonic silence_max{10'000'000};   ///< the longest time without a part of any peer's state
  /// The longest time in total, since a faulty peer may send tiny parts for ever.
  static constexpr Monotonic syncing_max{300'000'000};

  struct View {
    std::size_t expected = 0;  ///< number of peers in the list
    std::size_t linked = 0;
    std::size_t merged = 0;     ///< number of linked peers whose state is merged
    bool ready_merged = false;  ///< at least one of these peers is ready
    bool empty = true;          ///< there is no live record, except what clients have just registered here
    bool refused = false;       ///< peers answer, but they refuse this node, or this node refuses them
    bool restored = false;      ///< the state of an earlier boot was restored
    Monotonic progress{0};      ///< when the last part of a peer's state arrived
    Import import = Import::none;
  };

  Startup(bool served_before, Monotonic now) : served_before_(served_before), began_(now) {}

  void advance(const View& view, Monotonic now);
  NodeState state() const { return state_; }
  bool ready() const { return state_ == NodeState::ready; }
  /// Whether it has stopped waiting for its peers. An earlier import would compete with their records.
  bool has_waited() const { return has_waited_; }

 private:
  bool served_before_;
  bool has_waited_ = false;
  Monotonic began_;
  Monotonic warm_{0};
  NodeState state_ = NodeState::cold;
};

}  // namespace muster::core
