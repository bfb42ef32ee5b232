#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "client/sync/compare/state.hpp"

namespace muster::sync {

/// In this time, a process of the link that still reaches the source removes new marks, so callers notice nothing.
inline constexpr std::chrono::seconds stale_marks_stand_after{3};

inline bool is_stale(const Entry& entry) {
  return entry.metadata.contains(stale_key);
}

/// Decides about the imports of one service whose originals cannot be seen.
///
/// An outdated copy that is up first gets the mark `stale_key`. It is then out of service for as long as an instance
/// without that mark can take its calls. Since the mark is in muster, it outlasts a restart of this process, and two
/// links that have both lost their sources do not give way to each other.
class StaleRule {
 public:
  /// The state outlives the rule.
  StaleRule(const ServiceState& state, bool marks_stand);

  /// Returns what the copy must become, or nothing if it stays as it is.
  std::optional<Entry> next_form(const std::string& id, const Entry& copy) const;

 private:
  const ServiceState& state_;
  bool marks_stand_;
  bool has_other_instance_;
};

}  // namespace muster::sync
