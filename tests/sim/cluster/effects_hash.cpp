#include "tests/sim/cluster/effects_hash.hpp"

#include <cstdlib>
#include <fstream>

#include <boost/container_hash/hash.hpp>

#include "proto/peer/encode.hpp"

namespace muster::sim {

// NOLINTNEXTLINE(concurrency-mt-unsafe): the simulator has one thread.
EffectsHash::EffectsHash() : file_(std::getenv("MUSTER_SIM_HASHES")) {}

EffectsHash::~EffectsHash() {
  if (file_ != nullptr) std::ofstream(file_, std::ios::app) << events_ << " events: " << std::hex << hash_ << '\n';
}

template <class... Values>
void EffectsHash::mix(const Values&... values) {
  (boost::hash_combine(hash_, values), ...);
}

void EffectsHash::add(const core::EntryPtr& entry) {
  mix(entry != nullptr);
  if (!entry) return;
  const core::KeyedRecord record[] = {{entry->key(), entry->record}};
  mix(peer::encode_records(record), peer::encode_removed_by(record), peer::encode_unreachable(record));
  const core::Times& times = entry->times;
  mix(times.registered_ms, times.renewed_ms, times.up_since_ms, times.updated_ms, times.evicted_ms);
  mix(entry->visible, entry->action, entry->presumed_dead_s);
}

void EffectsHash::add(const core::Outcome& outcome) {
  mix(outcome.result, outcome.check_refusal, outcome.limit, outcome.other_host, outcome.lease_raised, outcome.items,
      outcome.nodes, outcome.asked_a_peer, outcome.unanswered);
  const core::InstanceState& state = outcome.state;
  mix(state.lease, state.renewed_ms, state.expires_ms, state.dirty_ms, state.evidence.has_value());
  add(state.entry);
}

void EffectsHash::add(const core::Effects& effects) {
  if (file_ == nullptr) return;
  ++events_;
  mix(effects.wake_up.count());
  for (const core::Reply& reply : effects.replies) {
    mix(reply.id);
    add(reply.outcome);
  }
  for (const core::Change& change : effects.changes) {
    mix(change.revision, change.cause, change.by, change.node, change.at_ms, change.past, change.boot,
        change.alters_service_names, change.old_status, change.new_status, change.service_empty);
    add(change.entry);
    add(change.earlier);
  }
  for (const auto& [scope, began, node, own] : effects.preservations)
    mix(began, node, own, scope.kind, scope.name, scope.reason, scope.since_ms, scope.until_ms, scope.ending,
        scope.instances, scope.failing, scope.preserved_count, scope.released_by, scope.node);
  for (const core::NodeChange& change : effects.nodes)
    mix(change.node, change.reach, change.known, change.away.count(), change.leases);
  for (const auto& [to, message] : effects.messages) mix(to ? to->node : 0, to ? to->boot : 0, peer::encode(message));
  for (const core::Probe& probe : effects.probes) mix(probe.id, probe.target.text());
  for (const auto& [id, target] : effects.checks)
    mix(id, target.address, target.host_name, target.port, target.tls, target.stands_in, target.timeout().count());
}

}  // namespace muster::sim
