#include "server/core/records/records.hpp"

#include <algorithm>
#include <utility>

#include "server/core/base/rules.hpp"
#include "server/core/catalog/reserves.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/core/encoding/stored_requests.hpp"
#include "server/core/values/failure_facts.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::core {

Records::Records(model::Origin self, std::uint64_t clock_mark, std::uint64_t seed, const RunningTime& time,
                 Replication& replication)
    : self_(self), time_(time), replication_(replication), catalog_(seed), clock_(self) {
  if (applies(Rule::clock_mark)) clock_.observe({clock_mark, self});
  clock_.own(clock_mark);
  clock_.own(HybridClock::clock_at(time.wall_ms()));
}

void Records::commit(Slot& slot, Record record, Times times, Cause cause, Action action) {
  date_own_writes(slot, record);
  times.updated_ms = times.registered_ms == 0 ? time_of_content(record, time_.wall_ms()) : time_.wall_ms();
  settle_times(record, times);
  const bool stays_presumed_dead = slot.live && slot.entry->presumed_dead() && visible_status(record) == Status::up &&
                                   record.home.version == slot.entry->record.home.version;
  publish(slot, std::move(record), times, cause, action, stays_presumed_dead ? slot.entry->presumed_dead_s : 0);
  replication_.written(*slot.entry, by_);
}

void Records::end(Slot& slot, Record record, Cause cause) {
  date_own_writes(slot, record);
  slot.evidence.reset();
  catalog_.set_doubt(slot, Doubt::none);
  Times times = slot.entry->times;
  times.evicted_ms = times.updated_ms = time_.wall_ms();
  times.renewed_ms = slot.lease.renewed_ms();
  // Readers are shown the last content, even if the record does not keep it.
  const Record& before = slot.entry->record;
  const bool override_ends = override_value(before) && !override_value(record);
  Record shown = record.registration ? record : before;
  if (override_ends) shown.override_ = before.override_;
  publish(slot, std::move(shown), times, cause, Action::deleted, 0);
  if (!record.registration || override_ends) store(slot, std::move(record), false);
  replication_.written(*slot.entry, by_);
}

void Records::end_in_past(Slot& slot, Record record) {
  const Cause cause = record.tombstone->cause();
  const EntryPtr before = slot.entry;
  publish(slot, std::move(record), slot.entry->times, cause, Action::deleted, 0, /*past=*/true);
  report_drain_of_absent(slot, before->record);
  replication_.written(*slot.entry, by_);
}

void Records::replace_quietly(Slot& slot, Record record) {
  if (slot.live) date_own_writes(slot, record);
  const EntryPtr absent = slot.live ? nullptr : slot.entry;
  store(slot, std::move(record), slot.live);
  if (absent) report_drain_of_absent(slot, absent->record);
  replication_.written(*slot.entry, by_);
}

void Records::set_lease_state(Slot& slot, LeaseState state, Circumstance circumstance) {
  catalog_.set_lease_state(slot, state, static_cast<std::uint32_t>(time_.wall_ms() / 1000));
  if (state == LeaseState::ok && slot.evidence != Evidence::host_silent)
    set_verdict(slot, std::nullopt, /*is_hidden=*/false, Doubt::none, circumstance);
}

void Records::set_verdict(Slot& slot, std::optional<Evidence> evidence, bool is_hidden, Doubt doubt,
                          Circumstance circumstance) {
  if (!slot.live) return;
  const bool is_doubt_new = slot.lateness.doubt() != doubt || !evidence;
  slot.evidence = evidence;
  catalog_.set_doubt(slot, doubt);
  if (slot.entry->presumed_dead() != is_hidden) {
    const auto now_s = static_cast<std::uint32_t>(std::max<WallMs>(time_.wall_ms() / 1000, 1));
    publish_decision(slot, is_hidden ? Cause::unreachable : Cause::reachable_again, circumstance,
                     is_hidden ? now_s : 0);
  }
  if (!is_doubt_new || !slot.entry->is_up_or_idle()) return;
  if (const Doubt shown = doubt_to_show(slot); shown != slot.entry->standing.doubt)
    publish_decision(slot, Cause::changed, shown == Doubt::none ? Circumstance::undoubted : Circumstance::doubted);
}

/// A split that drains instances may call for a reserve, and a reserve in use changes the weights.
void Records::settle_decisions() {
  settle_allotments();
  if (!catalog_.has_changed_standings()) return;
  for (auto slots = take_unsettled_reserves(catalog_); !slots.empty(); slots = take_unsettled_reserves(catalog_)) {
    for (Slot* slot : slots) {
      const bool was_idle = slot->entry->standing.is_idle;
      publish_decision(*slot, Cause::changed, was_idle ? Circumstance::reserve_needed : Circumstance::reserve_idle);
    }
  }
  settle_allotments();
}

