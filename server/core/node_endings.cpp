#include <memory>
#include <utility>

#include "server/core/node_impl.hpp"
#include "server/core/values/status_rules.hpp"

// Ends instances, and forgets them.
namespace muster::core {

void Node::Impl::expire() {
  wheel.advance(time.read_until(), [this](TimerHook& hook) { on_timer(static_cast<Slot&>(hook)); });
  const auto progress = leases.pass_time();
  const std::uint64_t self = settings.origin.node;
  for (const Preservation& preservation : progress.began)
    effects.preservations.push_back({cluster_preservation.for_display(preservation, self), true, self});
  for (const auto& [slot, cause, by] : progress.evict) {
    records.set_by(by);
    evict(*slot, cause);
  }
  records.set_by({});
  for (const Preservation& preservation : progress.ended)
    effects.preservations.push_back({cluster_preservation.for_display(preservation, self), false, self});
  for (Slot* slot : checks.review(startup.ready())) evict(*slot, Cause::expired);
  if (!startup.has_waited()) return;  // its peers may yet tell it that its clock is ahead
  while (Slot* slot = overrides.next_due()) {
    overrides.end(*slot);
    keep_end_of_override(*slot);
  }
}

/// The timer of a slot is for its lease while the instance is live, and then for its tombstone.
void Node::Impl::on_timer(Slot& slot) {
  if (slot.live) {
    const bool was_ok = slot.lease == LeaseState::ok;
    if (leases.has_expired(slot))
      evict(slot, Cause::expired);
    else if (was_ok && slot.lease != LeaseState::ok && leases.is_home(slot))
      crashes.late(slot);
  } else if (leases.forget(slot)) {  // it expired, and has now counted as failing for one more lease duration
    tombstones.schedule(slot, settings.tombstone_retention);
  } else if (tombstones.may_forget(slot, settings.peers)) {
    forget(slot);
  }
}

void Node::Impl::evict(Slot& slot, Cause cause) {
  Tombstone tombstone;
  tombstone.evicted = records.next_version(slot.entry->record);
  tombstone.why = cause;
  tombstone.evicted_home = slot.entry->record.home.version;
  remove(slot, tombstone);
}

void Node::Impl::remove(Slot& slot, const Tombstone& tombstone) {
  Record record = slot.entry->record;
  const Cause cause = tombstone.cause();
  Tombstone named = tombstone;
  (cause == Cause::cancelled ? named.cancelled_by : named.evicted_by) = records.by();
  Record ended;
  ended.tombstone = std::make_shared<const Tombstone>(std::move(named));
  record = merge(record, ended);
  if (via_gateway) mark_gateway_cancel(record, tombstone.cancelled);
  const bool ends = has_status_override(record);
  const bool full = overrides.orphaned().size() >= settings.limits.orphaned_overrides;  // existing ones are kept
  if (override_value(record) && (ends || full)) clear_override(record, tombstone.version());
  end(slot, std::move(record), cause);
}

/// Ends a live instance. Precondition: `record` is not live.
void Node::Impl::end(Slot& slot, Record record, Cause cause) {
  if (is_checked(slot.entry->record)) checks.end(slot);
  const Monotonic counts_on = leases.end(slot, cause);
  records.end(slot, std::move(record), cause);
  remember_end(slot, counts_on.count() ? counts_on : settings.tombstone_retention);
}

/// Remembers a record that has ended, or that changed after its end. The node checks it again after `span`.
void Node::Impl::remember_end(Slot& slot, Monotonic span) {
  tombstones.keep(slot, span);
  overrides.update(slot);
}

/// An orphaned override may have outlived its tombstone. If it ends, its end must be remembered like a delete.
void Node::Impl::keep_end_of_override(Slot& slot) {
  if (!slot.live && !tombstones.has(slot)) remember_end(slot, settings.tombstone_retention);
}

/// Forgets a record that has ended. May destroy the slot.
void Node::Impl::forget(Slot& slot) {
  tombstones.drop(slot);
  leases.forget(slot);
  slot.unlink();
  records.forget(slot);
}

}  // namespace muster::core
