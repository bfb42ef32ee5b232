#include <algorithm>
#include <utility>

#include "server/core/base/rules.hpp"
#include "server/core/node_impl.hpp"
#include "server/core/values/metadata_undo.hpp"
#include "server/core/values/status_rules.hpp"

// Installs records that other nodes wrote, or that this node kept on disk.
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

bool has_other_drain(const Record& before, const Record& record) {
  return override_value(before) && override_value(record) && !has_status_override(record) &&
         before.override_->version != record.override_->version;
}

}  // namespace

/// Returns the part of the record that is new here. If this node knows a write but no longer has it, the write was
/// deleted or replaced.
std::optional<Record> Node::Impl::unknown_part(const Record& record) const {
  return applies(Rule::deleted_stays) ? lacking(record, replication.known()) : record;
}

void Node::Impl::apply(const KeyedRecord& item, const std::string& by) {
  records.clock().observe(newest(item.record));
  const auto news = unknown_part(item.record);
  if (!news) return;
  Slot* found = &records.slot(item.key);
  if (!found->live && follows_forgotten_cancel(found->entry->record, *news)) {
    forget(*found);  // this may remove the slot
    found = &records.slot(item.key);
  }
  Slot& slot = *found;
  records.set_by(by);
  install(slot, merge(slot.entry->record, *news));
  records.set_by({});
}

void Node::Impl::begin_full_state(const model::Origin& peer, const VersionVector& floors) {
  ++full_state.number;
  full_state.sender = peer;
  full_state.dialect = membership.dialect(peer);
  full_state.forgotten = 0;
  for (const auto& [origin, clock] : floors.clocks()) full_state.forgotten = std::max(full_state.forgotten, clock);
}

void Node::Impl::apply_full_state(const KeyedRecord& item, const VersionVector& cover) {
  records.clock().observe(newest(item.record));
  const auto news = unknown_part(item.record);
  Slot* found = records.find(item.key);
  if (!found && !news) return;
  Slot& slot = found ? *found : records.slot(item.key);
  slot.full_state = full_state.number;
  const Record kept =
      keep_unreadable(slot, still_there(slot.entry->record, item.record, cover, deleted_until()).value_or(Record{}));
  install(slot, news ? merge(kept, *news) : kept);
}

/// Returns the clock of the last delete that the sender of a full state has forgotten. A delete is later than the
/// writes that it removes. So if the sender lacks a write that is later than this, it did not delete the write but lost
/// it.
std::uint64_t Node::Impl::deleted_until() const {
  return applies(Rule::absence_explained) ? full_state.forgotten : model::clock_max;
}

/// Adds the members that the sender of a full state cannot read to what is left of a record. The sender lacks them
/// although they were not deleted.
Record Node::Impl::keep_unreadable(const Slot& slot, Record kept) const {
  const Record& own = slot.entry->record;
  if (!kept.registration || !peer::has_later_members(full_state.dialect, own)) return kept;
  Record later;
  later.extensions = own.extensions;
  if (full_state.dialect == Dialect::ascii_services) later.unreachable = own.unreachable;
  return merge(kept, later);
}

void Node::Impl::end_full_state(const VersionVector& cover) {
  if (!applies(Rule::full_state_drops)) return;
  const auto missing = [&](const Slot& slot) {
    return slot.full_state != full_state.number && !written_after(slot.entry->record, cover, deleted_until()) &&
           peer::reads_key(full_state.dialect, *slot.service->name, slot.entry->id);
  };
  records.set_by("node " + names.name(full_state.sender.node));
  for (Slot* slot : records.catalog().slots_where(missing))
    install(*slot, lacking(slot->entry->record, cover).value_or(Record{}));
  records.set_by({});
}

/// Replaces the record of a slot, live or not. Removes the slot if nothing is left of it.
void Node::Impl::install(Slot& slot, Record record) {
  if (same_writes(record, slot.entry->record)) return;
  const auto& before = slot.entry->record.tombstone;
  if (record.tombstone && record.tombstone->fenced > (before ? before->fenced : 0)) {
    slot.fenced_at = time.running();
    slot.answered_unknown = false;
  }
  if (slot.live && !is_live(record)) defend(slot, record);
  if (record.override_ && is_live(record)) correct_override(slot, record);
  // The node that accepted the registration did not know of the undo yet, or runs an earlier version.
  if (slot.live && record.metadata_overrides && is_live(record) && has_outdated_undo(record))
    update_undone(record, records.next_version(record));
  if (!newest(record)) {
    slot.live ? end(slot, std::move(record), Cause::expired) : records.replace_quietly(slot, std::move(record));
    overrides.update(slot);
    forget(slot);
  } else if (is_live(record)) {
    apply_live(slot, std::move(record));
  } else {
    apply_removed(slot, std::move(record));
  }
}

