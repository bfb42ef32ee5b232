#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/core/base/hybrid_clock.hpp"
#include "server/core/base/running_time.hpp"
#include "server/core/catalog/catalog.hpp"
#include "server/core/catalog/change_log.hpp"
#include "server/core/cluster/replication.hpp"
#include "server/core/merge/draft.hpp"
#include "server/core/values/change.hpp"

namespace muster::core {

/// All records of the node, and the only way to change them.
///
/// * Each change of content gets the next revision, one entry in the change log, and one report (`Change`).
/// * Each change of a record is given to replication once, also if readers do not see it.
/// * A new version is later than all versions that this node has created or received.
///
/// It knows when an instance changed, but not why: leases, overrides and tombstones decide that.
class Records {
 public:
  /// Versions start above `clock_mark`. The references must outlive this object.
  Records(model::Origin self, std::uint64_t clock_mark, std::uint64_t seed, const RunningTime& time,
          Replication& replication);

  /// Sets the caller that asks for the changes from now on. Empty if no caller asks for them. This runs at every
  /// heartbeat, so it copies into the memory that `by_` has already.
  void set_by(std::string_view by) { by_ = by; }
  const std::string& by() const { return by_; }

  /// Returns the slot of this instance. Creates an empty one if there is none.
  Slot& slot(const Key& key) { return catalog_.slot(key); }
  Slot* find(const Key& key) const { return catalog_.find(key.service, key.id); }
  const Catalog& catalog() const { return catalog_; }
  std::optional<std::uint64_t> take_changed_endpoint() { return catalog_.take_changed_endpoint(); }
  void drop_views() { catalog_.drop_views(), delta_view_.reset(); }
  void drop_views_of(const Key& key);
  const ChangeLog& log() const { return log_; }
  /// The revision of the last change of content.
  std::uint64_t revision() const { return revision_; }
  const model::Origin& self() const { return self_; }
  HybridClock& clock() { return clock_; }
  const HybridClock& clock() const { return clock_; }
  /// Returns a version for a new write to this record.
  Version next_version(const Record& record) { return clock_.next(time_.trusted().ms(), newest(record)); }
  VersionSource versions() { return {clock_, time_.trusted().ms()}; }
  /// Calls Draft::edit() with the versions of this node. It stores nothing.
  template <class Change>
  Record edited(Record record, const Change& change) {
    return Draft::edit(std::move(record), versions(), change);
  }

  /// Changes the record of an instance that is live after the change. Readers see new content. If the change is a write
  /// of this node, the record gets the two times that all nodes share. `times.registered_ms` is 0 if this node learns
  /// of the instance from a peer or a snapshot.
  void commit(Slot& slot, Record record, Times times, Cause cause, Action action);
  /// Does the same for a change, other than a registration, of an instance that was live before.
  void modify(Slot& slot, Record record, Cause cause) {
    commit(slot, std::move(record), slot.entry->times, cause, Action::modified);
  }
  /// Ends a live instance. Precondition: `record` is not live.
  void end(Slot& slot, Record record, Cause cause);
  /// Installs a record that ended before this node knew the instance. Readers of deltas are told, since they may know
  /// the instance from another node. Precondition: `record` has a registration and a tombstone.
  void end_in_past(Slot& slot, Record record);
  /// Replaces a record without a change that readers see.
  void replace_quietly(Slot& slot, Record record);
  /// Stores a fact that readers do not see. `write` gets a copy of the record, and a new version.
  template <class Write>
  void write_quietly(Slot& slot, const Write& write) {
    Record record = slot.entry->record;
    write(record, next_version(record));
    replace_quietly(slot, std::move(record));
  }
  template <class Value>
  void set_field(Slot& slot, const Field<Value>& which, const std::type_identity_t<std::optional<Value>>& value = {}) {
    write_quietly(slot, [&](Record& record, const Version& version) { which.set(record, version, value); });
  }
  /// Calls modify() if readers see a change, and otherwise replace_quietly(). Precondition: the instance stays live.
  void write(Slot& slot, Record record, Cause cause) {
    if (same_content(slot.entry->record, record))
      replace_quietly(slot, std::move(record));
    else
      modify(slot, std::move(record), cause);
  }
  /// A lease that is ok again ends the presumption that its instance is dead, unless its host is silent.
  void set_lease_state(Slot& slot, LeaseState state, Circumstance circumstance = Circumstance::none);
  /// For an instance that is about to end. It stays presumed dead until then.
  void drop_lease_state(Slot& slot) { catalog_.set_lease_state(slot, LeaseState::ok, slot.lateness.since_s()); }
  /// Keeps the evidence of a verdict. With `is_hidden`, it shows an instance that is UP as DOWN, and the record stays
  /// as it is. Readers are told of the doubt only if the service has a reserve.
  void set_verdict(Slot& slot, std::optional<Evidence> evidence, bool is_hidden, Doubt doubt,
                   Circumstance circumstance);
  /// Lets each reserve begin or cease to be idle, and each instance in a split get its allotment, if changes of other
  /// instances call for that.
  void settle_decisions();
  /// See Catalog::set_portions().
  void set_portions(const std::string& service, std::unique_ptr<Portions> portions);
  void set_silent_own(std::string_view service, std::size_t count) { catalog_.set_silent_own(service, count); }
  void set_most_have_failed(std::string_view service, bool have) { catalog_.set_most_have_failed(service, have); }
  /// Precondition: the instance is live and checked.
  void set_succession(Slot& slot, Succession succession);
  /// Whether a service has lost its last instance that is UP while others are presumed dead, since the last call.
  bool take_emptied() { return std::exchange(emptied_, false); }

