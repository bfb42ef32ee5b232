#include "server/core/values/record_memory.hpp"

namespace muster::core {
namespace {

constexpr std::size_t instance_overhead_bytes = 880;  ///< the slot, the entry and the indexes
constexpr std::size_t map_node_bytes = 170;
constexpr std::size_t override_overhead_bytes = 200;

std::size_t memory_of_entries(const MetadataOverrides& entries) {
  std::size_t bytes = 0;
  for (const auto& [name, entry] : entries)
    bytes += map_node_bytes + name.size() + (entry.value ? entry.value->capacity() : 0);
  return bytes;
}

}  // namespace

std::size_t memory_of(std::string_view id, const Record& record) {
  std::size_t bytes = instance_overhead_bytes + id.size();
  if (record.registration) bytes += record.registration->payload.size();
  if (record.metadata_overrides) bytes += memory_of_entries(*record.metadata_overrides);
  if (record.extensions) bytes += memory_of_entries(*record.extensions);
  if (record.override_)
    bytes += override_overhead_bytes + record.override_->reason.capacity() + record.override_->by.capacity();
  if (record.tombstone) bytes += record.tombstone->cancelled_by.size() + record.tombstone->evicted_by.size();
  return bytes;
}

std::size_t content_bytes_of(const Entry& entry) {
  constexpr std::size_t instance_bytes = 750, patched_key_bytes = 150, override_bytes = 200;
  const Record& record = entry.record;
  std::size_t bytes = instance_bytes + entry.id.size();
  if (record.registration) bytes += record.registration->payload.size();
  if (record.metadata_overrides)
    for (const auto& [name, patch] : *record.metadata_overrides)
      bytes += patched_key_bytes + name.size() + (patch.value ? patch.value->size() : 0);
  if (record.override_) bytes += override_bytes + record.override_->reason.size() + record.override_->by.size();
  return bytes;
}

std::size_t memory_of_orphan(const Entry& entry) {
  if (!override_value(entry.record)) return 0;
  Record rest;
  rest.override_ = entry.record.override_;
  rest.extensions = entry.record.extensions;
  constexpr std::size_t indexes = 2;                                              // each has a copy of the key
  const std::size_t of_service = service_overhead_bytes + entry.service->size();  // it may be its last record
  return memory_of(entry.id, rest) + of_service + indexes * (map_node_bytes + entry.service->size() + entry.id.size());
}

}  // namespace muster::core
