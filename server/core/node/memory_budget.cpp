#include "server/core/node/memory_budget.hpp"

#include <algorithm>
#include <chrono>

namespace muster::core {
namespace {

/// How long the place of an instance is kept for its replacement. Kubernetes allows a step of a rollout as long.
constexpr std::chrono::minutes replacement_time{10};
constexpr std::size_t small_change_bytes_max = 880;  ///< enough for a few patched keys
constexpr std::size_t emptied_services_max = 1000;
constexpr std::size_t few_ends_max = 4;
/// A service whose replacements crash too gets room for this many rounds of them, until some are evicted.
constexpr std::size_t crashed_generations_max = 3;

/// The size of a service, in which a crashed instance and its replacement count once.
std::size_t size_without_replaced(const Service& service) {
  return std::clamp(std::max(service.bytes_before_crashes, service.bytes_with_room),
                    service.bytes - service.crashed_bytes, service.bytes);
}

}  // namespace

bool MemoryBudget::admits(const Key& key, const Slot* slot, const Record& record, bool is_new_process) {
  std::size_t bytes = memory_of(key.id, record);
  const bool is_live = slot != nullptr && slot->live;
  const std::size_t before = is_live ? memory_of(*slot->entry) : 0;
  if (bytes <= before) return true;
  bytes -= before;
  if (is_live && admits_small_change(bytes)) return true;
  return (!is_live || is_new_process) && admits_instance(key.service, bytes);
}

bool MemoryBudget::has_room_for_ends(const Slot& slot, std::size_t count, bool is_peer_missing) const {
  if (!slot.live) return has_room_for_orphans();
  if (is_peer_missing) return count <= few_ends_max ? has_room_for_small_changes() : !is_full();
  return count <= few_ends_max ? !is_full() : counted_bytes() < limits_.registry_bytes / 2;
}

Outcome MemoryBudget::refuse() {
  ++refusals_;
  return {.result = Result::limit_reached, .limit = memory_limit_name};
}

void MemoryBudget::charge_change(std::size_t bytes_before) {
  const std::size_t sum = small_changes_bytes_ + catalog_.live_bytes();
  small_changes_bytes_ = has_room_for_rollouts() ? 0 : sum - std::min(sum, bytes_before);
}

bool MemoryBudget::admits_small_change(std::size_t bytes) const {
  return bytes <= small_change_bytes_max && has_room_for_small_changes();
}

bool MemoryBudget::admits_instance(const std::string& name, std::size_t bytes) {
  static const Service unknown{};
  const Service* const found = catalog_.find_service(name);
  const Service& service = found != nullptr ? *found : unknown;
  std::size_t of_service = held(service.peak, size_without_replaced(service));
  if (const auto emptied = emptied_.find(name); emptied != emptied_.end())
    of_service = held(emptied->second, of_service);
  const std::size_t present = service.bytes - std::min(service.crashed_bytes, crashed_generations_max * of_service);
  // Half of the instance must fit, since a replacement is rarely as large as its predecessor to the byte.
  const bool replaces = present + bytes / 2 <= of_service;
  if (!has_room_for_rollouts())
    return replaces && ((service.crashed_bytes > 0 && takes_crash_reserve(bytes)) || takes_freed_room(bytes));
  const std::size_t base = std::min(service.bytes_with_room, of_service);
  return replaces || (base > 0 && present <= base + base / 4);
}

/// Each replacement that is larger than its room raises the peak. That ends when they make up a sixteenth of it.
bool MemoryBudget::takes_freed_room(std::size_t bytes) {
  const std::size_t total = catalog_.live_bytes(), room = held(peak_, total) - total;
  if (bytes <= room) return true;
  if (bytes / 2 > room || excess_bytes_ > total / 16) return false;
  excess_bytes_ += bytes - room;
  return true;
}

bool MemoryBudget::takes_crash_reserve(std::size_t bytes) {
  if (crash_reserve_bytes_ + bytes > limits_.crash_reserve_bytes) return false;
  crash_reserve_bytes_ += bytes;
  return true;
}

/// The present size, or the larger one before instances have left lately.
std::size_t MemoryBudget::held(const RecentPeak& peak, std::size_t bytes) const {
  return time_.running() < peak.until ? std::max(peak.bytes, bytes) : bytes;
}

void MemoryBudget::written(Slot& slot) {
  if (has_room_for_rollouts()) small_changes_bytes_ = crash_reserve_bytes_ = excess_bytes_ = 0;
  // A node that starts gets the records in an order that says nothing about when they came.
  if (!is_full() || !startup_.ready() || counted_bytes() - content_bytes_of(*slot.entry) < limits_.registry_bytes)
    slot.service->bytes_with_room = slot.service->bytes;
}

void MemoryBudget::restored(const Key& key) {
  const Slot* slot = catalog_.find(key.service, key.id);
  if (slot == nullptr) return;
  slot->service->bytes_with_room = slot->service->bytes;
  // A rollout may have emptied the service just before this node started.
  const bool was_emptied = slot->service->size == 0 && !slot->archived && slot->entry->record.registration;
  if (!was_emptied || emptied_.size() >= emptied_services_max) return;
  RecentPeak& peak = emptied_[key.service];
  peak = {peak.bytes + memory_of(*slot->entry), time_.running() + replacement_time};
}

void MemoryBudget::ending(Slot& slot) {
  const Monotonic until = time_.running() + replacement_time;
  slot.service->peak = {held(slot.service->peak, size_without_replaced(*slot.service)), until};
  // The room of a crashed instance goes back to the reserve from which its replacement has borrowed.
  const std::size_t returned =
      slot.service->crashed_bytes > 0 ? std::min(crash_reserve_bytes_, memory_of(*slot.entry)) : 0;
  crash_reserve_bytes_ -= returned;
  peak_ = {held(peak_, catalog_.live_bytes()) - returned, until};
  if (slot.service->size > 1 || peak_.bytes < limits_.registry_bytes / 2) return;
  if (emptied_.size() >= emptied_services_max)
    std::erase_if(emptied_, [this](const auto& item) { return item.second.until <= time_.running(); });
  if (emptied_.size() < emptied_services_max) emptied_[*slot.service->name] = slot.service->peak;
}

}  // namespace muster::core
