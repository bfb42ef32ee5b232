#include "server/core/node/replica.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "server/core/base/guesses.hpp"
#include "server/core/base/rules.hpp"
#include "server/core/values/extensions.hpp"
#include "server/core/values/failure_notes.hpp"
#include "server/core/values/gateway.hpp"
#include "server/core/values/inheritance.hpp"
#include "server/core/values/metadata_undo.hpp"
#include "server/core/values/owner_writes.hpp"
#include "server/core/values/status_rules.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::core {
namespace {

Version written(const std::optional<Registration>& registration) {
  return registration ? registration->version : Version{};
}

/// Whether `news` registers the instance anew at the node that cancelled it, and that node has forgotten the cancel.
/// Otherwise it would have superseded the cancel, which ends the earlier metadata overrides.
bool follows_forgotten_cancel(const Record& ended, const Record& news) {
  if (!ended.metadata_overrides || !is_cancelled(ended) || !news.registration || news.superseded) return false;
  const Version& version = news.registration->version;
  const Version& cancelled = ended.tombstone->cancelled;
  return version == news.home.version && version.origin == cancelled.origin && version > cancelled;
}

/// Whether an old snapshot has an ended life that this node had forgotten when it stored `later` in its database. The
/// later life must not get its patches now.
bool was_forgotten_before(const Record& ended, const Record& later, std::chrono::milliseconds retention) {
  if (override_value(ended)) return false;
  if (is_heir(later)) return newest(ended) < end_of_last_life(later);
  if (!ended.metadata_overrides || !is_cancelled(ended) || !later.registration || later.superseded) return false;
  return !is_checked(later) && later.registration->incarnation > fenced(ended) &&
         later.registration->version.clock > newest(ended).clock + HybridClock::clock_at(retention.count());
}

Record without_drains(const Record& record) {
  Record out = without_owned_drains(record);
  if (!has_status_override(out)) out.override_.reset();
  if (has_drain_ledger(out)) set_extension(out, ledger_extension, {newest(record), DrainLedger().encode()});
  return out;
}

bool has_other_drain(const Record& before, const Record& record) {
  return override_value(before) && override_value(record) && !has_status_override(record) &&
         before.override_->version != record.override_->version;
}

bool has_other_summary(const Record& before, const Record& record) {
  return has_owned_drains(before) && (!has_owned_drains(record) || before.override_->by != record.override_->by);
}

/// Restarts of 0.3.0 leave the versions minutes ahead. Returns to where HybridClock::pass_time() has since brought the
/// clocks of the nodes that kept running, or zero. A greater lead is that of a wrong clock, which says nothing about
/// the time since.
Version resumed_version(const Record& record, WallMs now_ms) {
  constexpr WallMs lead_max_ms = 600'000;
  const Version last = newest(record);
  const WallMs written_ms = time_of_write(record, last), half_age_ms = (now_ms - written_ms) / 2;
  const WallMs lead_ms = static_cast<WallMs>(HybridClock::physical_ms(last)) - written_ms;
  if (lead_ms > lead_max_ms || lead_ms <= half_age_ms) return {};
  return {last.clock + HybridClock::clock_at(half_age_ms), last.origin};
}

}  // namespace

void Replica::restore(const KeyedRecord& item) {
  records_.clock().observe(newest(item.record));
  records_.clock().own(newest(item.record).clock);
  if (item.record.extensions) records_.clock().observe(resumed_version(item.record, time_.wall_ms()));
  replication_.note_transferred(item.record);
  if (Slot* old = is_durable(item.record) || is_heir(item.record) ? records_.find(item.key) : nullptr;
      old != nullptr && !old->live &&
      was_forgotten_before(old->entry->record, item.record, settings_.tombstone_retention))
    lifecycle_.forget(*old);
  Slot& slot = records_.slot(item.key);
  install(slot, slot.entry->record, item.record);  // a snapshot may have a record in two parts
  if (slot.live && is_checked(slot.entry->record)) checks_.restored(slot);
  if (has_drain_ledger(item.record) && item.record.override_) end_drains_of_rollback(slot, item.record);
  // The instance renewed at an earlier boot of this node. If others evicted it meanwhile, this node may take the lease
  // back for as long as it would have lasted.
  if (slot.live && slot.entry->record.home.node.node == settings_.origin.node)
    slot.renewed_here = time_.monotonic() - settings_.away;
}

