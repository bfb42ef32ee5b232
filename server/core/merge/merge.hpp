#pragma once

#include "server/core/base/record.hpp"

// The merge of two copies of a record, part by part. Nodes of two releases compare its results, so it never changes.
// Where its result is not what the callers meant, a node adds a write: first in Draft::merge_with_drains(), then in
// corrected(), and soon afterwards through an api::Corrector.
namespace muster::core {

/// Commutative, associative and idempotent.
Record merge(const Record& a, const Record& b);

/// Whether two copies of a record have the same writes.
bool same_writes(const Record& a, const Record& b);

/// Whether a merge prefers `b`.
bool is_earlier(const Override& a, const Override& b);

/// Stores that the registration of version `by` was accepted by a node that already knew the tombstone. So the
/// tombstone does not end it. Precondition: there is a tombstone.
void supersede_end(Record& record, const Version& by);

/// Drops metadata overrides and extensions that ended with an earlier incarnation. merge() does this too.
void drop_ended_metadata(Record& record);

/// Returns a copy of the registration, override, metadata overrides and extensions, without a tombstone. All of it has
/// this version. Precondition: there is a registration.
Record written_anew(const Record& record, const Version& version);

}  // namespace muster::core
