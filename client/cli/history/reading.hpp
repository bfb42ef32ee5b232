#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/cli/history/gaps.hpp"
#include "client/cli/history/packed_events.hpp"
#include "client/cli/session.hpp"

namespace muster::cli::history {

/// A time whose events come from another node.
struct Filled {
  Gap gap = {};
  std::string url = {};
};

/// Of which times the events are known.
struct Coverage {
  /// Why `since` is later than what was asked for.
  enum class Shortfall : std::uint8_t { none, not_kept, unreadable, too_many };

  Moment since = {};
  std::optional<Moment> until = {};
  Shortfall shortfall = Shortfall::none;
  bool has_joined_late = false;  ///< the node has learned of changes in the period that precede its own record
  Gaps of_node = {};             ///< as the node that was asked has named them
  Gaps gaps = {};                ///< what remains of those
  std::vector<Filled> filled = {};
  std::string unanswered = {};  ///< a node that the user has named, and that could not be asked
};

/// Reads the events of the period that the arguments name, and fills the node's gaps from other nodes.
Coverage read_events(Session& session, const Arguments& arguments, PackedEvents& events);

}  // namespace muster::cli::history
