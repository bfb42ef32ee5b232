#pragma once

#include "server/core/merge/draft.hpp"
#include "server/core/values/command.hpp"

// Patches end with their instance, and merge() drops them in all releases. An instance that registers as an *heir* gets
// some of them back: from the node that accepts it, and from each node that later loses one in a merge. These copies
// have new versions, but count as made at the time of the original, so they never beat a later write.
namespace muster::core {

/// `record` has just been registered, and replaces `ended`.
void inherit(Draft& record, const Record& ended, const Inheritance& inheritance);

/// An operator sets a weight at node A. Then the instance restarts as an heir at node B, which has not heard of the
/// weight. When that registration arrives, A loses the patch that it had `before`, and writes it again.
void inherit_at_merge(Draft& record, const Record& before);

}  // namespace muster::core
