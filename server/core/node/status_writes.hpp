#pragma once

#include <optional>

#include "server/core/base/running_time.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/health/failure_detector.hpp"
#include "server/core/records/overrides.hpp"
#include "server/core/records/records.hpp"

namespace muster::core {

/// Sets and removes overrides of the kind `status`. status_rules.hpp says how they are stored.
class StatusWrites {
 public:
  /// The references must outlive this object.
  StatusWrites(const Settings& settings, Records& records, Overrides& overrides, FailureDetector& detector,
               const RunningTime& time)
      : settings_(settings), records_(records), overrides_(overrides), detector_(detector), time_(time) {}

  Result override_status(Slot& slot, const SetOverride& command, Override override_, const Caller* caller);
  /// Without a status in the command, the reported one shows again. If that is lost, the status is UNKNOWN: the next
  /// heartbeat then makes the client register again.
  void clear_status_override(Slot& slot, const ClearOverride& command);
  /// A drain is about to replace the override. If that had also set the reported status to OUT_OF_SERVICE, the instance
  /// would stay so after the drain, with no override left to remove.
  void prepare_drain(Slot& slot);
  /// The instance itself has reported the status that is stored. So that no longer counts as replaced.
  void confirm_reported_status(Slot& slot);

 private:
  void write_status(Slot& slot, Override override_, std::optional<Status> reported);
  void repeat_status(Slot& slot);

  const Settings& settings_;
  Records& records_;
  Overrides& overrides_;
  FailureDetector& detector_;
  const RunningTime& time_;
};

}  // namespace muster::core
