#include "server/core/node/spare_room.hpp"

#include <cstddef>

namespace muster::core {
namespace {

constexpr std::size_t small_growth_bytes_max = 256;

/// Whether this many eighths of the limit are used.
bool has_used_eighths(std::size_t used, std::size_t eighths, std::size_t limit) {
  return static_cast<double>(used) * 8 >= static_cast<double>(limit) * static_cast<double>(eighths);
}

}  // namespace

const char* SpareRoom::limit_for(const Register& command, const Slot* slot) const {
  static const Service unknown{};
  const bool is_live = slot != nullptr && slot->live;
  if (is_live && command.payload.size() <= slot->entry->record.registration->payload.size() + small_growth_bytes_max)
    return nullptr;
  const Service* const found = catalog_.find_service(command.key.service);
  const Service& service = found != nullptr ? *found : unknown;
  const bool replaces = !is_live && replaces_one_that_left(command, service);
  const bool refills = refill_.completeness(time_.running()) == Completeness::refilling;
  const std::size_t usual_eighths = refills ? 2 : 6;
  const auto exceeds = [&](std::size_t used, std::size_t of_service, std::size_t limit) {
    return replaces ? has_used_eighths(used, 7, limit) : has_used_eighths(used + of_service, usual_eighths, limit);
  };
  const MemoryLimits& memory = limits_.memory;
  if (exceeds(catalog_.counted_bytes(memory), service.bytes, memory.registry_bytes)) return memory_limit_name;
  if (!is_live && exceeds(catalog_.live(), service.size, limits_.instances)) return "limits.instances";
  return service.size == 0 && exceeds(catalog_.live_services(), 0, limits_.services) ? "limits.services" : nullptr;
}

/// Half of the instance must fit, since a replacement is rarely as large as its predecessor to the byte.
bool SpareRoom::replaces_one_that_left(const Register& command, const Service& service) const {
  Record record;
  record.registration.emplace().payload = command.payload;
  return time_.running() < service.peak.until &&
         service.bytes + memory_of(command.key.id, record) / 2 <= service.peak.bytes;
}

}  // namespace muster::core
