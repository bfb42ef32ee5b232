#include "server/core/health/silence_signals.hpp"

#include "server/core/base/guesses.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::core {
namespace {

/// What one tick of a sweep does at most.
constexpr std::size_t sweep_signals_max = 200, sweep_visits_max = 20'000;
/// A sweep pauses if this many instances have all answered, since its peer then only hangs.
constexpr std::size_t sweep_sample = 1'000;

}  // namespace

std::vector<SilenceSignals::Signal> SilenceSignals::of_connection(const HostSilence& event) const {
  std::vector<Signal> out;
  if (applies(Guess::silent_connection))
    for (Slot* slot : catalog_.addresses().at(event.address))
      out.push_back({slot, time_.running() - silence_at_signal});
  return out;
}

void SilenceSignals::discard() {
  checks_.take_slow(silence_at_signal);
  ports_.take_failing();
}

std::vector<SilenceSignals::Signal> SilenceSignals::take(bool has_found_silent) {
  std::vector<Signal> out;
  // A slow application may have been reachable while its check waited, so the silence counts from now.
  for (const Key& key : checks_.take_slow(silence_at_signal))
    if (Slot* slot = catalog_.find(key.service, key.id); slot != nullptr && slot->live)
      out.push_back({slot, time_.running()});
  for (const std::uint64_t key_hash : ports_.take_failing()) {
    Slot* slot = catalog_.find_live(key_hash);
    const Look* look = slot != nullptr ? ports_.look_at(*slot) : nullptr;
    if (look != nullptr && look->failures > 0 && leases_.misses_heartbeat(*slot))
      out.push_back({slot, look->last_failure});
  }
  std::erase_if(sweeps_, [this](const auto& item) { return !is_lost(membership_.find(item.first)); });
  for (const auto& [node, member] : membership_.members()) {
    if (!is_lost(&member) || !applies(Guess::silent_peer)) continue;
    Sweep& of_peer = sweeps_.try_emplace(member.origin, Sweep{time_.running()}).first->second;
    if (!ports_.has_backlog(Looks::Priority::suspect) && (has_found_silent || of_peer.signals < sweep_sample))
      sweep(member.origin, of_peer, out);
  }
  return out;
}

/// A peer that has closed its link still has power, and its clients move to other nodes.
bool SilenceSignals::is_lost(const Membership::Member* member) const {
  return member != nullptr && !member->left && !member->closed_link &&
         !membership_.is_reachable(member->origin.node, time_.running());
}

void SilenceSignals::sweep(const model::Origin& peer, Sweep& sweep, std::vector<Signal>& out) const {
  const Monotonic now = time_.running();
  // An instance that is reached later need not have been silent since the peer has.
  const Monotonic silent_since = now - sweep.began < PortWatch::retry_period ? now - silence_at_signal : now;
  std::size_t signals = 0, visits = 0;
  for (; sweep.next_leaf < ContentTree::leaves && signals < sweep_signals_max && visits < sweep_visits_max;
       ++sweep.next_leaf) {
    for (Slot* slot : catalog_.tree().leaf(sweep.next_leaf)) {
      ++visits;
      if (!is_checked(slot->entry->record) && slot->entry->record.home.node != peer) continue;
      ++signals, ++sweep.signals;
      out.push_back({slot, silent_since});
    }
  }
}

}  // namespace muster::core
