#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/core/values/view.hpp"

namespace muster::core {

/// A change of content, for watchers of a service.
struct ContentChange {
  std::uint64_t revision = 0;  ///< grows with each change of content on this node, over all services
  Cause cause = Cause::registered;
  EntryPtr entry;  ///< the instance after the change; after a removal, its last content
};

/// What the cause of a change does not tell an operator.
enum class Circumstance : std::uint8_t {
  none,
  // With Cause::reachable_again: callers get the instance again, although it has given no sign of life.
  fails_open,
  judged_anew,  ///< what was known of its failure no longer applies
  // With Cause::changed, in a service that has a reserve:
  reserve_needed,
  reserve_idle,
  doubted,    ///< Standing::doubt has changed, which matters to muster-sync and to readers that ask for a tag
  undoubted,  ///< that doubt has ended
  split,      ///< with Cause::changed: Entry::allotment has changed
  // Readers do not see the following changes: see Node::report_unseen_changes().
  check_failing,  ///< its check gets no response, but its status stays
  check_passing,  ///< the end of that
  absent,         ///< a drain of an instance that is not registered
};

/// Something that happened to an instance. The node reports each change once, in order. The log, the metrics and the
/// list of events are made from these reports. A change of content has a revision.
struct Change : ContentChange {  ///< `revision` is 0 if content did not change
  std::string by;                ///< address or identity of the caller; empty if no caller asked for the change
  std::uint64_t node = 0;        ///< the node that wrote the change; 0 if it is unknown
  WallMs at_ms = 0;              ///< when the change was written
  /// It happened before this node knew the instance, so it is not counted and not logged.
  bool past = false;
  std::uint64_t boot = 0;  ///< of `node` when it wrote the change; 0 if nothing was written
  /// What a change of content replaced or ended; null if the instance was not live.
  EntryPtr earlier = {};
  bool alters_service_names = false;  ///< the service got its first live instance, or lost its last
  /// The visible status before and after. None if the instance was not listed then. For the past, they are read from
  /// the record.
  std::optional<Status> old_status = {}, new_status = {};
  bool service_empty = false;  ///< the service has no live instance after the change
  Circumstance circumstance = Circumstance::none;
  std::uint64_t clock = 0;  ///< of the version that was written; 0 if nothing was

  bool is_unseen() const { return circumstance >= Circumstance::check_failing; }
};

/// Whether the instance is a reserve, or was one when it left.
bool is_reserve(const Change& change);

/// Whether a change of the overrides has only ended one (`undrained`), or not (`drained`).
Cause cause_of_override(const Record& before, const Record& after);

/// Returns why an instance has become unreachable. Empty if that is not the cause of the change.
std::string_view why_unreachable(const Change& change);

/// Describes what happened to an instance. The description comes from the record, so that all nodes report the same.
/// `caller` is used if the record does not name the caller that asked for the write. The time is never later than
/// `now_ms`, even if the clock of another node is ahead.
Change describe(Cause cause, EntryPtr entry, EntryPtr earlier, const std::string& caller, WallMs now_ms);

}  // namespace muster::core
