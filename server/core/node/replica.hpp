#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/core/base/running_time.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/cluster/anti_entropy.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/cluster/node_names.hpp"
#include "server/core/cluster/replication.hpp"
#include "server/core/cluster/startup.hpp"
#include "server/core/health/failure_detector.hpp"
#include "server/core/leases/leases.hpp"
#include "server/core/node/lifecycle.hpp"
#include "server/core/records/facts.hpp"
#include "server/core/records/overrides.hpp"
#include "server/core/records/records.hpp"
#include "server/core/records/tombstones.hpp"

namespace muster::core {

/// Installs the records that other nodes wrote, or that this node kept on disk, and hands out its own.
class Replica final : public Replication::Store, public AntiEntropy::Store {
 public:
  /// The references must outlive this object.
  Replica(const Settings& settings, const RunningTime& time, Membership& membership, Replication& replication,
          Records& records, Leases& leases, Overrides& overrides, const Tombstones& tombstones, const Startup& startup,
          const NodeNames& names, Checks& checks, FailureDetector& detector, Lifecycle& lifecycle, Facts& facts)
      : settings_(settings),
        time_(time),
        membership_(membership),
        replication_(replication),
        records_(records),
        leases_(leases),
        overrides_(overrides),
        tombstones_(tombstones),
        startup_(startup),
        names_(names),
        checks_(checks),
        detector_(detector),
        lifecycle_(lifecycle),
        facts_(facts) {}

  // node.hpp documents these three.
  void restore(const KeyedRecord& item);
  void restored(const VersionVector& known, const VersionVector& floors);
  void corrupt(const Key& key);

  // Replication::Store
  void apply(const KeyedRecord& item, const std::string& by) override;
  StateCut cut() override;
  StateCut ordered_cut() override;
  void begin_full_state(const model::Origin& peer, const VersionVector& floors) override;
  void apply_full_state(const KeyedRecord& item, const VersionVector& cover) override;
  void end_full_state(const VersionVector& cover) override;

  // AntiEntropy::Store
  Repaired repair(const KeyedRecord& item) override;
  bool comparable(const model::Origin& peer) const override;
  void compared(const model::Origin& peer, Monotonic since) override;
  const ContentTree& tree() const override { return records_.catalog().tree(); }
  const VersionVector& replicated() const override { return replication_.known(); }

  /// Whether anti-entropy has corrected a record within this time.
  bool has_repaired_within(Monotonic span) const { return repaired_at_ && time_.running() - *repaired_at_ < span; }
  /// How many evictions by other nodes were undone because the instance renews here.
  std::uint64_t defended() const { return defended_; }

 private:
  class KnowledgeOfSlot;

  std::optional<Record> unknown_part(const Record& record) const;
  std::uint64_t deleted_until() const;
  void install(Slot& slot, const Record& own, const Record& news);
  void apply_live(Slot& slot, Record record);
  bool left_before_start(const Slot& slot, const Record& record) const;
  void apply_removed(Slot& slot, Record record);

  const Settings& settings_;
  const RunningTime& time_;
  Membership& membership_;
  Replication& replication_;
  Records& records_;
  Leases& leases_;
  Overrides& overrides_;
  const Tombstones& tombstones_;
  const Startup& startup_;
  const NodeNames& names_;
  Checks& checks_;
  FailureDetector& detector_;
  Lifecycle& lifecycle_;
  Facts& facts_;
  std::uint64_t defended_ = 0;
  /// When anti-entropy last corrected a record, in running time. Version vectors do not show such a change, so readers
  /// that come from another node get full lists for a while.
  std::optional<Monotonic> repaired_at_;
  /// The last full state that a peer sent.
  struct {
    std::uint32_t number = 0;
    model::Origin sender;
    std::uint64_t forgotten = 0;  ///< clock of the latest delete that the sender has forgotten
  } full_state_;
};

}  // namespace muster::core