/// Only an earlier release stores the drains of owners beside another override than their summary. It saw them as one
/// drain, which somebody has ended or replaced there.
void Replica::end_drains_of_rollback(Slot& slot, const Record& stored) {
  if (has_owned_drains(stored) || !OwnedDrains(stored).has_owners()) return;
  OwnedDrains drains(slot.entry->record);
  drains.end_all_before(first_set(*stored.override_));
  overrides_.write(slot, slot.entry->record, std::move(drains));
}

void Replica::restored(const VersionVector& known, const VersionVector& floors) {
  replication_.restore(known, floors);
  for (const auto& [origin, clock] : known.clocks())
    if (clock != VersionVector::settled) records_.clock().observe({clock, origin});
  records_.drop_reports();
}

void Replica::corrupt(const Key& key) {
  Slot* slot = records_.find(key);
  if (!slot || !slot->live) return;
  leases_.forget(*slot);
  checks_.end(*slot);
  records_.corrupt(*slot);
  overrides_.update(*slot);
  slot->unlink();
}

void Replica::apply(const KeyedRecord& item, const std::string& by) {
  records_.clock().observe(newest(item.record));
  const auto news = unknown_part(item.record);
  if (!news) return;
  Slot* found = &records_.slot(item.key);
  if (!found->live && follows_forgotten_cancel(found->entry->record, *news)) {
    lifecycle_.forget(*found);  // this may remove the slot
    found = &records_.slot(item.key);
  }
  Slot& slot = *found;
  records_.set_by(by);
  install(slot, slot.entry->record, *news);
  records_.set_by({});
}

StateCut Replica::cut() {
  return {records_.catalog().live_entries(), records_.catalog().dead_entries()};
}

StateCut Replica::ordered_cut() {
  EntryTable live, dead;
  const RegistryViewPtr view = records_.catalog().registry_view();
  for (const SegmentPtr& segment : view->segments)
    for (const EntryPtr& entry : segment->entries) live.add(entry);
  tombstones_.for_each_by_age([&](const Slot& slot) { dead.add(slot.entry); });
  for (const auto& [key, slot] : overrides_.orphaned())
    if (!tombstones_.has(*slot)) dead.add(slot->entry);
  return {live.share(), dead.share()};
}

void Replica::begin_full_state(const model::Origin& peer, const VersionVector& floors) {
  ++full_state_.number;
  full_state_.sender = peer;
  full_state_.dialect = membership_.dialect(peer);
  full_state_.forgotten = 0;
  for (const auto& [origin, clock] : floors.clocks()) full_state_.forgotten = std::max(full_state_.forgotten, clock);
}

void Replica::apply_full_state(const KeyedRecord& item, const VersionVector& cover) {
  records_.clock().observe(newest(item.record));
  const auto news = unknown_part(item.record);
  Slot* found = records_.find(item.key);
  if (!found && !news) return;
  Slot& slot = found ? *found : records_.slot(item.key);
  slot.full_state = full_state_.number;
  const Record kept =
      keep_unreadable(slot, still_there(slot.entry->record, item.record, cover, deleted_until()).value_or(Record{}));
  install(slot, kept, news.value_or(Record{}));
}

void Replica::end_full_state(const VersionVector& cover) {
  if (!applies(Rule::full_state_drops)) return;
  const auto missing = [&](const Slot& slot) {
    return slot.full_state != full_state_.number && !written_after(slot.entry->record, cover, deleted_until()) &&
           peer::reads_key(full_state_.dialect, *slot.service->name, slot.entry->id);
  };
  records_.set_by("node " + names_.name(full_state_.sender.node));
  for (Slot* slot : records_.catalog().slots_where(missing))
    install(*slot, lacking(slot->entry->record, cover).value_or(Record{}), {});
  records_.set_by({});
}

