#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/cli/history/gaps.hpp"
#include "client/cli/session.hpp"

// Each node tells the history from its own events. So this finds the node that has missed the least, and asks it.
namespace muster::cli::history {

/// A time of which a node has no record, but another has.
struct Filled {
  Gap gap = {};
  std::string url = {};  ///< of the other
};

struct Told {
  Document history = {};  ///< of GET /v1/history
  Document source = {};   ///< see Session::source()
  std::vector<Filled> filled = {};
  std::optional<Gap> known_elsewhere = {};  ///< a gap of the history, in which another node has seen more
  std::string unanswered = {};              ///< a node that the user has named, and that could not be asked
};

/// Adds the period and the service of the arguments to `query`.
Told ask_for_history(Session& session, const Arguments& arguments, const Admin::Query& query);

}  // namespace muster::cli::history
