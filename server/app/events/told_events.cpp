#include "server/app/events/told_events.hpp"

#include <algorithm>

#include "server/store/snapshot_format.hpp"

namespace muster::app {
namespace {

std::uint64_t subject_of_event(const Event& event) {
  const std::uint64_t kind = event.is_preservation() ? event.node + static_cast<std::uint64_t>(event.scope) : 0;
  return store::checksum(event.id, store::checksum(event.name, kind));
}

}  // namespace

void ToldEvents::Last::follow(const Event& event) {
  clock = std::max(clock, event.clock);
  listed = event.new_status.has_value();
  if (event.clock == 0)
    observed = event.cause;
  else if (event.old_status != event.new_status)
    observed.reset();
}

void ToldEvents::remember(const Event& event) {
  if (event.is_of_instance() || !event.has_unknown_cause()) last_[subject_of_event(event)].follow(event);
}

bool ToldEvents::is_away(const Event& of_node) const {
  const auto found = last_.find(subject_of_event(of_node));
  return found != last_.end() && found->second.observed != cause_number("node_back") &&
         found->second.observed != cause_number("node_joined");
}

bool ToldEvents::judge(const Event& event, Source source) {
  // Sending a drain again is no event, but gives it a later clock than the one that was told.
  if (!settled_ && source == Source::past && event.is(core::Cause::drained) && event.at_ms <= until_ms_) return false;
  const auto found = last_.find(subject_of_event(event));
  if (found == last_.end())
    return settled_ || source == Source::own_write || event.clock == 0 || event.at_ms >= since_ms_;
  if (repeats(found->second, event, source)) return false;
  found->second.follow(event);
  return true;
}

bool ToldEvents::repeats(const Last& last, const Event& event, Source source) const {
  if (source == Source::own_write) return false;
  // An old write is news if it brings an instance back or removes it, as when a partition heals.
  if (event.clock != 0)
    return event.clock <= last.clock && (source == Source::past || last.listed == event.new_status.has_value());
  if (event.is(core::Cause::expired)) return !last.listed;
  if (settled_) return false;
  const bool was_hidden = last.observed == cause_number("unreachable");
  if (event.cause == cause_number("check_failing"))
    return event.old_status == event.new_status && (was_hidden || last.observed == event.cause);
  return last.observed == event.cause && (was_hidden || event.cause == cause_number("preservation_began"));
}

}  // namespace muster::app
