#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/core/base/settings.hpp"
#include "server/core/encoding/stored_requests.hpp"
#include "server/core/records/overrides.hpp"

namespace muster::core {

/// Applies the drain of a host to the instances at its address, whatever their ids and whenever they register.
///
/// Each of them gets a *copy* of that drain, with the same owner, reason and end. A copy counts as written right after
/// the host's drain, so an operator can still put a single instance back into service. It ends with the host's drain.
///
/// Another machine may get the address. So the drain always has an end, and it spares an instance that has another
/// host name than the drained machine. It also spares imported instances, whose ids follow their addresses unless a new
/// pod has taken over.
class HostDrains {
 public:
  static constexpr std::chrono::hours default_length{24};

  /// The references must outlive this object.
  HostDrains(const Settings& settings, const RunningTime& time, const Replication& replication, Records& records,
             Overrides& overrides)
      : settings_(settings), time_(time), replication_(replication), records_(records), overrides_(overrides) {}

  /// Call it for a registration that replaces `before`, so that no reader sees the instance as UP for a moment.
  void apply_to(Draft& record, const Entry& before) const {
    if (!overrides_.of_hosts().empty() || has_drain_ledger(before.record)) [[unlikely]]
      write_all(record, writes_for(record, before));
  }
  /// Call it after a caller has changed the drain of the host with this address.
  void follow(std::string_view address);
  /// Corrects the instances and drains that other nodes have written without knowing of each other.
  void pass_time();

  /// The host name of the instances at this address. Empty if they have none, or several.
  std::string name_at(std::string_view address) const;

 private:
  using Writes = std::vector<std::pair<std::string, Override>>;  ///< each with its owner

  static void write_all(Draft& record, const Writes& writes);
  OverridesByOwner drains_of_host(const Record& record) const;
  Writes writes_for(const Record& record, const Entry& before) const;
  void correct(Slot& slot);

  const Settings& settings_;
  const RunningTime& time_;
  const Replication& replication_;
  Records& records_;
  Overrides& overrides_;
  Monotonic next_review_{0};
  std::uint64_t reviewed_revision_ = 0;  ///< that of the records at the last review
  bool has_reviewed_ = false;
  std::uint64_t reviewed_hosts_revision_ = 0;
};

}  // namespace muster::core