AntiEntropy::Store::Repaired Replica::repair(const KeyedRecord& item) {
  if (!newest(item.record)) return {};  // only a faulty peer sends an empty record; its slot would stay for ever
  records_.clock().observe(newest(item.record));
  Slot& slot = records_.slot(item.key);
  const Record merged = merge(slot.entry->record, item.record);
  Repaired out;
  out.here = !same_writes(merged, slot.entry->record);
  const bool more = !same_writes(merged, item.record);
  if (out.here || more) repaired_at_ = time_.running();
  if (out.here) replication_.note_transferred(item.record);
  if (out.here && !item.record.registration && override_value(item.record)) got_withheld_override_ = true;
  install(slot, slot.entry->record, item.record);
  const Slot* now = more ? records_.find(item.key) : nullptr;
  if (now) out.more = KeyedRecord{item.key, now->entry->record};
  return out;
}

bool Replica::comparable(const model::Origin& peer) const {
  const Membership::Member* member = membership_.find(peer);
  return startup_.ready() && member && member->linked && member->ready && member->known_complete &&
         replication_.merged(peer) && member->known.covers(replication_.floors());
}

void Replica::compared(const model::Origin& peer, Monotonic since) {
  membership_.confirm(peer, since);
  if (tree().tracks_earlier_dialect() || got_withheld_override_) send_withheld_overrides(peer);
}

/// Returns the part of the record that is new here. If this node knows a write but no longer has it, the write was
/// deleted or replaced.
std::optional<Record> Replica::unknown_part(const Record& record) const {
  return applies(Rule::deleted_stays) ? lacking(record, replication_.known()) : record;
}

/// Returns the clock of the last delete that the sender of a full state has forgotten. A delete is later than the
/// writes that it removes. So if the sender lacks a write that is later than this, it did not delete the write but lost
/// it.
std::uint64_t Replica::deleted_until() const {
  return applies(Rule::absence_explained) ? full_state_.forgotten : model::clock_max;
}

/// Adds the members that the sender of a full state cannot read to what is left of a record. The sender lacks them
/// although they were not deleted.
Record Replica::keep_unreadable(const Slot& slot, Record kept) const {
  const Record& own = slot.entry->record;
  if (!kept.registration || !peer::has_later_members(full_state_.dialect, own)) return kept;
  Record later;
  later.extensions = own.extensions;
  if (full_state_.dialect == Dialect::ascii_services) later.unreachable = own.unreachable;
  return merge(kept, later);
}

/// Replaces the record of a slot, live or not, with the merge of these two. Removes the slot if nothing is left of it.
void Replica::install(Slot& slot, const Record& own, const Record& news) {
  Record record = merge(own, news);
  // The ledger or override that loses the merge may still have the last write of an owner.
  const bool has_ledger = has_drain_ledger(own) || has_drain_ledger(news);
  if (has_ledger) records_.write_drains(record, OwnedDrains(own, news));
  if (same_writes(record, slot.entry->record)) return;
  const auto& before = slot.entry->record.tombstone;
  if (record.tombstone && record.tombstone->fenced > (before ? before->fenced : 0)) {
    slot.fenced_at = time_.running();
    slot.answered_unknown = false;
  }
  const auto correct = [&](const auto& rule) {
    if (!has_drain_ledger(record)) return rule();
    const Record whole = std::exchange(record, without_owned_drains(record));
    rule();
    records_.keep_owned_drains(record, whole);
  };
  correct([&] { corrections_.apply(slot, record); });
  if (slot.live && !is_live(record)) defend(slot, record);
  correct([&] {
    if (record.override_ && is_live(record)) correct_override(slot, record);
  });
  // The node that accepted the registration did not know of the undo yet, or runs an earlier version.
  if (record.metadata_overrides && is_live(record) && has_outdated_patches(record))
    correct_patches(record, records_.next_version(record));
  if (!newest(record)) {
    slot.live ? lifecycle_.end(slot, std::move(record), Cause::expired)
              : records_.replace_quietly(slot, std::move(record));
    overrides_.update(slot);
    lifecycle_.forget(slot);
  } else if (is_live(record)) {
    apply_live(slot, std::move(record));
  } else {
    apply_removed(slot, std::move(record));
  }
}

