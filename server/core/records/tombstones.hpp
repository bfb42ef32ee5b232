#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/core/base/name_hash.hpp"
#include "server/core/base/running_time.hpp"
#include "server/core/base/timer_wheel.hpp"
#include "server/core/catalog/slot.hpp"
#include "server/core/cluster/replication.hpp"

namespace muster::core {

/// The records that have ended, ordered by their end. The node remembers them, so that a late message of another node
/// cannot bring back an instance. They are forgotten once every peer knows of the delete.
///
/// No lease would end a checked instance that came back. So its tombstone is then *archived* until `absence_max` after
/// the removal. It still merges and is stored, but to clients the instance is as unknown as a forgotten one.
///
/// No slot in here is live, and `Slot::ended()` is when its record ended. Times are running time.
class Tombstones {
 public:
  /// The references must outlive this object.
  Tombstones(const RunningTime& time, TimerWheel& wheel, const Replication& replication, std::uint64_t seed)
      : time_(time), wheel_(wheel), replication_(replication), by_service_(0, NameHash{seed}) {}

  /// Call it when the record of the slot has ended, or has changed after its end. The timer of the slot fires after
  /// `span`.
  void keep(Slot& slot, Monotonic span);
  /// Call it when a record in here has changed its size, but not its end.
  void count_again(Slot& slot);
  /// Sets the timer again, to `span` after the end of the record.
  void schedule(Slot& slot, Monotonic span) { wheel_.set(slot, slot.ended_ + span); }
  /// Call it when the instance is live again, or when its record is forgotten.
  void drop(Slot& slot);
  /// Call it when the timer of the slot has fired. Returns whether to forget the record. If some of the `peers` other
  /// nodes may not know of the delete, or it can be undone, returns false and sets the timer again.
  bool may_forget(Slot& slot, std::size_t peers);

  /// Whether an operator can still undo its deregistration, and would have to: see values/replacement.hpp.
  bool can_be_restored(const Entry& entry) const;

  /// Returns false if the record does not belong in the archive, or no longer does.
  bool archive(Slot& slot);
  /// The time since the removal, by the wall clock.
  Monotonic age(const Slot& slot) const { return age(slot.entry->record); }
  /// Whether clients should not see the record at all, since it has no instance or is older than `retention`.
  bool is_only_for_archive(const Slot& slot, Monotonic retention) const;
  /// Null if the archive is within the limit. Anybody can remove unknown ids, so those have a limit of their own.
  Slot* oldest_archived_above(std::size_t limit) const {
    if (archived_.size() > limit) return archived_.begin()->second;
    return archived_unknown_.size() > limit ? archived_unknown_.begin()->second : nullptr;
  }
  /// The oldest removal of an instance, or of an unknown id if there are at least as many of those. So a flood of one
  /// kind leaves half of the archive's places to the other. Precondition: the archive is not empty.
  Slot& next_archived_to_forget() const;
  std::size_t archived() const { return archived_.size() + archived_unknown_.size(); }

  bool has(const Slot& slot) const { return slot.ended_bytes_ != 0; }
  /// Precondition: there is a tombstone.
  Slot& oldest() const { return *slots_.begin()->second; }
  std::size_t size() const { return slots_.size(); }
  /// Estimates of the memory of the records that are not archived, and of the archived ones.
  std::size_t bytes() const { return bytes_; }
  std::size_t archive_bytes() const { return archive_bytes_; }
  /// The number of records of a service, with the archived ones.
  std::size_t count(std::string_view service) const {
    const auto found = by_service_.find(service);
    return found == by_service_.end() ? 0 : found->second.size();
  }
  /// Calls `f` with the records of a service, or of all services if the name is empty.
  template <class F>
  void for_each(const std::string& service, F&& f) const {
    const auto [begin, end] =
        service.empty() ? std::pair(by_service_.begin(), by_service_.end()) : by_service_.equal_range(service);
    for (auto place = begin; place != end; ++place)
      for (const Slot* slot : place->second) f(slot->entry);
  }
  /// Calls `f` with the slots that are not archived, the oldest first, and then with the archived ones.
  template <class F>
  void for_each_by_age(F&& f) const {
    for (const auto* slots : {&slots_, &archived_, &archived_unknown_})
      for (const auto& [place, slot] : *slots) f(*slot);
  }
  /// The records that are not archived, the oldest first.
  std::vector<EntryPtr> entries() const;
  /// The first records of a service that still have their registration.
  std::vector<EntryPtr> with_registration(const std::string& service, std::size_t count_max) const;

 private:
  struct ById {
    bool operator()(const Slot* a, const Slot* b) const { return a->entry->id < b->entry->id; }
  };
  Monotonic age(const Record& record) const;
  using Place = std::pair<Monotonic, Key>;
  static Place place_of(const Slot& slot) { return {slot.ended_, slot.key()}; }

  const RunningTime& time_;
  TimerWheel& wheel_;
  const Replication& replication_;
  std::map<Place, Slot*> slots_;
  std::map<Place, Slot*> archived_, archived_unknown_;
  /// The slots of all three. The keys refer to the names of the services.
  boost::unordered_flat_map<std::string_view, std::set<const Slot*, ById>, NameHash> by_service_;
  std::size_t bytes_ = 0, archive_bytes_ = 0;
};

}  // namespace muster::core
