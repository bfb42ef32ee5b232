#pragma once

#include <optional>
#include <string_view>

#include "proto/model/record.hpp"
#include "server/core/base/time.hpp"

// The meaning of a record: when it is live, and how two copies of it merge.
namespace muster::core {

using model::Cause;
using model::Home;
using model::Incarnation;
using model::Key;
using model::LeaseState;
using model::MetadataOverride;
using model::MetadataOverrides;
using model::NodeChoice;
using model::Override;
using model::Record;
using model::Registration;
using model::Status;
using model::Superseded;
using model::to_string;
using model::Tombstone;
using model::Unreachable;
using model::Version;

/// A record is live if it has a registration that no tombstone ends. A tombstone does not end a registration that was
/// accepted by a node that already knew the tombstone (`superseded`). A cancel does not end a later incarnation. An
/// eviction does not end a lease that has moved to another home node since.
bool is_live(const Record& record);

/// Notes that the registration of version `by` was accepted by a node that already knew the tombstone. So the tombstone
/// does not end it. Precondition: there is a tombstone.
void supersede_end(Record& record, const Version& by);

/// Returns the reported status if that is DOWN, STARTING or UNKNOWN. Otherwise returns the override. If there is none,
/// returns DOWN if the instance is unreachable, STARTING before its first check, or else the reported status.
/// Precondition: there is a registration.
Status visible_status(const Record& record);

/// Returns the status that the override sets, or nothing if there is no override or it has ended.
std::optional<Status> override_value(const Record& record);

/// Returns the zone of an instance, whose unpacked payload is given. A metadata override of `zone` replaces every
/// registered zone. If it removes the key, the other sources of model::effective_zone() are left.
std::string_view zone_of(const Record& record, const model::PayloadView& payload);

/// Whether the home node found that the process of the instance has ended.
bool is_unreachable(const Record& record);

/// Sets the home node. The instance then counts as reachable.
void set_home(Record& record, const Home& home);

/// Whether the record ended with a cancel.
bool is_cancelled(const Record& record);

/// Returns the latest incarnation that a cancel has ended, or 0 if there is none. All earlier ones have ended too.
Incarnation fenced(const Record& record);

/// Returns the latest version in the record, or zero if the record is empty.
Version newest(const Record& record);

/// Whether two copies of a record have the same writes.
bool same_writes(const Record& a, const Record& b);

/// Whether two live copies of a record look the same to readers: everything that the content hash covers is equal.
bool same_content(const Record& a, const Record& b);
/// The same for only the overrides of two records, which need not be live.
bool same_override(const Record& a, const Record& b);

/// Returns the extension with this name, or null if the record has none. See extensions.hpp.
const MetadataOverride* find_extension(const Record& record, std::string_view name);

/// The version that last ended an earlier incarnation. Zero if there is none.
Version end_of_last_life(const Record& record);

/// Drops metadata overrides and extensions that ended with an earlier incarnation. merge() does this too.
void drop_ended_metadata(Record& record);

/// Returns a copy of the registration, override, metadata overrides and extensions, without a tombstone. All of it has
/// this version. Precondition: there is a registration.
Record written_anew(const Record& record, const Version& version);

/// Whether a merge prefers `b`.
bool is_earlier(const Override& a, const Override& b);

/// The version of the write that first set the override. One that was restored names it in `ends`.
inline Version first_set(const Override& override_) {
  return override_.ends ? override_.ends : override_.version;
}

/// Returns the write that clear_override() makes.
Override end_of(Override override_, const Version& version);

/// Ends exactly this override, and no later one, with a write of this version. See Override::ends. Precondition: there
/// is an override.
void clear_override(Record& record, const Version& version);

/// Merges two copies of a record. Commutative, associative and idempotent.
Record merge(const Record& a, const Record& b);

}  // namespace muster::core
