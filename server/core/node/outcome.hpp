#pragma once

#include "server/core/base/running_time.hpp"
#include "server/core/leases/leases.hpp"
#include "server/core/values/command.hpp"

namespace muster::core {

/// The outcome of a command, with the state of its instance if that is live.
inline Outcome outcome_with_state(Result result, const Slot& slot, const Leases& leases, const RunningTime& time) {
  Outcome out;
  out.result = result;
  if (!slot.live) return out;
  out.state.entry = slot.entry;
  out.state.lease = slot.lease_state();
  out.state.renewed_ms = slot.lease.renewed_ms();
  out.state.dirty_ms = slot.claims.dirty_ms();
  if (slot.other_hosts.any()) out.other_host = slot.other_hosts.alive();
  out.state.expires_ms = time.wall_ms() + (leases.end_of(slot) - time.running()).count() / 1000;
  return out;
}

}  // namespace muster::core
