#include "server/app/events/told_events.hpp"

#include <algorithm>
#include <utility>

#include "server/store/snapshot_format.hpp"

namespace muster::app {
namespace {

std::uint64_t subject_of_event(const Event& event) {
  const std::uint64_t kind = event.is_preservation() ? event.node + static_cast<std::uint64_t>(event.scope) : 0;
  return store::checksum(event.id, store::checksum(event.name, kind));
}

std::uint64_t hash_of_write(const Event& event) {
  return store::checksum(event.id, store::checksum(event.name, event.clock * 256 + event.cause));
}

std::uint64_t hash_of_drain(const Event& event) {
  return event.other_ms ? store::checksum(event.reason, static_cast<std::uint64_t>(*event.other_ms)) : 0;
}

/// Whether the record has the write with this clock, or a later one that readers see.
bool has_caught_up(const core::Record& record, std::uint64_t clock) {
  const auto is_as_late = [clock](const auto& part) { return part && part->version.clock >= clock; };
  if (is_as_late(record.registration) || is_as_late(record.override_) || is_as_late(record.unreachable)) return true;
  if (record.metadata_overrides)
    for (const auto& [key, entry] : *record.metadata_overrides)
      if (entry.version.clock >= clock) return true;
  return record.home.version.clock == clock;
}

}  // namespace

void ToldEvents::Last::follow(const Event& event) {
  clock = std::max(clock, event.clock);
  listed = event.new_status.has_value();
  has_failed = has_failed && event.new_status == core::Status::down;
  if (event.changed.has(api::v1::Aspect::drain)) drain = hash_of_drain(event);
  if (event.clock == 0)
    observed = event.cause;
  else if (event.old_status != event.new_status)
    observed.reset();
}

void ToldEvents::begin(Older older) {
  older_ = std::move(older);
  clocks_ = older_.older_clocks;
  has_begun_ = true;
}

void ToldEvents::remember(const Event& event) {
  if (event.clock != 0) {
    writes_.insert(hash_of_write(event));
    clocks_[event.node] = std::max(clocks_[event.node], event.clock);
  }
  if (!event.is_of_instance() && event.has_unknown_cause()) return;
  Last& last = last_[subject_of_event(event)];
  last.follow(event);
  last.has_failed = event.new_status == core::Status::down;
}

bool ToldEvents::is_away(const Event& of_node) const {
  const auto found = last_.find(subject_of_event(of_node));
  return found != last_.end() && found->second.observed != cause_number("node_back") &&
         found->second.observed != cause_number("node_joined");
}

bool ToldEvents::judge(const Event& event, Source source, const core::Entry* before) {
  const std::uint64_t subject = subject_of_event(event);
  const auto found = last_.find(subject);
  Last* const last = found == last_.end() ? nullptr : &found->second;
  // The core reports the drain of an instance that is new to it right after the registration.
  const bool is_of_new_instance = std::exchange(just_registered_, 0) == subject && source == Source::past;
  if (source != Source::own_write && !is_of_new_instance) {
    if (source == Source::past && event.is(core::Cause::drained) && repeats_drain(last, event)) return false;
    if (last == nullptr && !settled_ && event.clock != 0 && was_received(event, older_.older_clocks)) return false;
    if (last != nullptr &&
        (event.clock != 0 ? repeats_write(*last, event, source, before) : repeats_finding(*last, event)))
      return false;
  }
  const bool is_repeated = last != nullptr && repeats_failure(*last, event);
  if (last != nullptr) last->follow(event);
  if (event.is(core::Cause::registered)) just_registered_ = subject;
  return !is_repeated;
}

/// The writes of one node arrive in their order, so an earlier run that has told a later one has had this one too.
bool ToldEvents::was_received(const Event& event, const ClocksOfNodes& clocks) const {
  const auto found = clocks.find(event.node);
  return (found != clocks.end() && event.clock <= found->second) || event.at_ms < older_.dropped_until_ms;
}

/// Sending a drain again is no event, but gives it a later clock than the one that was told.
bool ToldEvents::repeats_drain(const Last* last, const Event& event) const {
  if (settled_) return false;
  if (last != nullptr && last->drain) return *last->drain == hash_of_drain(event);
  return (!older_.older_clocks.empty() || older_.dropped_until_ms != 0) && event.at_ms <= older_.until_ms;
}

bool ToldEvents::repeats_write(const Last& last, const Event& event, Source source, const core::Entry* before) {
  if (event.clock > last.clock) return false;
  const bool stays = last.listed == event.new_status.has_value();
  if (source == Source::past) return (stays && !last.listed) || was_received(event, clocks_);
  // An old write is news if it brings an instance back or removes it, as when a partition heals.
  if (!stays) return false;
  if (writes_.erase(hash_of_write(event)) != 0 && !settled_) return true;
  // What changes a record that has all that was told, has not been told.
  return was_received(event, clocks_) && (before == nullptr || !has_caught_up(before->record, last.clock));
}

/// A snapshot from before a failure lists the instance as UP, until this node finds or is told the failure again.
bool ToldEvents::repeats_failure(const Last& last, const Event& event) const {
  api::v1::Choices only_status;
  only_status.add(api::v1::Aspect::status);
  return !settled_ && last.has_failed && event.old_status == core::Status::up &&
         event.new_status == core::Status::down && event.changed.bits() == only_status.bits();
}

bool ToldEvents::repeats_finding(const Last& last, const Event& event) const {
  if (event.is(core::Cause::expired)) return !last.listed;
  if (settled_) return false;
  const bool was_hidden = last.observed == cause_number("unreachable");
  if (event.cause == cause_number("check_failing"))
    return event.old_status == event.new_status && (was_hidden || last.observed == event.cause);
  return last.observed == event.cause && (was_hidden || event.cause == cause_number("preservation_began"));
}

}  // namespace muster::app
