#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/core/base/running_time.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/records/records.hpp"

namespace muster::core {

/// The status overrides that are set: when each of them ends, and which are orphaned. An orphaned override has no live
/// instance. It waits for the instance to return, for a day at most.
///
/// * An override is known here exactly as long as its record has it.
/// * An override that has an end or is orphaned has exactly one due time. The others have none.
/// * The drains of owners end one by one. The due time is that of the first.
///
/// Ends are monotonic time, so no pause delays them. The end in the record is wall-clock time, so nodes whose clocks
/// differ get different ends. Therefore the node that accepted an override ends it. Others do so only if that node
/// stays silent, or if it was rolled back and no longer knows the drain of an owner.
class Overrides {
 public:
  /// The references must outlive this object.
  Overrides(const RunningTime& time, const Membership& membership, Records& records)
      : time_(time), membership_(membership), records_(records) {}

  /// Sets an override, or clears it if `override_` has no value. Returns false if readers see no change.
  bool put(Slot& slot, const Override& override_, const std::string& owner = {});
  /// Changes the overrides of the slot. Returns false if readers see no change.
  bool write(Slot& slot, const std::function<void(Draft&)>& change);
  /// Returns a slot whose override must end now, or null if there is none. Pass it to end().
  Slot* next_due();
  /// Ends the override of a slot that is due, but no later override that another node may have set.
  void end(Slot& slot);
  /// Call it after every other change that may set or clear the override of a slot, or start or end its instance.
  void update(Slot& slot);

  /// Call it as time passes. After a correction of the clock it computes the ends of others' overrides again, and
  /// corrects the wall-clock ends of the drains that this node has accepted.
  void follow_clock();

  const std::map<Key, Slot*>& orphaned() const { return orphaned_; }
  std::uint64_t orphaned_revision() const { return orphaned_revision_; }
  /// The drains of hosts, by DrainedMachine::key(). They have no instance either, but do not count as orphaned.
  const std::map<Key, Slot*>& of_hosts() const { return of_hosts_; }
  std::uint64_t hosts_revision() const { return hosts_revision_; }
  /// The slots with an override that has an end.
  std::vector<Slot*> with_end() const;

 private:
  static constexpr Monotonic none = Monotonic::max();
  struct Term {
    Version version;         ///< the version of the override
    Monotonic until = none;  ///< the end that the operator set
  };
  struct End {
    std::map<std::string, Term> terms;  ///< by owner; never empty
    Monotonic due = none;               ///< when to check whether the first ends; its key in dues_

    const std::pair<const std::string, Term>& first() const;
  };

  Monotonic until(const Override& override_) const;
  Monotonic until(const Slot& slot, const End& end) const;
  bool is_own(const Override& override_) const { return override_.version.origin == records_.self(); }
  void list_as_absent(Slot& slot, bool is_absent);
  void correct_end(Slot& slot, const std::string& owner, const Override& before);
  void set_due(Slot& slot, End& end, Monotonic due);

  const RunningTime& time_;
  const Membership& membership_;
  Records& records_;
  boost::unordered_flat_map<const Slot*, End> ends_;  ///< the ends of all overrides that are set
  std::map<std::pair<Monotonic, Key>, Slot*> dues_;
  std::map<Key, Slot*> orphaned_, of_hosts_;
  std::uint64_t orphaned_revision_ = 0, hosts_revision_ = 0;
  std::uint64_t corrections_ = 0;  ///< those of the clock that have been followed
  Monotonic correct_at_ = none;    ///< when to correct the ends of own drains, in awake time
};

}  // namespace muster::core
