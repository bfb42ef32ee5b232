#include "server/core/health/sweeps.hpp"

#include "server/core/base/guesses.hpp"

namespace muster::core {
namespace {

/// What one tick of a sweep does at most.
constexpr std::size_t sweep_signals_max = 200, sweep_visits_max = 20'000;
constexpr std::size_t signals_to_tell_hang = 1'000;

}  // namespace

bool Sweeps::is_lost(std::uint64_t node) const {
  const auto place = membership_.members().find(node);
  return place != membership_.members().end() && !place->second.left && !place->second.closed_link &&
         !membership_.is_reachable(node, time_.running());
}

void Sweeps::pass_time(bool is_ready) {
  std::erase_if(of_peers_, [this](const auto& item) { return !is_lost(item.first); });
  if (is_ready && !has_swept_own() && applies(Guess::sweep_at_start)) advance(settings_.origin.node, own_);
  for (const auto& [node, member] : membership_.members()) {
    if (!is_lost(node) || !applies(Guess::silent_peer)) continue;
    Sweep& sweep = of_peers_.try_emplace(node, Sweep{time_.running()}).first->second;
    if (sweep.signals < signals_to_tell_hang || suspects_.any_fails()) advance(node, sweep);
  }
}

void Sweeps::advance(std::uint64_t node, Sweep& sweep) {
  if (prober_.has_backlog()) return;
  const Monotonic now = time_.running();
  // An instance that is reached later need not have been silent since the peer has.
  const bool is_at_once = node != settings_.origin.node && now - sweep.began < Suspect::retry_period;
  std::size_t signals = 0, visits = 0;
  for (; sweep.next_leaf < ContentTree::leaves && signals < sweep_signals_max && visits < sweep_visits_max;
       ++sweep.next_leaf) {
    for (Slot* slot : catalog_.tree().leaf(sweep.next_leaf)) {
      ++visits;
      const model::Origin& home = slot->entry->record.home.node;
      const bool is_of_node = home.node == node && home != settings_.origin;
      if (!slot->port.was_reached() || !(is_of_node || is_checked(slot->entry->record))) continue;
      ++signals;
      if (node == settings_.origin.node) suspects_.signal_close(*slot, Close::unseen);
      suspects_.signal_silence(*slot, is_at_once ? now - silence_at_signal : now);
    }
  }
  sweep.signals += signals;
}

}  // namespace muster::core
