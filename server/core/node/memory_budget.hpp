#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "server/core/base/running_time.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/catalog/catalog.hpp"
#include "server/core/cluster/startup.hpp"
#include "server/core/values/command.hpp"

namespace muster::core {

/// Decides whether the write of a client may make the registry larger. Sizes are those of memory_of(). While
/// Catalog::counted_bytes() is below MemoryLimits::registry_bytes, every write may. Above it the registry is full, and
/// only these may:
///
/// * A *replacement* takes the place of an instance of the same service that has left lately, or has crashed. So no
///   other service can take the room that a rollout frees.
/// * A *surge* is a new instance that comes before the old one leaves. Each service may grow by a quarter of what it
///   had when the registry became full, and at least by one instance.
/// * A *small change* of a live instance adds a few bytes, such as a weight, a drain or a longer address.
///
/// Surges end at MemoryLimits::rollout_bytes. Small changes have a further reserve, since operators move traffic with
/// them. So have the replacements of crashed instances, whose records stay until they are evicted. Records of peers and
/// of the disk are counted, but never refused.
class MemoryBudget {
 public:
  /// The references must outlive this object.
  MemoryBudget(const Settings& settings, const RunningTime& time, const Catalog& catalog, const Startup& startup)
      : limits_(settings.limits.memory), time_(time), catalog_(catalog), startup_(startup) {}

  bool is_full() const { return counted_bytes() >= limits_.registry_bytes; }
  /// Whether the instance may have this record. `slot` may be null. Call it only if the registry is full.
  /// `is_new_process`: another process has taken over the id, so its growth counts as a surge.
  bool admits(const Key& key, const Slot* slot, const Record& record, bool is_new_process = false);

  /// With overhead, the reserve ends a fifteenth above both shares, or the node could not load its data again.
  bool has_room_for_rollouts() const {
    const std::size_t total = catalog_.live_bytes();
    if (total < limits_.rollout_bytes) return true;
    return counted_bytes() < limits_.rollout_bytes &&
           total - total / 16 < limits_.registry_bytes + limits_.overhead_bytes;
  }
  bool has_room_for_small_changes() const {
    return has_room_for_rollouts() || small_changes_bytes_ < limits_.small_changes_bytes;
  }
  bool has_room_for_orphans() const { return catalog_.orphan_bytes() < limits_.orphan_bytes; }
  /// Whether a request may remember the end of `count` writes which this node has not seen. While all peers are
  /// linked, such writes are rare, so these must leave the room to instances.
  bool has_room_for_ends(const Slot& slot, std::size_t count, bool is_peer_missing) const;
  /// Counts a refusal, and returns its outcome.
  Outcome refuse();

  /// Call it after a command that has neither added nor removed an instance, with Catalog::live_bytes() before it.
  void charge_change(std::size_t bytes_before);
  /// Call it after a live instance was written.
  void written(Slot& slot);
  /// Call it after a record of the disk was installed.
  void restored(const Key& key);
  /// Call it before a live instance ends.
  void ending(Slot& slot);

  std::uint64_t refusals() const { return refusals_; }

 private:
  std::size_t counted_bytes() const { return catalog_.counted_bytes(limits_); }
  bool admits_small_change(std::size_t bytes) const;
  bool admits_instance(const std::string& name, std::size_t bytes);
  bool takes_freed_room(std::size_t bytes);
  bool takes_crash_reserve(std::size_t bytes);
  std::size_t held(const RecentPeak& peak, std::size_t bytes) const;

  const MemoryLimits& limits_;
  const RunningTime& time_;
  const Catalog& catalog_;
  const Startup& startup_;
  RecentPeak peak_;
  /// The services that have lost their last instance. The catalog forgets them with their tombstones.
  std::map<std::string, RecentPeak> emptied_;
  std::size_t small_changes_bytes_ = 0;  ///< what is used of their reserve
  std::size_t crash_reserve_bytes_ = 0;  ///< what is used of it
  std::size_t excess_bytes_ = 0;         ///< by how much replacements were larger than the room that was freed for them
  std::uint64_t refusals_ = 0;
};

}  // namespace muster::core