/// Whether the lease was renewed after the deletes that the sender of the last full state has forgotten. Renewals
/// before the start of this node do not count: the instance may have been cancelled since.
bool Replica::renewed_since_forgotten(const Slot& slot) const {
  Monotonic age = time_.monotonic() - slot.renewed_here;
  if (leases_.is_renewed_at_peer(slot))
    age = std::min<Monotonic>(age, std::chrono::seconds(slot.entry->record.registration->lease.duration_s));
  else if (!leases_.has_renewed_since_start(slot))
    return false;
  return HybridClock::clock_at(time_.trusted().ms() - age.count() / 1000) > full_state_.forgotten;
}

/// Takes back a lease that another node has evicted, although the client renews here or at a linked peer. That peer
/// does so too, but the eviction may reach this node first, when a long partition ends.
///
/// It writes the home node again, because an eviction does not end a lease that has moved since. If the eviction is
/// already forgotten and the client renewed after it, the whole record is written anew. Changes nothing if the record
/// has ended for another reason, too.
void Replica::defend(const Slot& slot, Record& record) {
  if (!applies(Rule::home_defends)) return;
  model::Origin home = settings_.origin;
  if (!leases_.renewed_in_time(slot)) {
    home = slot.entry->record.home.node;
    const model::Origin& remover = record.tombstone ? record.tombstone->evicted.origin : full_state_.sender;
    if (!leases_.is_renewed_at_peer(slot) || remover.node == home.node) return;
  } else if (!leases_.has_renewed_since_start(slot) &&
             ((record.registration && noted_failure(record)) || !applies(Guess::taken_back_at_start))) {
    return;
  }
  Record reclaimed = record;
  if (!record.registration && renewed_since_forgotten(slot)) {
    // A node that forgets an instance keeps its drains. So if none has come with the state, they were ended.
    const Record& own = slot.entry->record;
    reclaimed = merge(record, written_anew(record.override_ ? own : without_drains(own), records_.next_version(own)));
    if (!is_reported_status_replaced(slot.entry->record))  // with the version of the override, it would count as such
      reclaimed.registration->version = records_.next_version(reclaimed);
  }
  set_home(reclaimed, {records_.next_version(reclaimed), home});
  if (!is_live(reclaimed)) return;
  record = std::move(reclaimed);
  ++defended_;
}

/// Applies the rules to a live record with writes of other nodes. Those may have written at the same time, or run an
/// earlier version.
void Replica::correct_override(const Slot& slot, Record& record) {
  const Record before = without_owned_drains(slot.entry->record);
  if (lost_override_to_void_eviction(before, record)) {
    Override restored = *before.override_;
    restored.ends = record.override_->ends;  // it takes the place of the end, so that later overrides still win
    const bool same_registration = record.registration->version == before.override_->version;
    set_status_override(record, std::move(restored), same_registration ? replaced_status(before) : std::nullopt,
                        records_.next_version(record));
  } else if (before.registration && has_override_of_earlier_life(record) && !has_override_of_earlier_life(before)) {
    // Only as it happens: an upgrade must not put instances back into service.
    clear_override(record, records_.next_version(record));
  }

  if (hides_crash(record)) uncover_crash(record, records_.next_version(record));
}

