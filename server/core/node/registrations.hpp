#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/core/base/running_time.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/health/checks.hpp"
#include "server/core/health/failure_detector.hpp"
#include "server/core/leases/leases.hpp"
#include "server/core/node/lifecycle.hpp"
#include "server/core/node/outcome.hpp"
#include "server/core/node/spare_room.hpp"
#include "server/core/node/status_writes.hpp"
#include "server/core/records/host_drains.hpp"
#include "server/core/records/overrides.hpp"
#include "server/core/records/records.hpp"

namespace muster::core {

/// Executes registrations, and notes from where an instance renews. A caller may be null.
class Registrations {
 public:
  /// The references must outlive this object.
  Registrations(const Settings& settings, const RunningTime& time, const Membership& membership, Records& records,
                Leases& leases, Overrides& overrides, FailureDetector& detector, Checks& checks, Lifecycle& lifecycle,
                StatusWrites& status_writes, MemoryBudget& budget, const SpareRoom& spare_room,
                const Tombstones& tombstones, const HostDrains& host_drains)
      : settings_(settings),
        time_(time),
        membership_(membership),
        records_(records),
        leases_(leases),
        overrides_(overrides),
        detector_(detector),
        checks_(checks),
        lifecycle_(lifecycle),
        status_writes_(status_writes),
        budget_(budget),
        spare_room_(spare_room),
        tombstones_(tombstones),
        host_drains_(host_drains) {}

  Outcome execute(const Register& command, const Caller* caller);
  /// Whether it repeats a checked instance only to set its override and its status at once. `slot` may be null.
  static bool only_sets_status(const Register& command, const Slot* slot);
  /// Notes through whom a live instance has just renewed. Call it before the crash detector learns of the renewal.
  void note_gateway(Slot& slot, const Caller* caller);
  /// Reports once that another host at `place` uses the same id. An empty place is ignored.
  void report_conflict(Slot& slot, const std::string& place);
  /// How many registrations were accepted, including those that changed nothing.
  std::uint64_t accepted() const { return accepted_; }

 private:
  Outcome answer(Result result, const Slot& slot) const { return outcome_with_state(result, slot, leases_, time_); }
  std::optional<Result> refusal(const Register& command, Slot* slot) const;
  std::optional<std::string> limit_for(const Key& key, const Slot* slot) const;
  bool has_memory_for(const Register& command, const Slot* slot);
  void renew_old_registration(const Register& command, Slot& slot);
  bool only_renews(const Register& command, const Slot& slot, const model::LeaseTerms& terms) const;
  void repeat_checked(const Register& command, Slot& slot, const Caller* caller);
  void add_facts_for_succession(const Register& command, Record& record, const Slot& slot, const Caller* caller) const;
  void note_when_service_appeared(Record& record, const Slot& slot) const;
  bool returns_to_port(const Register& command, const Slot& slot, const Endpoints& endpoints) const;
  Outcome set_status_and_override(const Register& command, Slot& slot);
  Outcome edit_checks(const Register& command, Slot* slot);
  bool may_be_restart(const Register& command, const Slot& slot, const Caller* caller) const;
  void repeat_lease(const Register& command, Slot& slot);
  Incarnation incarnation_for(const Register& command, const Slot& slot, const Version& version) const;
  Registration registration_for(const Register& command, const Slot& slot, const model::LeaseTerms& terms);
  Outcome accept(const Register& command, Slot& slot, const model::LeaseTerms& terms, const Caller* caller);

  const Settings& settings_;
  const RunningTime& time_;
  const Membership& membership_;
  Records& records_;
  Leases& leases_;
  Overrides& overrides_;
  FailureDetector& detector_;
  Checks& checks_;
  Lifecycle& lifecycle_;
  StatusWrites& status_writes_;
  MemoryBudget& budget_;
  const SpareRoom& spare_room_;
  const Tombstones& tombstones_;
  const HostDrains& host_drains_;
  std::uint64_t accepted_ = 0;
};

}  // namespace muster::core
