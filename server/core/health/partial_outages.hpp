#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "server/core/health/checks.hpp"

namespace muster::core {

/// Counts the silent instances of each service that has a reserve. If they are most of its own, it would fail open and
/// list them, although its reserve may be known to work. Standings then calls in the reserve, and Liveness hides them.
///
/// An instance is *silent* if its probes or checks time out, and it is hidden or UP only because its service fails
/// open. Fewer than `self_preservation.failing_min` count as none.
class PartialOutages {
 public:
  /// The references must outlive this object. `settings` may change.
  PartialOutages(const Settings& settings, Records& records, const Checks& checks)
      : settings_(settings), records_(records), checks_(checks) {}

  void review();

 private:
  const Settings& settings_;
  Records& records_;
  const Checks& checks_;
  std::map<std::string, std::size_t> silent_;  ///< by service, at the last review
};

}  // namespace muster::core
