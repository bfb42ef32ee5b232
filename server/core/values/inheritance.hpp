#pragma once

#include "server/core/values/command.hpp"
#include "server/core/values/record.hpp"

// Patches end with their instance, and merge() drops them in all releases. An instance that registers as an *heir* gets
// some of them back: from the node that accepts it, and from each node that later loses one in a merge. These copies
// have new versions, but count as made at the time of the original, so they never beat a later write.
namespace muster::core {

/// `record` has just been registered, and replaces `ended`. `version` is later than that of the registration.
void inherit(Record& record, const Record& ended, const Inheritance& inheritance, const Version& version);

bool is_heir(const Record& record);

/// Gives a live heir what it has lost in the merge with `before`, if anything, with a write of this version.
void inherit_at_merge(Record& record, const Record& before, const Version& version);

}  // namespace muster::core
