#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "server/core/merge/merge.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::core {

/// How many owners a node lets drain one instance. The sides of a partition may each accept that many.
inline constexpr std::size_t drain_owners_max = 16;
/// Of how many owners an instance remembers that they have ended their drains.
inline constexpr std::size_t ended_drains_max = 64;

/// Makes the versions of this node's writes.
struct VersionSource {
  HybridClock& clock;
  WallMs now_ms;

  Version after(const Version& version) const { return clock.next(now_ms, version); }
};

/// A record while a node writes it, and the only way to set or end an override. The drains of owners are set aside,
/// and summed up again at the end. So here `override_` and override_value() are the override without an owner.
class Draft : public Record {
 public:
  /// Returns the record as `change(draft)` leaves it.
  template <class Change>
  static Record edit(Record record, const VersionSource& versions, const Change& change) {
    Draft draft(std::move(record), versions);
    if (has_drain_ledger(draft)) draft.set_drains_aside();
    change(draft);
    if (draft.ledger_) draft.sum_up_drains();
    return static_cast<Record&&>(draft);
  }
  /// Like merge(), but keeps the last write of each owner. Either argument may be only a part of a record.
  static Record merge_with_drains(const Record& a, const Record& b, const VersionSource& versions);

  Version next_version() const { return versions_.after(newest(*this)); }
  void merge_in(const Record& other) { Record::operator=(merge(*this, other)); }

  /// Sets the override without an owner, or the drain of an owner. A write without a value removes it.
  void set_override(Override write, const Version& version, const std::string& owner = {});
  /// Ends exactly the present one, and no later one that has not arrived yet. Precondition: there is one.
  void end_override(const Version& version, const std::string& owner = {});
  void end_owned_drains_before(const Version& version);
  /// Sets an override of the kind `status`. With `reported`, the same write replaces the reported status.
  void set_status(Override write, std::optional<Status> reported);
  /// Ends an override to UP if the instance is unreachable. It is UP when it is reachable again.
  void uncover_crash();

 private:
  Draft(Record&& record, const VersionSource& versions) : Record(std::move(record)), versions_(versions) {}

  void set_drains_aside();
  void add_to_ledger(const model::ShownOverride& write);
  void sum_up_drains();

  const VersionSource& versions_;
  std::optional<DrainLedger> ledger_;
  model::ShownOverride shown_;  ///< the override that a node of an earlier release would keep
};

}  // namespace muster::core
