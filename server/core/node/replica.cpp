#include "server/core/node/replica.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "server/core/base/guesses.hpp"
#include "server/core/base/rules.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/core/merge/corrections.hpp"
#include "server/core/values/failure_facts.hpp"
#include "server/core/values/gateway.hpp"
#include "server/core/values/record.hpp"
#include "server/core/values/status_rules.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::core {
namespace {

Version written(const std::optional<Registration>& registration) {
  return registration ? registration->version : Version{};
}

bool has_other_drain(const Record& before, const Record& record) {
  return override_value(before) && override_value(record) && !record.override_->ends_with_cancel &&
         before.override_->version != record.override_->version;
}

bool has_other_summary(const Record& before, const Record& record) {
  return has_owned_drains(before) && (!has_owned_drains(record) || !same_summary(*before.override_, *record.override_));
}

/// Restarts of 0.3.0 leave the versions minutes ahead. Returns to where HybridClock::pass_time() has since brought the
/// clocks of the nodes that kept running, or zero. A greater lead is that of a wrong clock, which says nothing about
/// the time since.
Version resumed_version(const Record& record, WallMs now_ms) {
  constexpr WallMs lead_max_ms = 600'000;
  const Version last = newest(record);
  const WallMs written_ms = time_of_write(record, last), half_age_ms = (now_ms - written_ms) / 2;
  const WallMs lead_ms = static_cast<WallMs>(time_of(last)) - written_ms;
  if (lead_ms > lead_max_ms || lead_ms <= half_age_ms) return {};
  return {last.clock + HybridClock::clock_at(half_age_ms), last.origin};
}

}  // namespace

class Replica::KnowledgeOfSlot final : public LocalKnowledge {
 public:
  KnowledgeOfSlot(Replica& node, const Slot& slot) : node_(node), slot_(slot) {}

  bool has_had(const Version& write) const override { return node_.replication_.known().covers(write); }
  bool may_have_forgotten(const Version& write) const override { return node_.replication_.floors().covers(write); }

  /// A linked peer counts too, since the eviction may reach this node first when a long partition ends. Taking a lease
  /// back looks like a sign of life, so it is not done for one that has crashed or whose host is silent.
  std::optional<model::Origin> renewing_at(const Record& ended) const override {
    if (is_unreachable(slot_.entry->record) || slot_.evidence == Evidence::host_silent) return std::nullopt;
    if (node_.leases_.renewed_in_time(slot_)) {
      const bool runs = node_.leases_.has_renewed_since_start(slot_) ||
                        (!(ended.registration && last_failure(ended)) && applies(Guess::taken_back_at_start));
      return runs ? std::optional(node_.settings_.origin) : std::nullopt;
    }
    const model::Origin& home = slot_.entry->record.home.node;
    const model::Origin& remover = ended.tombstone ? ended.tombstone->evicted.origin : node_.full_state_.sender;
    return node_.leases_.is_renewed_at_peer(slot_) && remover.node != home.node ? std::optional(home) : std::nullopt;
  }

  /// Renewals before the start of this node do not count: the instance may have been cancelled since.
  bool has_renewed_since_forgotten() const override {
    Monotonic age = node_.time_.monotonic() - slot_.lease.renewed_here();
    if (node_.leases_.is_renewed_at_peer(slot_))
      age = std::min<Monotonic>(age, std::chrono::seconds(slot_.entry->record.registration->lease.duration_s));
    else if (!node_.leases_.has_renewed_since_start(slot_))
      return false;
    return HybridClock::clock_at(node_.time_.trusted().ms() - age.count() / 1000) > node_.full_state_.forgotten;
  }
  void count_lease_taken_back() override { ++node_.defended_; }

  bool passed_before_removal(const Version& removal) const override {
    return node_.checks_.passed_before_removal(slot_, removal);
  }
  bool apply_later_reports(Record& merged) const override { return node_.checks_.apply_later_reports(slot_, merged); }
  bool fails_only_behind_partition(const Record& merged) const override {
    return node_.checks_.fails_only_behind_partition(slot_, merged);
  }

 private:
  Replica& node_;
  const Slot& slot_;
};

void Replica::restore(const KeyedRecord& item) {
  if (const auto fact = fact_from_cancel(item)) return restore(*fact);
  records_.clock().observe(newest(item.record));
  records_.clock().own(newest(item.record).clock);
  if (item.record.extensions) records_.clock().observe(resumed_version(item.record, time_.wall_ms()));
  replication_.note_transferred(item.record);
  if (Slot* old = is_durable(item.record) || field::heir.in(item.record).version ? records_.find(item.key) : nullptr;
      old != nullptr && !old->live &&
      was_forgotten_before(old->entry->record, item.record, settings_.tombstone_retention))
    lifecycle_.forget(*old);
  Slot& slot = records_.slot(item.key);
  install(slot, slot.entry->record, item.record);  // a snapshot may have a record in two parts
  if (slot.live && is_checked(slot.entry->record)) checks_.restored(slot);
  if (const Version end = end_of_drains_in_rollback(item.record))
    overrides_.write(slot, [&](Draft& record) { record.end_owned_drains_before(end); });
  // The instance renewed at an earlier boot of this node. If others evicted it meanwhile, this node may take the lease
  // back for as long as it would have lasted.
  if (slot.live && slot.entry->record.home.node.node == settings_.origin.node) leases_.restore(slot, settings_.away);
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
  detector_.ended(*slot);
  records_.corrupt(*slot);
  overrides_.update(*slot);
  slot->unlink();
}

