#include "client/sync/compare/stale.hpp"

#include <algorithm>

namespace muster::sync {
namespace {

/// The link's own copies do not count, since an operator may have drained them.
bool can_take_calls(const Items::value_type& one) {
  const Entry& entry = one.second.entry;
  return !one.second.own && entry.up && entry.port != 0 && !is_stale(entry) && !has_no_weight(entry);
}

}  // namespace

StaleRule::StaleRule(const ServiceState& state, bool marks_stand)
    : state_(state),
      marks_stand_(marks_stand),
      has_other_instance_(std::ranges::any_of(state.items.muster, can_take_calls)) {}

std::optional<Entry> StaleRule::next_form(const std::string& id, const Entry& copy) const {
  const bool needs_mark = !is_stale(copy) && copy.up && state_.outdated.muster.contains(id);
  const bool gives_way = is_stale(copy) && copy.up && has_other_instance_ && marks_stand_;
  const bool returns = is_stale(copy) && !copy.up && !has_other_instance_;
  if (!needs_mark && !gives_way && !returns) return std::nullopt;
  Entry next = copy;
  next.metadata[stale_key] = "true";
  next.up = !gives_way;
  return next;
}

}  // namespace muster::sync
