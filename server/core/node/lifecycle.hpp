#pragma once

#include <cstddef>

#include "server/core/base/running_time.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/health/checks.hpp"
#include "server/core/health/failure_detector.hpp"
#include "server/core/leases/leases.hpp"
#include "server/core/node/memory_budget.hpp"
#include "server/core/records/overrides.hpp"
#include "server/core/records/records.hpp"
#include "server/core/records/tombstones.hpp"

namespace muster::core {

/// Tells the parts of a node, in the right order, that an instance has begun, changed or ended. Both the commands of
/// clients and the records of peers go through it.
class Lifecycle {
 public:
  /// The references must outlive this object.
  Lifecycle(const Settings& settings, const RunningTime& time, Records& records, Leases& leases, Overrides& overrides,
            Tombstones& tombstones, FailureDetector& detector, Checks& checks, MemoryBudget& budget)
      : settings_(settings),
        time_(time),
        records_(records),
        leases_(leases),
        overrides_(overrides),
        tombstones_(tombstones),
        detector_(detector),
        checks_(checks),
        budget_(budget) {}

  /// The instance registers again after its end. Call it before the record is replaced.
  void revive(Slot& slot);
  /// Call it after the content of a live instance has changed. `before` is null if it was not live.
  void follow_write(Slot& slot, const Record* before);
  void evict(Slot& slot, Cause cause);
  /// Unless it `bars` them, processes that the instance had replaced may return: see replacement.hpp.
  void remove(Slot& slot, const Tombstone& tombstone, bool via_gateway, bool bars);
  /// Cancels all that was registered until now, or until Cancel::as_of_ms, at any node. The instance need not be live.
  void cancel_by_time(Slot& slot, const Cancel& command);
  /// See UndoCancel. Returns false if there is nothing to undo.
  bool undo_cancel(Slot& slot);
  /// Ends a live instance. Precondition: `record` is not live.
  void end(Slot& slot, Record record, Cause cause);
  /// Remembers a record that has ended, or that changed after its end. The node checks it again after `span`.
  void remember_end(Slot& slot, Monotonic span);
  /// An orphaned override may have outlived its tombstone. If it ends, its end must be remembered like a delete.
  void keep_end_of_override(Slot& slot);
  /// Forgets a record that has ended. May destroy the slot.
  void forget(Slot& slot);
  /// Does the same, unless the record can be archived.
  void archive_or_forget(Slot& slot);
  /// Keeps the tombstones within their limits. May destroy slots.
  void trim_tombstones();
  std::size_t archived() const { return tombstones_.archived(); }

 private:
  void end_and_settle_override(Slot& slot, Record record, const Tombstone& tombstone);
  void shrink_for_archive(Slot& slot);
  void free_ended_records();

  const Settings& settings_;
  const RunningTime& time_;
  Records& records_;
  Leases& leases_;
  Overrides& overrides_;
  Tombstones& tombstones_;
  FailureDetector& detector_;
  Checks& checks_;
  MemoryBudget& budget_;
};

}  // namespace muster::core