  /// Reports something that happened to the instance before this node knew it.
  void report_past(const Slot& slot, Cause cause);
  /// Reports that another host at `place` uses the same id.
  void report_conflict(const Slot& slot, const std::string& place);
  /// See Node::report_unseen_changes().
  void report_unseen_changes() { reports_unseen_ = true; }
  /// Reports that the check of a live instance has stopped or begun to respond, as `node` has found.
  void report_check(const Slot& slot, Circumstance circumstance, std::uint64_t node);
  /// The reports that have not been taken yet.
  const std::vector<Change>& changes() const { return changes_; }
  /// Returns the reports since the last call, in order.
  std::vector<Change> take_changes() { return std::exchange(changes_, {}); }
  /// Call it after the start: restored records did not change now. What happened in the past is still reported.
  /// It skips the first `kept` reports, and returns how many are left.
  std::size_t drop_reports(std::size_t kept = 0) {
    const auto first = changes_.begin() + static_cast<std::ptrdiff_t>(kept);
    changes_.erase(std::remove_if(first, changes_.end(), [](const Change& change) { return !change.past; }),
                   changes_.end());
    return changes_.size();
  }

  /// Forgets the whole record, except an override that is still set. This node then no longer knows that the instance
  /// was deleted. May destroy the slot. Precondition: the instance is not live, and self-preservation does not count
  /// it.
  void forget(Slot& slot);
  /// Forgets all of the record but its bare_removal().
  void forget_instance(Slot& slot);
  /// Drops old changes from the log, and slots that nothing needs any more.
  void trim_log(Monotonic retention, std::size_t length_max);
  /// Does the same for the change with this revision and all earlier ones, however new they are.
  void drop_changes_until(std::uint64_t revision);

  /// Returns what changed lately. Precondition: the log is complete.
  DeltaViewPtr delta_view();
  /// Returns a delta view if the log has dropped changes early. It lists all live instances after `ended`.
  DeltaViewPtr delta_view_of_all(std::vector<EntryPtr> ended) const;

  /// From now on, collects each change of a record that is durable, deregistered or has a failure, or was so before,
  /// and each change of the data or the status that an instance has registered.
  void track_unsaved() { tracks_unsaved_ = true; }
  /// Their latest entries. The caller removes those that it saves.
  std::map<Key, EntryPtr>& unsaved() { return unsaved_; }

  /// Loses the record, as a fault would.
  void corrupt(Slot& slot);

 private:
  void publish(Slot& slot, Record record, Times times, Cause cause, Action action, std::uint32_t presumed_dead_s,
               bool past = false);
  void publish_decision(Slot& slot, Cause cause, Circumstance circumstance, std::uint32_t presumed_dead_s = 0);
  void publish_allotments(std::vector<Slot*> slots);
  void settle_allotments();
  Change& report(const Slot& slot, Cause cause, const std::string& by, EntryPtr earlier = nullptr);
  void report_drain_of_absent(const Slot& slot, const Record& before);
  void store(Slot& slot, Record record, bool live);
  void replace(Slot& slot, EntryPtr entry, bool live);
  bool is_own_write(const Version& version) const;
  void date_own_writes(const Slot& slot, Record& record) const;
  void settle_times(Record& record, Times& times) const;
  void drop_if_empty(Slot& slot);
  void change_dropped(Service& service, const EntryPtr& entry);

  model::Origin self_;
  const RunningTime& time_;
  Replication& replication_;
  Catalog catalog_;
  ChangeLog log_;
  HybridClock clock_;
  std::uint64_t revision_ = 0;
  bool emptied_ = false;
  bool reports_unseen_ = false;
  bool tracks_unsaved_ = false;
  std::map<Key, EntryPtr> unsaved_;
  std::string by_;
  std::vector<Change> changes_;
  DeltaViewPtr delta_view_;  ///< null if the change log has changed since it was built
};

}  // namespace muster::core
