#pragma once

#include <string>
#include <vector>

#include "client/cli/document.hpp"
#include "client/cli/times.hpp"

// The times of which a node has no record.
namespace muster::cli::history {

struct Gap {
  Moment from = {};
  Moment until = {};
  std::string reason = {};

  /// The node was cut off from the others. It did record events, but they may be incomplete or wrong.
  bool is_isolation() const { return reason == "isolated"; }
  /// The node did not run, and so has accepted no change.
  bool is_absence() const { return reason == "stopped" || reason == "ended" || reason == "paused"; }
};
using Gaps = std::vector<Gap>;

/// Whether a node's clock must have been ahead when it recorded this time.
bool is_ahead(Moment time);
/// Adds those of a page of /v1/events that are new, and keeps the oldest first.
void add_gaps(const Document& page, Gaps& gaps);
/// Leaves out those that end in the future. They come from a clock that was ahead, and cover recorded events.
Gaps credible(Gaps gaps);
/// Whether a reader must be told of it.
bool is_notable(const Gap& gap);
/// Returns the parts of `gaps` that lie in none of `times`.
Gaps without(Gaps gaps, const Gaps& times);
/// Returns the parts of `gaps` that lie in one of `times`.
Gaps overlaps_of(const Gaps& gaps, const Gaps& times);
/// `this node recorded nothing from 02:10:04 to 02:16:42`, for the last few that are notable. Empty if none is.
std::string lack_text(const Gaps& gaps);

}  // namespace muster::cli::history