/// Whether the client renewed here after the deletes that the sender of the last full state has forgotten. Renewals
/// before the start of this node do not count: the instance may have been cancelled since.
bool Node::Impl::renewed_since_forgotten(const Slot& slot) const {
  const WallMs renewed_ms = time.trusted().ms() - (time.monotonic() - slot.renewed_here).count() / 1000;
  return slot.renewed_here > began && HybridClock::clock_at(renewed_ms) > full_state.forgotten;
}

/// Takes back a lease that another node evicted although the client renews here. This node writes itself as the home
/// node, because an eviction does not end a lease that has moved since. If the eviction is already forgotten and the
/// client renewed after it, the whole record is written anew. Changes nothing if the client did not renew here in time,
/// or if the record has ended for another reason, too.
void Node::Impl::defend(const Slot& slot, Record& record) {
  if (!applies(Rule::home_defends) || !leases.renewed_in_time(slot)) return;
  Record reclaimed = record;
  if (!record.registration && renewed_since_forgotten(slot)) {
    reclaimed = merge(record, written_anew(slot.entry->record, records.next_version(slot.entry->record)));
    if (!is_reported_status_replaced(slot.entry->record))  // with the version of the override, it would count as such
      reclaimed.registration->version = records.next_version(reclaimed);
  }
  set_home(reclaimed, {records.next_version(reclaimed), settings.origin});
  if (!is_live(reclaimed)) return;
  record = std::move(reclaimed);
  ++counters.defended;
}

void Node::Impl::apply_live(Slot& slot, Record record) {
  const bool was_live = slot.live;
  const Record before = slot.entry->record;
  const bool was_home = leases.is_home(slot);
  if (slot.via_gateway && gateway_of(record).empty()) CrashDetector::calls_directly(slot);
  const Registration& registration = *record.registration;
  if (!was_live || registration.version != before.registration->version) {
    if (was_live) note_registration_elsewhere(slot, registration.payload);
    const bool same_incarnation = was_live && registration.incarnation == before.registration->incarnation;
    const Incarnation dirty = incarnation_of(registration.dirty_ms);
    note_incarnation(
        slot,
        same_incarnation ? std::max({slot.incarnation, registration.incarnation, dirty}) : registration.incarnation,
        registration.dirty_ms);
    // A write that only sets the status keeps what is known about the port. Otherwise it would hide a crash.
    const bool same_port = same_incarnation && record.home.version == before.home.version &&
                           *registration.payload == *before.registration->payload;
    if (!same_port) slot.port = PortState{};
  }
  if (is_unreachable(record)) CrashDetector::port_refuses(slot);
  if (!was_live) revive(slot);
  if (was_live && same_content(before, record)) {
    records.replace_quietly(slot, std::move(record));
  } else {
    Times times = slot.entry->times;
    if (!was_live) times = Times{0, time.wall_ms(), 0, 0, 0};
    const bool registered =
        !was_live || (registration.version != before.registration->version && !is_reported_status_replaced(record));
    const bool crash_uncovered =
        override_value(before) == Status::up && !override_value(record) && is_unreachable(record);
    Cause cause = was_live ? Cause::changed : Cause::registered;
    if (was_live && override_value(before) != override_value(record) && !crash_uncovered)
      cause = override_value(record) ? Cause::drained : Cause::undrained;
    else if (was_live && awaits_first_check(before))
      cause = is_unreachable(record) && !awaits_first_check(record) ? Cause::unreachable : Cause::changed;
    else if (was_live && is_unreachable(before) != is_unreachable(record) && !registered)
      cause = is_unreachable(record) ? Cause::unreachable : Cause::reachable_again;
    else if (was_live && !registered && has_other_drain(before, record))
      cause = Cause::drained;
    records.commit(slot, std::move(record), times, cause, registered ? Action::added : Action::modified);
    follow_write(slot, was_live ? &before : nullptr);
  }
  if (!was_live && override_value(slot.entry->record) &&
      (!before.override_ || before.override_->version != slot.entry->record.override_->version))
    records.report_past(slot, Cause::drained);
  overrides.update(slot);
  if (!was_live || is_checked(before) || slot.entry->record.home.version != before.home.version)
    leases.follow_home(slot);
  if (was_live && was_home && !leases.is_home(slot)) leases.notify_home(slot);
}

