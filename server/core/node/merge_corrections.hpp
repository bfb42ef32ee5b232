#pragma once

#include "server/core/cluster/replication.hpp"
#include "server/core/health/checks.hpp"
#include "server/core/records/records.hpp"

namespace muster::core {

/// Corrects a merged record in which an earlier write has won, or a write is missing. See owner_writes.hpp. Several
/// nodes may do so at once: they write the same content, which needs no further correction.
class MergeCorrections {
 public:
  /// The references must outlive this object.
  MergeCorrections(const Replication& replication, Records& records, const Checks& checks)
      : replication_(replication), records_(records), checks_(checks) {}

  /// `record` is about to replace that of the slot.
  void apply(const Slot& slot, Record& record);

 private:
  void end_rewrite_of_removed(const Slot& slot, Record& record);
  void keep_restarted_lease(const Record& before, Record& record);
  void undo_earlier_cancel(Record& record);
  void end_earlier_life(Record& record);
  void undo_automatic_removal(const Slot& slot, Record& record);

  const Replication& replication_;
  Records& records_;
  const Checks& checks_;
};

}  // namespace muster::core