void Replica::apply(const KeyedRecord& item, const std::string& by) {
  if (const auto fact = fact_from_cancel(item)) return apply(*fact, by);
  records_.clock().observe(newest(item.record));
  const auto news = unknown_part(item.record);
  if (!news) return;
  Slot* found = &records_.slot(item.key);
  const Record& own = found->entry->record;
  if (!found->live && (follows_forgotten_cancel(own, *news) ||
                       (!startup_.ready() && follows_forgotten_eviction(own, *news, settings_.tombstone_retention)))) {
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
  facts_.for_each_slot([&](const Slot& slot) { dead.add(slot.entry); });
  for (const auto* absent : {&overrides_.orphaned(), &overrides_.of_hosts()})
    for (const auto& [key, slot] : *absent)
      if (!tombstones_.has(*slot)) dead.add(slot->entry);
  return {live.share(), dead.share()};
}

void Replica::begin_full_state(const model::Origin& peer, const VersionVector& floors) {
  ++full_state_.number;
  full_state_.sender = peer;
  full_state_.forgotten = 0;
  for (const auto& [origin, clock] : floors.clocks()) full_state_.forgotten = std::max(full_state_.forgotten, clock);
}

void Replica::apply_full_state(const KeyedRecord& item, const VersionVector& cover) {
  if (const auto fact = fact_from_cancel(item)) return apply_full_state(*fact, cover);
  records_.clock().observe(newest(item.record));
  const auto news = unknown_part(item.record);
  Slot* found = records_.find(item.key);
  if (!found && !news) return;
  Slot& slot = found ? *found : records_.slot(item.key);
  slot.full_state = full_state_.number;
  const Record kept = still_there(slot.entry->record, item.record, cover, deleted_until()).value_or(Record{});
  install(slot, kept, news.value_or(Record{}));
}

void Replica::end_full_state(const VersionVector& cover) {
  if (!applies(Rule::full_state_drops)) return;
  const auto missing = [&](const Slot& slot) {
    return slot.full_state != full_state_.number && !written_after(slot.entry->record, cover, deleted_until());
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

/// Replaces the record of a slot, live or not, with the merge of these two. Removes the slot if nothing is left of it.
void Replica::install(Slot& slot, const Record& own, const Record& news) {
  Record record = Draft::merge_with_drains(own, news, records_.versions());
  if (same_writes(record, slot.entry->record)) return;
  if (is_fact(record) || is_fact(slot.entry->record)) return facts_.install(slot, std::move(record));
  if (fenced(record) > fenced(slot.entry->record)) slot.claims.note_cancel(time_.running());
  KnowledgeOfSlot local(*this, slot);
  record = corrected(std::move(record), slot.entry->record, local, records_.versions());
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

void Replica::apply_live(Slot& slot, Record record) {
  const bool was_live = slot.live;
  const Record before = slot.entry->record;
  const bool was_home = leases_.is_home(slot);
  if (slot.via_gateway && gateway_of(record).empty()) detector_.registered(slot);
  const Registration& registration = *record.registration;
  if (!was_live || registration.version != before.registration->version) {
    if (was_live)
      slot.other_hosts.note_registration_elsewhere({before.registration->payload, slot.claims.dirty_ms()},
                                                   registration.payload);
    const bool same_incarnation = was_live && registration.incarnation == before.registration->incarnation;
    const Incarnation dirty = incarnation_of(registration.dirty_ms);
    slot.claims.note_registration(same_incarnation
                                      ? std::max({slot.claims.incarnation(), registration.incarnation, dirty})
                                      : registration.incarnation,
                                  registration.dirty_ms, time_.running());
    // A write that only sets the status keeps what is known about the port. Otherwise it would hide a crash.
    const bool same_port = same_incarnation && record.home.version == before.home.version &&
                           *registration.payload == *before.registration->payload;
    if (!same_port) detector_.registered(slot);
  }
  if (!was_live) lifecycle_.revive(slot);
  if (was_live && same_content(before, record)) {
    records_.replace_quietly(slot, std::move(record));
  } else {
    Times times = slot.entry->times;
    if (!was_live) times = Times{0, time_.wall_ms(), 0, 0, 0};
    const bool registered =
        !was_live || (registration.version != before.registration->version && !replaced_status(record));
    const bool crash_uncovered =
        override_value(before) == Status::up && !override_value(record) && is_unreachable(record);
    Cause cause = was_live ? Cause::changed : Cause::registered;
    if (was_live && !registered && has_other_summary(before, record))
      cause = cause_of_override(before, record);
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
  const auto left_ms = static_cast<WallMs>(time_of(record.tombstone->version()));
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

}  // namespace muster::core
