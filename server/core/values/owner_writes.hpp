#pragma once

#include "server/core/values/checked_record.hpp"
#include "server/core/values/record.hpp"

// Tells what an owner said of a checked instance, and when, from what the nodes have written since.
//
// Nobody repeats such a write, so the later one must win. But merge() and is_live() must give the same results in all
// releases. So a registration carries its time in its rank, and a cancel in its fence. Where the merged record is still
// wrong, the node that sees this corrects it with a write. Such a write keeps the rank, so it never beats a later
// owner.
namespace muster::core {

/// Whether the record has something that nobody sends again, so that it belongs on a disk.
bool is_durable(const Record& record);
/// Whether the owner has deregistered the instance. That is stored even for a lease, which would otherwise return from
/// a snapshot. But no request waits for it, and a later snapshot is enough.
inline bool is_deregistered(const Record& record) {
  return is_cancelled(record) && !is_live(record);
}
/// A removed record without its instance, as a node has it that never saw the instance. It still ends all earlier
/// registrations, and keeps its drains. Precondition: removed_ms() is not 0.
Record bare_removal(Record record);

/// Marks the registration, which has just been written, as its owner's, and ranks it by its time.
void date_registration(Record& record);
/// Whether date_registration() has ranked the present registration. Precondition of this and the next two: there is
/// one.
bool is_dated(const Record& record);
/// The version with which the owner last registered the instance. Without a date, the version of the registration.
Version owners_version(const Record& record);
/// Whether the instance is checked, and its client has left the incarnation to the nodes.
bool is_ordered_by_time(const Record& record);

/// Notes that the registration of a lease, which has just been written, may be that of a new process with the old
/// incarnation.
void note_restart(Record& record);
/// The version of the last such write, or zero.
Version version_of_restart(const Record& record);

/// Marks the cancel of this version as one whose `fenced` is its time.
void date_cancel(Record& record, const Version& version);
/// The time of the record's cancel, on the scale of versions. 0 if it has no date.
Incarnation removed_ms(const Record& record);
/// The latest incarnation that a client can no longer use. A time in the place of the fence does not count.
Incarnation cancelled_incarnation(const Record& record);
/// Precondition: there is a tombstone.
bool is_after_cancel(const Record& record, const Version& version);
/// Whether the owner has registered the instance after a cancel that fences its incarnation.
bool is_registered_after_cancel(const Record& record);

/// Marks the registration, which has just got a new version, as a mere change of what the write `base` has registered.
void mark_rewrite(Record& record, const Version& base);
/// That base, or zero if the present registration has no mark.
Version base_of_rewrite(const Record& record);
/// Whether the registration was last written with neither a date nor a mark, as earlier releases do.
bool is_unmarked(const Record& record);

/// Marks the registration, which has just got a new version, as equal to the one of version `first`.
void mark_repetition(Record& record, const Version& first);
/// The version that clients see. A repetition does not change it.
Version shown_version(const Record& record);

/// Whether the record is only the cancel of an instance that this node has never seen.
inline bool is_removal_of_unknown(const Record& record) {
  return !record.registration && removed_ms(record) != 0;
}

}  // namespace muster::core
