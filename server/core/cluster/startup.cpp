#include "server/core/cluster/startup.hpp"

#include <algorithm>

#include "server/core/base/guesses.hpp"

namespace muster::core {

std::string_view to_string(NodeState state) {
  switch (state) {
    case NodeState::cold:
      return "COLD";
    case NodeState::syncing:
      return "SYNCING";
    case NodeState::warming:
      return "WARMING";
    case NodeState::ready:
      return "READY";
  }
  return "READY";
}

void Startup::advance(const View& view, Monotonic now) {
  if (state_ == NodeState::ready) return;
  if (state_ == NodeState::warming) {
    // A ready peer has all instances. Only in a new cluster may it have none.
    const bool complete = (view.ready_merged || view.import == Import::done) && (!view.empty || !served_before_);
    if (complete || now >= warm_) state_ = NodeState::ready;
    return;
  }
  state_ = view.linked > 0 ? NodeState::syncing : NodeState::cold;
  const bool all_merged = view.merged == view.linked;
  const bool nobody_missing = all_merged && view.linked >= view.expected;
  const bool waited = now - began_ >= peers_wait;
  const bool given_up =
      !all_merged && (now - std::max(began_, view.progress) >= silence_max || now - began_ >= syncing_max);
  if (!view.ready_merged && !nobody_missing && !given_up && !(waited && all_merged)) return;
  has_waited_ = true;
  if (view.import == Import::pending && (!view.ready_merged || view.empty)) {
    state_ = NodeState::syncing;
    return;
  }
  const bool has_state = view.restored || view.import == Import::done;
  if (view.refused && view.linked == 0 && !has_state) return;
  const bool nobody_reached = ((view.linked == 0 && view.expected > 0) || view.import == Import::failed) && !has_state;
  if (view.empty && !view.ready_merged && (served_before_ || nobody_reached || given_up) && applies(Guess::warming)) {
    state_ = NodeState::warming;
    warm_ = now + warming_time;
  } else {
    state_ = NodeState::ready;
  }
}

}  // namespace muster::core