void Records::set_portions(const std::string& service, std::unique_ptr<Portions> portions) {
  publish_allotments(catalog_.set_portions(service, std::move(portions)));
}

void Records::settle_allotments() {
  for (auto slots = catalog_.take_unsettled_allotments(); !slots.empty(); slots = catalog_.take_unsettled_allotments())
    publish_allotments(slots);
}

/// Those that were drained come first, so that the service keeps instances that are UP in a switch of versions.
void Records::publish_allotments(std::vector<Slot*> slots) {
  std::ranges::stable_partition(slots, [](const Slot* slot) { return slot->entry->is_drained_by_split(); });
  for (Slot* slot : slots) publish_decision(*slot, Cause::changed, Circumstance::split, slot->entry->presumed_dead_s);
}

/// Publishes a change that this node has decided for itself, and that leaves the record as it is.
void Records::publish_decision(Slot& slot, Cause cause, Circumstance circumstance, std::uint32_t presumed_dead_s) {
  publish(slot, slot.entry->record, slot.entry->times, cause, Action::modified, presumed_dead_s);
  Change& change = changes_.back();
  if (cause == Cause::changed) change.by.clear();
  change.node = self_.node;
  change.boot = change.clock = 0;
  change.circumstance = circumstance;
  change.at_ms = time_.wall_ms();
}

void Records::drop_views_of(const Key& key) {
  if (Slot* slot = find(key); slot != nullptr && slot->live) catalog_.replace(*slot, slot->entry, /*live=*/true);
}

void Records::set_succession(Slot& slot, Succession succession) {
  auto entry = std::make_shared<Entry>(*slot.entry);
  entry->succession = succession;
  catalog_.replace(slot, std::move(entry), /*live=*/true);
}

void Records::publish(Slot& slot, Record record, Times times, Cause cause, Action action, std::uint32_t presumed_dead_s,
                      bool past) {
  auto entry = std::make_shared<Entry>();
  entry->service = slot.service->name;
  entry->id = slot.entry->id;
  entry->record = std::move(record);
  entry->times = times;
  entry->action = action;
  entry->presumed_dead_s = presumed_dead_s;
  if (entry->presumed_dead())
    entry->had_silent_host =
        slot.entry->presumed_dead() ? slot.entry->had_silent_host : slot.evidence == Evidence::host_silent;
  entry->visible = entry->presumed_dead() ? Status::down : visible_status(entry->record);
  const bool live = action != Action::deleted;
  if (live && is_checked(entry->record)) entry->succession = slot.entry->succession;
  if (live && slot.service->portions != nullptr) slot.service->portions->allot(*entry);
  if (live) set_standing(catalog_, slot, *entry);

  EntryPtr earlier = slot.live ? slot.entry : nullptr;
  const std::size_t services = catalog_.live_services();
  const auto old_status = slot.live ? std::optional(slot.entry->visible) : std::nullopt;
  replace(slot, entry, live);
  catalog_.changed(*slot.service, ++revision_);
  if (slot.service->presumed_dead > 0 && slot.service->up() == 0) emptied_ = true;
  log_.append(slot, cause, entry, {time_.awake(), time_.running()}, revision_);
  delta_view_.reset();
  Change& change = report(slot, cause, by_, std::move(earlier));
  change.revision = revision_;
  change.past = past;
  change.alters_service_names = services != catalog_.live_services();
  if (!past) change.old_status = old_status;
}

/// Reports what has just happened to the instance. If it is not live, the old status is the last one of its record.
Change& Records::report(const Slot& slot, Cause cause, const std::string& by, EntryPtr earlier) {
  Change& change = changes_.emplace_back(describe(cause, slot.entry, std::move(earlier), by, time_.wall_ms()));
  if (slot.live)
    change.new_status = slot.entry->visible;
  else if (slot.entry->record.registration)
    change.old_status = visible_status(slot.entry->record);
  change.service_empty = slot.service->size == 0;
  return change;
}

void Records::store(Slot& slot, Record record, bool live) {
  auto entry = std::make_shared<Entry>(*slot.entry);
  if (live)
    settle_times(record, entry->times);
  else
    entry->action = Action::deleted;
  entry->record = std::move(record);
  replace(slot, std::move(entry), live);
}

void Records::replace(Slot& slot, EntryPtr entry, bool live) {
  const auto is_stored = [](const Record& record) {
    return is_durable(record) || is_deregistered(record) || (record.registration && is_unreachable(record)) ||
           (record.extensions && record.registration && last_failure(record));
  };
  // A heartbeat need not say which registration it renews, so it would keep the older one of a snapshot alive for good.
  const auto changes_registration = [&before = slot.entry->record.registration, &after = entry->record.registration] {
    if (!before || !after || !before->payload || !after->payload) return false;
    return before->reported != after->reported ||
           (before->payload != after->payload && *before->payload != *after->payload);
  };
  if (tracks_unsaved_ && (is_stored(entry->record) || is_stored(slot.entry->record) || changes_registration())) {
    if (newest(entry->record))
      unsaved_[entry->key()] = entry;
    else
      unsaved_.erase(entry->key());
  }
  catalog_.replace(slot, std::move(entry), live);
}

