#include "server/core/health/successors.hpp"

#include <algorithm>
#include <utility>

namespace muster::core {
namespace {

/// A service of up to this size is also searched for a successor that registered before the connection was closed.
constexpr std::size_t instances_to_compare = 1'000;
/// A registration at another node may seem this much earlier than it was.
constexpr WallMs clocks_differ_ms = 250;
/// More than one for each new watcher, so that obsolete ones leave faster than they come.
constexpr std::size_t examined_per_watcher = 2, examined_per_timer = 16;

bool has_target(const Record& record, const ProbeTarget& target) {
  const std::string_view payload = *record.registration->payload;
  return target_of(payload) == target || target_of(payload, /*second_port=*/true) == target;
}

bool serves_at(const Entry& entry, const ProbeTarget& target) {
  return !is_unreachable(entry.record) && has_target(entry.record, target);
}

}  // namespace

void Successors::watch(const Slot& slot) {
  drop_obsolete(examined_per_watcher);
  const auto target = target_of(*slot.entry->record.registration->payload, slot.port.second_port);
  if (!target) return;
  watchers_.push_back({slot.key(), slot.port.closed_ms, target->text()});
  ++ports_[watchers_.back().target].watchers;
}

void Successors::registered(const Slot& slot, const Record* before) {
  const model::Payload& payload = slot.entry->record.registration->payload;
  if (ports_.empty() || (before && before->registration->payload == payload)) return;
  for (const bool second_port : {false, true}) {
    const auto target = target_of(*payload, second_port);
    const auto place = target ? ports_.find(target->text()) : ports_.end();
    if (place == ports_.end() || (before && has_target(*before, *target))) continue;
    place->second.newcomer = slot.key();
    place->second.appeared_ms = slot.entry->times.registered_ms;
  }
}

void Successors::pass_time() {
  drop_obsolete(examined_per_timer);
}

void Successors::drop_obsolete(std::size_t to_examine) {
  for (std::size_t left = std::min(to_examine, watchers_.size()); left > 0; --left) {
    Watcher watcher = std::move(watchers_.front());
    watchers_.pop_front();
    const Slot* slot = records_.find(watcher.key);
    if (slot && slot->live && slot->port.connection == 0 && slot->port.closed_ms == watcher.closed_ms)
      watchers_.push_back(std::move(watcher));
    else if (const auto place = ports_.find(watcher.target); --place->second.watchers == 0)
      ports_.erase(place);
  }
}

/// A successor has registered after this instance last renewed. One process may register several services on one port.
/// So an instance of another service counts only if it appeared there after the connection of this one was closed.
std::string Successors::of(const Slot& slot, const ProbeTarget& target) const {
  const ServiceViewPtr service = records_.catalog().service_view(*slot.service->name);
  std::string out;
  if (service && service->size <= instances_to_compare)
    service->for_each([&](const EntryPtr& entry) {
      if (entry->id != slot.entry->id && entry->times.registered_ms > slot.renewed_ms && serves_at(*entry, target))
        out = entry->id;
    });
  const auto place = ports_.find(target.text());
  if (!out.empty() || place == ports_.end()) return out;
  const WallMs closed_ms = time_.wall_ms() - (static_cast<std::uint32_t>(time_.wall_ms()) - slot.port.closed_ms);
  if (place->second.appeared_ms <= std::max(slot.renewed_ms, closed_ms - clocks_differ_ms)) return {};
  const Slot* newcomer = records_.find(place->second.newcomer);
  if (!newcomer || newcomer == &slot || !newcomer->live || !serves_at(*newcomer->entry, target)) return {};
  // A reader of this service may not be allowed to know the name of another one.
  return newcomer->service == slot.service ? newcomer->entry->id : "an instance of another service";
}

}  // namespace muster::core
