#include "server/app/events/event_ring.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "server/core/encoding/author.hpp"

namespace muster::app {

void EventRing::note_dropped(const Slot& slot) {
  // The times before a step back may lie in the future.
  if (set_back_after_ && slot.number > *set_back_after_ && reach_.first <= *set_back_after_ + 1)
    reach_.since_ms = slot.at_ms;
  reach_ = {slot.number + 1, std::max(reach_.since_ms, slot.at_ms)};
  latest_dropped_ms_ = std::max(latest_dropped_ms_, slot.at_ms);
}

EventRing::Block& EventRing::block_with_room(std::size_t size) {
  constexpr std::size_t usual_block_bytes = std::size_t{32} << 10;
  if (!blocks_.empty() && blocks_.back().bytes.size() + size <= blocks_.back().bytes.capacity()) return blocks_.back();
  if (slots_.empty() && !blocks_.empty()) free_oldest_block();
  Block& block = blocks_.emplace_back();
  block.bytes.reserve(std::max(size, usual_block_bytes));
  block_bytes_ += block.bytes.capacity();
  return block;
}

void EventRing::free_oldest_block() {
  block_bytes_ -= blocks_.front().bytes.capacity();
  blocks_.pop_front();
}

void EventRing::drop_excess() {
  constexpr std::size_t slot_bytes = 3 * sizeof(Slot);  // the pool grows in large steps
  const std::size_t bytes_max = std::max(max_ * bytes_per_event, std::size_t{1} << 20);
  while (slots_.size() > max_ || (slots_.size() > 1 && block_bytes_ + slots_.size() * slot_bytes > bytes_max)) {
    note_dropped(slots_.front());
    slots_.pop_front();
    if (--blocks_.front().events == 0 && blocks_.size() > 1) free_oldest_block();
  }
}

std::string_view EventRing::add(const Event& event) {
  const std::size_t size = encoded_size(event);
  Block& block = block_with_room(size);
  const std::size_t offset = block.bytes.size();
  block.bytes.resize(offset + size);
  encode_event(event, &block.bytes[offset]);
  const std::string_view bytes = std::string_view(block.bytes).substr(offset);
  slots_.push_back({event.number, event.at_ms, bytes});
  ++block.events;
  drop_excess();
  return bytes;
}

void EventRing::resize(std::size_t max) {
  max_ = max;
  drop_excess();
}

std::size_t EventRing::count_below(std::uint64_t number) const {
  const auto end = std::ranges::partition_point(slots_, [number](const Slot& slot) { return slot.number < number; });
  return static_cast<std::size_t>(end - slots_.begin());
}

void EventRing::teach_hosts(EventSearch& search) const {
  for (const Slot& slot : slots_) search.learn_host(decode_event(slot.bytes));
}

void EventRing::offer_to(EventSearch& search) const {
  const EventSearch::Range& range = search.unread();
  const core::WallMs since_ms = search.query().since_ms.value_or(0);
  std::size_t begin = count_below(range.first), end = count_below(range.last + 1);
  while (begin < end && !search.is_done()) {
    const Slot& slot = range.backwards ? slots_[--end] : slots_[begin++];
    if (slot.at_ms >= since_ms) search.offer(slot.bytes);
  }
}

std::vector<Loss> EventRing::losses(core::WallMs since_ms) const {
  constexpr std::size_t read_max = 10'000;
  std::map<std::string_view, std::map<std::string_view, Event>> lost;  // by service and id
  std::map<std::pair<std::string_view, std::string_view>, core::WallMs> crashed;
  const std::size_t first = slots_.size() - std::min(slots_.size(), read_max);
  const bool has_dropped = reach_.first > 1 && latest_dropped_ms_ >= since_ms;
  const bool may_be_more = first > 0 ? slots_[first - 1].at_ms >= since_ms : has_dropped;
  for (std::size_t index = first; index < slots_.size(); ++index) {
    if (slots_[index].at_ms < since_ms - loss_memory.count()) continue;  // a crash comes before its eviction
    const Event event = decode_event(slots_[index].bytes);
    if (event.is_of_reserve) continue;
    const Finding finding = event.finding();
    // Only a host that runs can refuse a connection.
    if (finding == Finding::crashed || finding == Finding::check_refused)
      crashed.emplace(std::pair(event.name, event.id), event.at_ms);
    if (event.new_status == core::Status::up) crashed.erase({event.name, event.id});
    if (event.at_ms < since_ms) continue;
    const bool evicted = (event.is(core::Cause::expired) && finding != Finding::cause_unknown) ||
                         event.is(core::Cause::preservation_expired);
    if (evicted || (event.is(core::Cause::cancelled) && !core::remark_of_author(event.by).empty())) {
      lost[event.name].insert_or_assign(event.id, event);
    } else if (!lost.empty() && event.new_status == core::Status::up && event.old_status != core::Status::up) {
      const auto of_service = lost.find(event.name);
      if (of_service == lost.end()) continue;
      std::erase_if(of_service->second, [&](const auto& one) {
        return one.first == event.id || (event.address && one.second.address == event.address);
      });
    }
  }
  std::vector<Loss> out;
  for (const auto& [service, by_id] : lost) {
    for (const auto& item : by_id) {
      const Event& event = item.second;
      const auto crash = crashed.find({service, event.id});
      const bool has_crashed = crash != crashed.end();
      std::string_view failure = has_crashed ? "crashed, and was evicted" : "";
      if (event.is(core::Cause::cancelled)) failure = core::remark_of_author(event.by);
      out.push_back({std::string(service), std::string(event.id), event.address ? model::to_string(*event.address) : "",
                     std::string(event.host_name), std::string(failure), has_crashed ? crash->second : event.at_ms,
                     std::string(event.version), may_be_more});
    }
  }
  return out;
}

}  // namespace muster::app
