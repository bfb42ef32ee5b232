#pragma once

#include <chrono>
#include <optional>

#include "client/sync/compare/state.hpp"
#include "client/sync/entry.hpp"

// An import whose original cannot be seen for too long becomes *stale*, in two steps. It first gets the mark
// `stale_key`. If that stands, it becomes the last reserve of its service, which the nodes keep out of service while
// any other instance works. Both marks are in muster, so they outlast a restart of this process.
namespace muster::sync {

/// In this time, a process of the link that still reaches the source removes new marks, so callers notice nothing.
inline constexpr std::chrono::seconds stale_marks_stand_after{3};

inline bool is_stale(const Entry& entry) {
  return entry.metadata.contains(stale_key);
}

/// Returns what a copy without its source must become, or nothing if it stays as it is.
std::optional<Entry> next_stale_form(const Entry& copy, bool is_outdated, bool marks_stand);

/// Returns a stale copy as it was before, or nothing if it is not stale.
std::optional<Entry> without_stale_marks(const Entry& copy, const Link& link);
/// Whether `without_stale_marks` could undo the marks. They overwrite the rank of an original that is a standby itself.
bool can_undo_stale_marks(const Entry& copy, const Link& link);

}  // namespace muster::sync
