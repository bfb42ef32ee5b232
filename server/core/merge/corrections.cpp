#include "server/core/merge/corrections.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "server/core/base/rules.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/core/merge/check_parts.hpp"
#include "server/core/merge/inheritance.hpp"
#include "server/core/merge/patches.hpp"
#include "server/core/values/checked_record.hpp"
#include "server/core/values/failure_facts.hpp"

namespace muster::core {
namespace {

bool was_checked_here(const Record& before) {
  return is_live(before) && is_checked(before);
}

/// An operator drains an instance at node A. Later another ends the drains with that reason at node B, which has none
/// yet and remembers the request. When the two meet, the drain ends, even if the instance has restarted in between.
void apply_remembered_ends(Draft& record, const Record& before) {
  if (before.extensions && end_of_last_life(record) > end_of_last_life(before))
    keep_ends_of_drains(record, before, record.next_version());
  if (override_value(record) && is_ended_by_request(record, *record.override_))
    record.end_override(record.next_version());
}

/// An instance is removed at node A, which later forgets that. Node B has missed it all, and writes a status or a
/// result into the registration. That would register the instance again at A. But A can tell that it once had the
/// original registration, so it removes the instance once more.
void end_rewrite_of_removed(Draft& record, const Record& before, const LocalKnowledge& local) {
  const Version base = base_of_rewrite(record);
  if (!base || !is_live(record) || !local.has_had(base) || !applies(Rule::rewrites_do_not_register)) return;
  if (is_checked(record)) {
    if (!before.registration && !is_dated(record) && local.may_have_forgotten(base))
      record.merge_in(dated_cancel({}, record.next_version(), record.registration->rank, {}));
  } else if (!record.home.version) {
    Record ended;
    ended.tombstone =
        std::make_shared<const Tombstone>(Tombstone{.evicted = record.next_version(), .evicted_home = base});
    record.merge_in(ended);
  }
}

/// An instance deregisters at node A. Later it registers at node B, without an incarnation of its own. B has not heard
/// of the cancel, so it keeps the incarnation, which the cancel fences. When the two meet, the registration is written
/// again with a higher one. Its date shows that it came later, and for a lease, field::restart does.
void undo_earlier_cancel(Draft& record, const Record& before) {
  const Incarnation fence = fenced(record), rank = record.registration->rank;
  if (!record.tombstone || record.registration->incarnation > fence || fence == model::incarnation_max) return;
  Incarnation higher = std::max(rank, fence + 1);
  if (!is_dated(record) || !is_after_cancel(record, registered_version(record))) {
    if (!is_live(before) || is_live(record) || is_checked(before) || rank == model::incarnation_max ||
        field::restart.in(before).version <= record.tombstone->cancelled)
      return;
    record.registration = before.registration;  // the old process may have registered once more as it stopped
    higher = std::max(rank, fence) + 1;
  }
  set_rewrite_version(record, record.next_version());
  record.registration->incarnation = record.registration->rank = higher;
}

/// Whether the instance has registered again at a node that did not know of its cancel, and so still has patches or a
/// status that should have ended with it.
bool has_missed_cancel(const Record& record) {
  if (!record.tombstone || !is_live(record) || !applies(Rule::old_metadata_ends)) return false;
  const Version cancel = record.tombstone->cancelled;
  if (cancel <= end_of_last_life(record) || registered_version(record) < cancel) return false;
  // The cancel was for an older process, if this one had started before it and is not fenced by it.
  const Incarnation started = record.registration->incarnation;
  if (!is_checked(record) && started > record.tombstone->fenced + 1 && started < time_of(cancel)) return false;
  return !keys_patched_before(record, cancel).empty() ||
         (has_status_override(record) && first_set(*unowned_override(record)) < cancel);
}

/// An operator sets a weight or a status. The instance deregisters at node A, and registers again at node B, which has
/// not heard of that. When the two meet, the status, patches, fields and logged checks from before the cancel end. A
/// record that was so `before` stays, since an upgrade must not change weights, or put instances back into service.
void end_earlier_life(Draft& record, const Record& before) {
  if (!has_missed_cancel(record) || !newest(before) || has_missed_cancel(before)) return;
  const Record merged = record;
  const Version version = record.next_version();
  const Tombstone& end = *merged.tombstone;
  if (!heritable_keys(record).empty()) {  // these stay: see Disabling::after_unseen_removal()
    if (const auto keys = keys_patched_before(record, end.cancelled); !keys.empty())
      undo_metadata(record, keys, version);
    return;
  }
  Record next_life;
  next_life.superseded = std::make_shared<const Superseded>(Superseded{{end.fenced, end.cancelled, version}, {}});
  record.merge_in(next_life);
  keep_ends_of_drains(record, merged, version);
  if (has_own_address(merged)) set_own_address(record, true, version);
  if (has_override_of_earlier_life(record)) record.end_override(version);
}

/// Node A cannot reach an instance, and evicts it when its check has failed for long. Meanwhile it passes at node B, or
/// it registers there after the eviction. So B writes `Home` again, which voids an eviction.
void undo_automatic_removal(Draft& record, const Record& before, const LocalKnowledge& local) {
  if (is_live(record) || !record.tombstone->evicted || !applies(Rule::passes_defend)) return;
  const bool has_passed = was_checked_here(before) && local.passed_before_removal(record.tombstone->evicted);
  if (!has_passed && registered_version(record) < record.tombstone->evicted) return;
  Record kept = record;
  set_check_passed(kept, record.next_version());
  const Record& last_seen = has_passed ? before : record;
  if (is_unreachable(last_seen)) set_unreachable(kept, record.next_version(), last_seen.unreachable->reason);
  if (is_live(kept)) record.merge_in(kept);
}

void correct_checks(Draft& record, const Record& before, const LocalKnowledge& local) {
  if (apply_logged_parts(record)) set_rewrite_version(record, record.next_version());
  // Node A lets a TTL run out, or stores a report. Later reports go to node B and change nothing there, so they are not
  // written. When A's result arrives, B writes theirs.
  if (const Record merged = record; was_checked_here(before) && local.apply_later_reports(record))
    rewrite_registration(record, merged, record.next_version());
  if (!is_unreachable(record)) return;
  // A check fails at node A. Meanwhile a caller removes it at node B, so that no run would ever end the failure. Or it
  // has passed at B all the time, and only A was cut off from the instance.
  const CheckTarget target = check_target_of(*record.registration->payload);
  if (target.check.kind != model::CheckKind::unknown &&
      (!can_be_run(target) || (was_checked_here(before) && local.fails_only_behind_partition(record))))
    set_check_passed(record, record.next_version());
}

Record without_drains(Record record) {
  const Version version = newest(record);
  record.override_ = has_status_override(record) ? unowned_override(record) : model::ShownOverride();
  if (has_drain_ledger(record)) DrainLedger().store_in(record, version);
  return record;
}

/// A client renews at node B, and node A evicts its lease behind a partition. When the eviction arrives, B or one of
/// its peers writes `Home` again, which voids it. If A has already forgotten the instance, the whole record is written
/// anew. Nothing changes if the instance was also cancelled.
void take_lease_back(Record& record, const Record& before, LocalKnowledge& local, const VersionSource& versions) {
  const auto home = local.renewing_at(record);
  if (!home || !applies(Rule::home_defends)) return;
  Record kept = record;
  if (!record.registration && local.has_renewed_since_forgotten()) {
    // A node that forgets an instance keeps its drains. So if none has come with the state, they were ended.
    const Version version = versions.after(newest(before));
    Record anew = written_anew(record.override_ ? before : without_drains(before), version);
    keep_times_of_patches(anew, before, version);
    kept = merge(record, anew);
    if (has_owned_drains(before) ||
        !replaced_status(before))  // with the version of the override, it would count as such
      kept.registration->version = versions.after(newest(kept));
  }
  set_home(kept, {versions.after(newest(kept)), *home});
  if (!is_live(kept)) return;
  record = std::move(kept);
  local.count_lease_taken_back();
}

bool has_lost_status_to_void_eviction(const Draft& record, const Record& before) {
  if (!has_status_override(before) || !record.override_ || record.override_->value || !record.tombstone) return false;
  const Override lost = *unowned_override(before), &end = *record.override_;
  return end.version == record.tombstone->evicted && (end.ends == lost.version || end.ends == first_set(lost)) &&
         first_set(lost) >= end_of_last_life(record);
}

void correct_status_override(Draft& record, const Record& before) {
  if (has_lost_status_to_void_eviction(record, before)) {
    // An operator sets a status. Node A evicts the instance, which ends the status, but the client has renewed at node
    // B. B writes the status again, in the place of that end, so that later overrides still win.
    Override lost = *unowned_override(before);
    lost.ends = record.override_->ends;
    record.set_status(lost, record.registration->version == lost.version ? replaced_status(before) : std::nullopt);
  } else if (before.registration && has_override_of_earlier_life(record) && !has_override_of_earlier_life(before)) {
    // An operator sets a status at node A. Later the instance ends and registers again at node B, which does not know
    // the status. It ends when the two meet, but not at an upgrade, which must not put instances back into service.
    record.end_override(record.next_version());
  }
  // An operator sets the status UP at node A, while node B finds that the instance has crashed.
  record.uncover_crash();
}

}  // namespace

/// Whether the instance is live, and in which life, is settled before the parts that end with a life.
Record corrected(Record merged, const Record& before, LocalKnowledge& local, const VersionSource& versions) {
  Record out = Draft::edit(std::move(merged), versions, [&](Draft& record) {
    apply_remembered_ends(record, before);
    if (!record.registration) return;
    end_rewrite_of_removed(record, before, local);
    undo_earlier_cancel(record, before);
    end_earlier_life(record, before);
    inherit_at_merge(record, before);
    if (!is_checked(record)) return;
    undo_automatic_removal(record, before, local);
    if (is_live(record)) correct_checks(record, before, local);
  });
  if (is_live(before) && !is_live(out)) take_lease_back(out, before, local, versions);
  if (!is_live(out)) return out;
  if (out.override_ || has_drain_ledger(out))
    out = Draft::edit(std::move(out), versions, [&](Draft& record) { correct_status_override(record, before); });
  if (has_outdated_patches(out)) correct_patches(out, versions.after(newest(out)));
  return out;
}

bool follows_forgotten_cancel(const Record& ended, const Record& news) {
  if (!ended.metadata_overrides || !is_cancelled(ended) || !news.registration || news.superseded) return false;
  const Version& version = news.registration->version;
  const Version& cancelled = ended.tombstone->cancelled;
  return version == news.home.version && version.origin == cancelled.origin && version > cancelled;
}

bool follows_forgotten_eviction(const Record& ended, const Record& news, std::chrono::milliseconds retention) {
  if (!ended.metadata_overrides || !ended.tombstone || !ended.tombstone->evicted) return false;
  if (!news.registration || news.superseded || news.registration->version != news.home.version) return false;
  return news.registration->version.clock > newest(ended).clock + HybridClock::clock_at(retention.count());
}

bool was_forgotten_before(const Record& ended, const Record& later, std::chrono::milliseconds retention) {
  if (override_value(ended)) return false;
  if (field::heir.in(later).version) return newest(ended) < end_of_last_life(later);
  if (!ended.metadata_overrides || !is_cancelled(ended) || !later.registration || later.superseded) return false;
  return !is_checked(later) && later.registration->incarnation > fenced(ended) &&
         later.registration->version.clock > newest(ended).clock + HybridClock::clock_at(retention.count());
}

Version end_of_drains_in_rollback(const Record& stored) {
  if (!stored.override_ || has_owned_drains(stored) || !DrainLedger::of(stored).has_owners()) return {};
  return first_set(*stored.override_);
}

}  // namespace muster::core
