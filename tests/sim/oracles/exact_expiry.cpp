#include "tests/sim/oracles/exact_expiry.hpp"

#include "tests/sim/sim_node.hpp"
#include "tests/sim/snapshot.hpp"

namespace muster::sim {
namespace {

/// After a pause, a node checks leases this much later, so that it first reads the renewals that wait in its sockets.
constexpr core::Monotonic evaluated_later_max = 250ms;

core::Monotonic stops_since(const SimNode& node, core::Monotonic renewed, core::Monotonic each) {
  return static_cast<std::int64_t>(node.stops_since(renewed)) * each;
}

core::Monotonic delay_by_stops(const SimNode& node, core::Monotonic since) {
  return stops_since(node, since, evaluated_later_max) + node.short_stops_since(since);
}

}  // namespace

void ExactExpiry::after(SimNode& node, const Step& step) {
  // A preservation may begin and end between two polls. So when one ends, every expired lease may have been preserved.
  for (const core::PreservationChange& change : step.effects.preservations) {
    if (change.began) continue;
    for (const auto& [key, belief] : ledger_->beliefs())
      if (belief.live && step.running - belief.renewed + stops_since(node, belief.renewed, SimNode::wake_up_gap_max) >=
                             Ledger::lease_of(belief, node.settings()))
        preserved_until_[key] = step.running;
  }
  for (const core::Change& change : step.effects.changes) {
    if (change.cause != core::Cause::expired || preserved_until_.contains(change.entry->key())) continue;
    const Belief& belief = *ledger_->find(change.entry->key());
    const core::Monotonic late = step.running - belief.touched - Ledger::lease_of(belief, node.settings());
    if (late > tolerance + delay_by_stops(node, belief.touched))
      violated(node, "exact expiry",
               to_string(change.entry->key()) + " was evicted " + std::to_string(late.count()) +
                   " us after its lease ended");
  }
}

void ExactExpiry::poll(SimNode& node, const Poll& poll) {
  const Snapshot& seen = poll.snapshot;
  const core::Monotonic running = node.running();
  for (const auto& [key, belief] : ledger_->beliefs()) {
    if (!belief.live) {
      preserved_until_.erase(key);
      continue;
    }
    const auto found = seen.find(key);
    if (found == seen.end()) continue;  // the resurrection oracle reports this
    const core::LeaseState lease = found->second.lease;
    check_lease_state(node, key, belief, lease);
    if (lease == core::LeaseState::preserved) {
      preserved_until_[key] = running;
      continue;
    }
    core::Monotonic from = belief.touched;
    // The preservation may have ended up to one poll after it was last seen.
    if (const auto preserved = preserved_until_.find(key); preserved != preserved_until_.end())
      from = std::max(from, preserved->second + 1s);
    const core::Monotonic overdue = running - from - Ledger::lease_of(belief, node.settings());
    if (overdue > tolerance + delay_by_stops(node, from))
      violated(node, "exact expiry",
               to_string(key) + " is still listed " + std::to_string(overdue.count()) + " us after its lease ended");
  }
}

void ExactExpiry::check_lease_state(SimNode& node, const core::Key& key, const Belief& belief, core::LeaseState lease) {
  const core::Monotonic silent = node.running() - belief.renewed;
  const core::Monotonic due = core::Monotonic(std::chrono::seconds(belief.terms.interval_s)) * 3 / 2;
  const core::Monotonic allowed = tolerance + delay_by_stops(node, belief.renewed);
  if (lease == core::LeaseState::ok && belief.renewed == belief.touched && silent > due + allowed)
    violated(
        node, "exact expiry",
        to_string(key) + " is not shown as late, " + std::to_string((silent - due).count()) + " us after it should be");
  if (lease != core::LeaseState::ok && silent < due - stops_since(node, belief.renewed, SimNode::wake_up_gap_max))
    violated(node, "exact expiry",
             to_string(key) + " is late or preserved though it renewed " + std::to_string(silent.count()) + " us ago");
}

}  // namespace muster::sim