/// Whether deltas must list the removal, for readers that knew the instance from another node or from before the start.
bool Node::Impl::left_before_start(const Slot& slot, const Record& record) const {
  if (startup.ready() || !record.registration || !record.tombstone || records.log().has(slot.change)) return false;
  const auto left_ms = static_cast<WallMs>(HybridClock::physical_ms(record.tombstone->version()));
  return time.trusted().ms() - left_ms < std::chrono::milliseconds(settings.change_retention).count();
}

void Node::Impl::apply_removed(Slot& slot, Record record) {
  if (slot.live) {
    const Cause cause = record.tombstone ? record.tombstone->cause() : Cause::expired;
    end(slot, std::move(record), cause);
  } else {
    leases.forget(slot);
    const bool news = record.tombstone && (!slot.entry->record.tombstone ||
                                           written(slot.entry->record.registration) != written(record.registration));
    if (left_before_start(slot, record)) {
      records.end_in_past(slot, std::move(record));
    } else {
      records.replace_quietly(slot, std::move(record));
      if (news) records.report_past(slot, slot.entry->record.tombstone->cause());
    }
    remember_end(slot, settings.tombstone_retention);
  }
}

StateCut Node::Impl::cut() {
  StateCut out;
  out.live = records.catalog().registry_view();
  out.dead = tombstones.entries();
  for (const auto& [key, slot] : overrides.orphaned())
    if (!tombstones.has(*slot)) out.dead.push_back(slot->entry);
  return out;
}

void Node::Impl::restore(const KeyedRecord& item) {
  records.clock().observe(newest(item.record));
  records.clock().own(newest(item.record).clock);
  replication.note_transferred(item.record);
  Slot& slot = records.slot(item.key);
  install(slot, merge(slot.entry->record, item.record));  // a snapshot may have a record in two parts
  // The instance renewed at an earlier boot of this node. If others evicted it meanwhile, this node may take the lease
  // back for as long as it would have lasted.
  if (slot.live && slot.entry->record.home.node.node == settings.origin.node)
    slot.renewed_here = time.monotonic() - settings.away;
}

void Node::Impl::restored(const VersionVector& known, const VersionVector& floors) {
  was_restored = true;
  replication.restore(known, floors);
  records.drop_reports();
  update_startup();
}

AntiEntropy::Store::Repaired Node::Impl::repair(const KeyedRecord& item) {
  if (!newest(item.record)) return {};  // only a faulty peer sends an empty record; its slot would stay for ever
  records.clock().observe(newest(item.record));
  Slot& slot = records.slot(item.key);
  Record merged = merge(slot.entry->record, item.record);
  Repaired out;
  out.here = !same_writes(merged, slot.entry->record);
  const bool more = !same_writes(merged, item.record);
  if (out.here || more) repaired_at = time.running();
  if (out.here) replication.note_transferred(item.record);
  if (out.here && !item.record.registration && override_value(item.record)) got_withheld_override = true;
  install(slot, std::move(merged));
  const Slot* now = more ? records.find(item.key) : nullptr;
  if (now) out.more = KeyedRecord{item.key, now->entry->record};
  return out;
}

bool Node::Impl::comparable(const model::Origin& peer) const {
  const Membership::Member* member = membership.find(peer);
  return startup.ready() && member && member->linked && member->ready && member->known_complete &&
         replication.merged(peer) && member->known.covers(replication.floors());
}

void Node::Impl::compared(const model::Origin& peer, Monotonic since) {
  membership.confirm(peer, since);
  if (tree().tracks_earlier_dialect() || got_withheld_override) send_withheld_overrides(peer);
}

/// A comparison covers only live records. But the peer may also lack an orphaned override that was withheld from it or
/// from its source. Or it has the end of one that this node missed in that way, and sends it back.
void Node::Impl::send_withheld_overrides(const model::Origin& peer) {
  for (const auto& [key, slot] : overrides.orphaned()) {
    const auto reads = [&key = key](Dialect dialect) { return peer::reads_key(dialect, key.service, key.id); };
    if (!reads(membership.dialect(peer)) || (reads(Dialect::ascii_services) && reads(Dialect::unicode_services)))
      continue;
    Record record;
    record.override_ = slot->entry->record.override_;
    outbox.send(peer, peer::Repair{0, {{key, std::move(record)}}, {}});
  }
}

void Node::Impl::corrupt(const Key& key) {
  Slot* slot = records.find(key);
  if (!slot || !slot->live) return;
  leases.forget(*slot);
  checks.end(*slot);
  records.corrupt(*slot);
  overrides.update(*slot);
  slot->unlink();
}

}  // namespace muster::core
