#pragma once

#include <cstdint>

#include "server/core/base/running_time.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/cluster/startup.hpp"
#include "server/core/health/checks.hpp"
#include "server/core/health/failure_detector.hpp"
#include "server/core/health/liveness.hpp"
#include "server/core/health/successors.hpp"
#include "server/core/leases/cluster_preservation.hpp"
#include "server/core/leases/leases.hpp"
#include "server/core/node/lifecycle.hpp"
#include "server/core/node/outcome.hpp"
#include "server/core/node/registrations.hpp"
#include "server/core/node/status_writes.hpp"
#include "server/core/records/facts.hpp"
#include "server/core/records/overrides.hpp"
#include "server/core/records/records.hpp"

namespace muster::core {

struct CommandCounts {
  std::uint64_t renewals = 0;
  std::uint64_t renewals_unknown = 0;
  std::uint64_t cancels = 0;
};

/// Executes the commands of clients and operators.
class Commands {
 public:
  /// The references must outlive this object.
  Commands(const Settings& settings, const RunningTime& time, const Membership& membership, Records& records,
           Leases& leases, Overrides& overrides, const Startup& startup, FailureDetector& detector, Checks& checks,
           Successors& successors, const Liveness& liveness, ClusterPreservation& cluster_preservation,
           Lifecycle& lifecycle, StatusWrites& status_writes, Registrations& registrations, const NodeNames& names,
           MemoryBudget& budget, HostDrains& host_drains, Facts& facts)
      : settings_(settings),
        time_(time),
        membership_(membership),
        records_(records),
        leases_(leases),
        overrides_(overrides),
        startup_(startup),
        detector_(detector),
        checks_(checks),
        successors_(successors),
        liveness_(liveness),
        cluster_preservation_(cluster_preservation),
        lifecycle_(lifecycle),
        status_writes_(status_writes),
        registrations_(registrations),
        names_(names),
        budget_(budget),
        host_drains_(host_drains),
        facts_(facts) {}

  /// `caller` may be null.
  Outcome run(const Command& command, const Caller* caller);
  const CommandCounts& counts() const { return counts_; }

 private:
  Outcome answer(Result result, const Slot& slot) const { return outcome_with_state(result, slot, leases_, time_); }
  Outcome dispatch(const Command& command);
  template <class Write>
  [[gnu::noinline]] Outcome execute_and_charge(const Write& command);
  Outcome answer_without_remembering(const Slot& slot);
  bool is_peer_missing() const { return membership_.linked() < settings_.peers; }
  Outcome execute_from_gateway(Command command, const Key& key);
  Result unknown() const;
  Outcome gone_or_unknown(const Slot* slot) const;
  Result take_report(Slot& slot, const CheckReport& report);
  Result renew(const Renew& command);
  Outcome execute(const Register& command);
  Outcome execute(const Renew& command);
  Outcome execute(const RenewMany& command);
  Outcome execute(const Cancel& command);
  Outcome execute(const SetStatus& command);
  Outcome execute(const PatchMetadata& command);
  Outcome execute(const UndoMetadata& command);
  Outcome execute(const SetOverride& command);
  Outcome execute(const ClearOverride& command);
  Outcome execute(const ReadInstance& command);
  Outcome execute(const ReleasePreservation& command);
  Outcome execute(const UndoCancel& command);
  Outcome execute(const PutFact& command);
  Outcome cancel_unknown(const Cancel& command, Slot* slot);
  Outcome drain_host(SetOverride command, const std::string& address);
  Outcome set_override(const SetOverride& command);
  Outcome clear_override(const ClearOverride& command);
  std::optional<Outcome> refusal_of_owner(const Slot& slot, const std::string& owner) const;
  Outcome end_drains_of_caller(Slot& slot, const ClearOverride& command);
  Outcome end_drain_of_owner(Slot& slot, const ClearOverride& command);
  Outcome end_drains_by_reason(Slot& slot, const std::string& reason);
  Outcome remove_override(Slot& slot, const ClearOverride& command);
  void write_metadata(Slot& slot, Record record);

  const Settings& settings_;
  const RunningTime& time_;
  const Membership& membership_;
  Records& records_;
  Leases& leases_;
  Overrides& overrides_;
  const Startup& startup_;
  FailureDetector& detector_;
  Checks& checks_;
  Successors& successors_;
  const Liveness& liveness_;
  ClusterPreservation& cluster_preservation_;
  Lifecycle& lifecycle_;
  StatusWrites& status_writes_;
  Registrations& registrations_;
  const NodeNames& names_;
  MemoryBudget& budget_;
  HostDrains& host_drains_;
  Facts& facts_;
  const Caller* caller_ = nullptr;  ///< of the command that is being executed
  CommandCounts counts_;
};

}  // namespace muster::core