void Replica::apply_live(Slot& slot, Record record) {
  const bool was_live = slot.live;
  const Record before = slot.entry->record;
  const bool was_home = leases_.is_home(slot);
  if (slot.via_gateway && gateway_of(record).empty()) CrashDetector::calls_directly(slot);
  const Registration& registration = *record.registration;
  if (!was_live || registration.version != before.registration->version) {
    if (was_live) note_registration_elsewhere(slot, registration.payload);
    const bool same_incarnation = was_live && registration.incarnation == before.registration->incarnation;
    const Incarnation dirty = incarnation_of(registration.dirty_ms);
    lifecycle_.note_incarnation(
        slot,
        same_incarnation ? std::max({slot.incarnation, registration.incarnation, dirty}) : registration.incarnation,
        registration.dirty_ms);
    // A write that only sets the status keeps what is known about the port. Otherwise it would hide a crash.
    const bool same_port = same_incarnation && record.home.version == before.home.version &&
                           *registration.payload == *before.registration->payload;
    if (!same_port) slot.port = PortState{};
  }
  if (is_unreachable(record)) CrashDetector::port_refuses(slot);
  if (!was_live) lifecycle_.revive(slot);
  if (was_live && same_content(before, record)) {
    records_.replace_quietly(slot, std::move(record));
  } else {
    Times times = slot.entry->times;
    if (!was_live) times = Times{0, time_.wall_ms(), 0, 0, 0};
    const bool registered =
        !was_live || (registration.version != before.registration->version && !is_reported_status_replaced(record));
    const bool crash_uncovered =
        override_value(before) == Status::up && !override_value(record) && is_unreachable(record);
    Cause cause = was_live ? Cause::changed : Cause::registered;
    if (was_live && !registered && has_other_summary(before, record))
      cause = cause_of_summary(before, record);
    else if (was_live && override_value(before) != override_value(record) && !crash_uncovered)
      cause = override_value(record) ? Cause::drained : Cause::undrained;
    else if (was_live && awaits_first_check(before))
      cause = is_unreachable(record) && !awaits_first_check(record) ? Cause::unreachable : Cause::changed;
    else if (was_live && is_unreachable(before) != is_unreachable(record) && !registered)
      cause = is_unreachable(record) ? Cause::unreachable : Cause::reachable_again;
    else if (was_live && !registered && has_other_drain(before, record))
      cause = Cause::drained;
    records_.commit(slot, std::move(record), times, cause, registered ? Action::added : Action::modified);
    lifecycle_.follow_write(slot, was_live ? &before : nullptr);
  }
  if (!was_live && override_value(slot.entry->record) &&
      (!before.override_ || before.override_->version != slot.entry->record.override_->version))
    records_.report_past(slot, Cause::drained);
  overrides_.update(slot);
  if (!was_live || is_checked(before) || slot.entry->record.home.version != before.home.version)
    leases_.follow_home(slot);
  if (was_live && was_home && !leases_.is_home(slot)) leases_.notify_home(slot);
}

/// Whether deltas must list the removal, for readers that knew the instance from another node or from before the start.
bool Replica::left_before_start(const Slot& slot, const Record& record) const {
  if (startup_.ready() || !record.registration || !record.tombstone || records_.log().has(slot.change)) return false;
  const auto left_ms = static_cast<WallMs>(HybridClock::physical_ms(record.tombstone->version()));
  return time_.trusted().ms() - left_ms < std::chrono::milliseconds(settings_.change_retention).count();
}

void Replica::apply_removed(Slot& slot, Record record) {
  if (slot.live) {
    const Cause cause = record.tombstone ? record.tombstone->cause() : Cause::expired;
    lifecycle_.end(slot, std::move(record), cause);
  } else {
    leases_.forget(slot);
    const bool news = record.tombstone && (!slot.entry->record.tombstone ||
                                           written(slot.entry->record.registration) != written(record.registration));
    if (left_before_start(slot, record)) {
      records_.end_in_past(slot, std::move(record));
    } else {
      records_.replace_quietly(slot, std::move(record));
      if (news && !tombstones_.is_only_for_archive(slot, settings_.tombstone_retention))
        records_.report_past(slot, slot.entry->record.tombstone->cause());
    }
    lifecycle_.remember_end(slot, settings_.tombstone_retention);
  }
}

/// A comparison covers only live records. But the peer may also lack an orphaned override that was withheld from it or
/// from its source. Or it has the end of one that this node missed in that way, and sends it back.
void Replica::send_withheld_overrides(const model::Origin& peer) {
  for (const auto& [key, slot] : overrides_.orphaned()) {
    const auto reads = [&key = key](Dialect dialect) { return peer::reads_key(dialect, key.service, key.id); };
    if (!reads(membership_.dialect(peer)) || (reads(Dialect::ascii_services) && reads(Dialect::unicode_services)))
      continue;
    Record record;
    record.override_ = slot->entry->record.override_;
    outbox_.send(peer, peer::Repair{0, {{key, std::move(record)}}, {}});
  }
}

}  // namespace muster::core
