#pragma once

#include "server/core/encoding/fields.hpp"
#include "server/core/encoding/lease_terms.hpp"

// When a caller registered or removed a checked instance.
//
// Nobody repeats such a write, so the later one must win. But merge() and is_live() compare incarnations. So a *dated*
// registration has its time as its rank, and a dated cancel has its time as its fence. What nodes write into the
// registration later, such as the result of a check, is a *rewrite*. It keeps the rank, so it never beats a caller.
namespace muster::core {

/// Whether the record has something that nobody sends again, so that it belongs on a disk.
bool is_durable(const Record& record);
/// Whether a caller has deregistered the instance. That is stored even for a lease, which would otherwise return from
/// a snapshot. But no request waits for it, and a later snapshot is enough.
inline bool is_deregistered(const Record& record) {
  return is_cancelled(record) && !is_live(record);
}
/// A removed record without its instance, as a node has it that never saw the instance. It still ends all earlier
/// registrations, and keeps its drains. Precondition: removed_ms() is not 0.
Record bare_removal(Record record);

// Precondition of the next functions: there is a registration.

/// Call it for a registration that a caller has just written.
void date_registration(Record& record);
bool is_dated(const Record& record);
/// The version with which a caller last registered the instance, whatever was rewritten since.
Version registered_version(const Record& record);
/// Whether a write of this version came after that.
bool follows_registration(const Record& record, const Version& version);
/// The time by which the registration is ranked, as a version. It stands for writes that 0.3.0 has left without a date.
Version version_of_rank(const Record& record);
/// Whether the instance is checked, and its client has left the incarnation to the nodes.
bool is_ordered_by_time(const Record& record);
/// The registration that the present one is a rewrite of, or zero.
Version base_of_rewrite(const Record& record);
/// Whether the last write of the registration is neither dated nor a rewrite, as all those of 0.3.0 are.
bool is_plain_write(const Record& record);
/// The version that clients see. A repetition does not change it.
Version shown_version(const Record& record);

/// Returns a record with only a cancel. It ends `before`, and all that any node has registered until `as_of_ms`.
Record dated_cancel(const Record& before, const Version& version, VersionMs as_of_ms, std::string by);
/// Call it after an ordinary cancel, whose fence may be the time of a dated one in `before`.
void keep_date_of_cancel(Record& record, const Record& before);
/// The time of the record's cancel. 0 if it is not dated.
VersionMs removed_ms(const Record& record);
/// The latest incarnation that a client can no longer use. A time in the place of the fence does not count.
Incarnation cancelled_incarnation(const Record& record);
/// Precondition: there is a tombstone.
bool is_after_cancel(const Record& record, const Version& version);

/// Whether the record is only the cancel of an instance that this node has never seen.
inline bool is_removal_of_unknown(const Record& record) {
  return !record.registration && removed_ms(record) != 0;
}

}  // namespace muster::core
