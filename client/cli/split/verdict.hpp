#pragma once

#include <chrono>
#include <string>

#include "client/cli/session.hpp"

namespace muster::cli {

struct EndOfWait {
  Document split;            ///< As it was seen last. Null if it has ended.
  std::string failure = {};  ///< Empty if every judged version has passed.
};

/// Whether the nodes judge a version of this split.
bool has_judged_version(const Document& split);

/// Reads the split until its judged versions have passed, one has failed, somebody has changed it, or the time is up.
/// It goes on while no node responds, or only an isolated one.
EndOfWait wait_for_verdict(Session& session, const Document& split, std::chrono::milliseconds timeout);

}  // namespace muster::cli
