#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>
#include <vector>

#include "server/core/catalog/slot.hpp"
#include "server/core/values/change.hpp"

namespace muster::core {

/// The recent changes of all services in order, limited in number and age. Deltas for Eureka clients and for watches
/// are read from it. Runs on the registry loop.
class ChangeLog {
 public:
  /// A point in time on two clocks of RunningTime.
  struct Moment {
    Monotonic awake{0};
    Monotonic running{0};
  };

  /// Appends a change.
  void append(Slot& slot, Cause cause, EntryPtr entry, Moment at, std::uint64_t revision);
  /// Drops changes that have expired. If more than `length_max` are left, drops those that a later change
  /// replaced, then the oldest. Calls `dropped(Service&, const EntryPtr&)` for each, so that the caller can remove the
  /// service if nothing else needs it. If the entry is not null, the caller can also remove its slot.
  template <class Dropped>
  void trim(Moment now, Monotonic retention, std::size_t length_max, Dropped&& dropped) {
    while (!changes_.empty() && has_expired(changes_.front().at, now, retention)) drop_oldest(dropped);
    if (overflowed_ && has_expired(*overflowed_, now, retention)) overflowed_.reset();
    if (changes_.size() <= length_max) return;
    drop_superseded(dropped);
    if (changes_.size() <= length_max - length_max / 4) return;  // leave room, or this would run at every change
    while (changes_.size() > length_max - length_max / 4) drop_oldest(dropped);
    overflowed_ = now;
  }
  /// Drops the change with this revision and all earlier ones, if the log still has it. `dropped` is that of trim().
  template <class Dropped>
  void drop_until(std::uint64_t revision, Moment now, Dropped&& dropped) {
    if (!has(revision)) return;
    while (!changes_.empty() && changes_.front().revision <= revision) drop_oldest(dropped);
    overflowed_ = now;
  }
  /// Whether the log has all changes within the retention. Returns false if some were dropped early.
  bool complete() const { return !overflowed_; }

  /// The last change of each instance that changed, oldest first.
  std::vector<EntryPtr> latest() const;
  /// Returns the last change of each instance of a service that changed after `revision`, oldest first. Returns nothing
  /// if the log does not reach back that far.
  std::optional<std::vector<ContentChange>> since(const Service& service, std::uint64_t revision) const;
  /// Does the same for all services.
  std::optional<std::vector<ContentChange>> since(std::uint64_t revision) const;
  /// Whether all changes after `revision` are in the log, or were replaced by later ones that are.
  bool reaches(std::uint64_t revision) const { return revision >= dropped_; }
  /// The revision of the first change from this awake time on, if there is one.
  std::optional<std::uint64_t> first_from(Monotonic awake) const;

  std::size_t size() const { return changes_.size(); }
  bool has(std::uint64_t revision) const { return find(revision) != nullptr; }

 private:
  struct Logged : ContentChange {  ///< without an entry if a later change replaced it
    Moment at;
    Service* service = nullptr;  ///< exists as long as it has changes here
  };

  /// Clients may fail to read a node that is behind, so a change stays until the node has kept up for half of the
  /// retention. It never stays for more than twice the retention: a delta that keeps growing would keep the node
  /// behind.
  static bool has_expired(Moment at, Moment now, Monotonic retention) {
    const Monotonic age = now.awake - at.awake;
    return age > retention && (now.running - at.running > retention / 2 || age > 2 * retention);
  }

  const Logged* find(std::uint64_t revision) const;
  Logged* find(std::uint64_t revision);
  Logged pop_oldest();
  std::uint64_t dropped_before(const Service& service) const;

  template <class Dropped>
  void drop_oldest(Dropped& dropped) {
    const Logged oldest = pop_oldest();
    dropped(*oldest.service, oldest.entry);
  }
  template <class Dropped>
  void drop_superseded(Dropped& dropped) {
    for (Service* service : pop_superseded()) dropped(*service, EntryPtr{});
  }
  /// Drops replaced changes. Returns the services that have none left.
  std::vector<Service*> pop_superseded();

  std::deque<Logged> changes_;  ///< ordered by revision; some revisions may be missing
  std::uint64_t dropped_ = 0;   ///< the last revision that was dropped from the front
  /// When changes were last dropped early, until they would have expired.
  std::optional<Moment> overflowed_;
};

}  // namespace muster::core