/// Whether this node is writing this version now.
bool Records::is_own_write(const Version& version) const {
  return version.origin == self_ && version.clock > replication_.written_until();
}

void Records::date_own_writes(const Slot& slot, Record& record) const {
  if (!is_own_write(newest(record))) return;
  date_writes(record, slot.entry->record, replication_.written_until(), time_.wall_ms());
  // Each registration of a lease also writes its home node.
  if (record.registration && record.registration->version > record.home.version && !is_checked(record) &&
      is_own_write(record.registration->version))
    field::rewrite_of.set(record, record.registration->version, record.home.version);
}

/// Makes the times of a live instance and its record agree. After a write of this node, `times` wins.
void Records::settle_times(Record& record, Times& times) const {
  const Version last = newest(record);
  if (times.registered_ms == 0 || !is_own_write(last)) return read_times(record, times);
  if (times.up_since_ms == 0 && visible_status(record) == Status::up)
    times.up_since_ms = time_of_own_write(last, time_.wall_ms());
  write_times(record, times, last);
}

void Records::report_past(const Slot& slot, Cause cause) {
  Change& change = report(slot, cause, by_);
  change.past = true;
  if (cause != Cause::drained) return;
  Record before = slot.entry->record;
  before.override_.reset();
  change.old_status = visible_status(before);
}

void Records::report_conflict(const Slot& slot, const std::string& place) {
  Change& change = report(slot, Cause::conflict, place);
  change.node = self_.node;
  change.old_status = change.new_status;
}

void Records::report_check(const Slot& slot, Circumstance circumstance, std::uint64_t node) {
  if (!reports_unseen_) return;
  Change& change = report(slot, Cause::changed, {});
  change.circumstance = circumstance;
  change.node = node;
  change.boot = change.clock = 0;
  change.at_ms = time_.wall_ms();
  change.old_status = change.new_status;
}

void Records::report_drain_of_absent(const Slot& slot, const Record& before) {
  const Record& record = slot.entry->record;
  if (!reports_unseen_ || !record.override_ || same_override(before, record)) return;
  if (record.tombstone && record.override_->version <= record.tombstone->version()) return;  // it was not absent then
  if (DrainedMachine::of(slot.key())) return;
  Change& change = report(slot, cause_of_override(before, record), by_);
  change.circumstance = Circumstance::absent;
  change.old_status.reset();
}

void Records::forget(Slot& slot) {
  replication_.forgot(slot.entry->record);
  store(slot, only_overrides(slot.entry->record), false);
  drop_if_empty(slot);
}

void Records::forget_instance(Slot& slot) {
  replication_.forgot(slot.entry->record);
  store(slot, bare_removal(slot.entry->record), false);
}

void Records::drop_if_empty(Slot& slot) {
  if (slot.live || newest(slot.entry->record)) return;  // the rest of the record will be forgotten later
  // The slot refers to its last change in the log. If it were dropped earlier, a delta could list a new instance with
  // the same key twice.
  if (!log_.has(slot.change)) catalog_.forget(slot);
}

void Records::trim_log(Monotonic retention, std::size_t length_max) {
  // Readers that gave up during a long pause return late. They may not notice that they have missed changes.
  const RunningTime::Pause pause = time_.last_long_pause();
  if (pause.length > retention && time_.running() < pause.end + 2 * retention) retention *= 2;
  const ChangeLog::Moment now{time_.awake(), time_.running()};
  log_.trim(now, retention, length_max,
            [this](Service& service, const EntryPtr& entry) { change_dropped(service, entry); });
}

void Records::drop_changes_until(std::uint64_t revision) {
  log_.drop_until(revision, {time_.awake(), time_.running()},
                  [this](Service& service, const EntryPtr& entry) { change_dropped(service, entry); });
}

void Records::change_dropped(Service& service, const EntryPtr& entry) {
  delta_view_.reset();
  if (Slot* slot = entry ? catalog_.find(*service.name, entry->id) : nullptr)
    drop_if_empty(*slot);
  else
    catalog_.drop_if_unused(service);
}

DeltaViewPtr Records::delta_view() {
  if (!delta_view_ || delta_view_->registry != catalog_.registry_view())
    delta_view_ = catalog_.delta_view(log_.latest());
  return delta_view_;
}

DeltaViewPtr Records::delta_view_of_all(std::vector<EntryPtr> ended) const {
  for (const SegmentPtr& segment : catalog_.registry_view()->segments)
    ended.insert(ended.end(), segment->entries.begin(), segment->entries.end());
  return catalog_.delta_view(std::move(ended));
}

void Records::corrupt(Slot& slot) {
  store(slot, {}, false);
}

}  // namespace muster::core
