#include "client/sync/compare/stale.hpp"

#include <utility>

namespace muster::sync {

std::optional<Entry> next_stale_form(const Entry& copy, bool is_outdated, bool marks_stand) {
  if (is_stale(copy) ? !marks_stand : !(is_outdated && copy.up)) return std::nullopt;
  Entry next = copy;
  next.metadata[stale_key] = "true";
  if (is_stale(copy)) next.metadata[reserve_key] = last_reserve;
  next.up = true;  // a process of 0.5.0 may have taken it out of service
  return next == copy ? std::nullopt : std::optional(std::move(next));
}

std::optional<Entry> without_stale_marks(const Entry& copy, const Link& link) {
  if (!is_stale(copy)) return std::nullopt;
  Entry fresh = copy;
  fresh.metadata.erase(stale_key);
  fresh.metadata.erase(reserve_key);
  if (link.is_reserve) fresh.metadata[reserve_key] = usual_reserve;
  return fresh;
}

bool can_undo_stale_marks(const Entry& copy, const Link& link) {
  const auto rank = copy.metadata.find(reserve_key);
  return is_stale(copy) || rank == copy.metadata.end() || (link.is_reserve && rank->second == usual_reserve);
}

}  // namespace muster::sync
