#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "server/core/values/view.hpp"

namespace muster::api::v1 {

/// Call it before all instances of a segment are decoded. Each is two pointers away, and rarely in a cache. In these
/// short loops the processor waits for many of them at once. Unless it is inlined, g++ removes the call as useless.
[[gnu::always_inline]] inline void prefetch(const core::Segment& segment) {
  constexpr std::size_t line_bytes = 64;
  constexpr std::size_t payload_bytes_max = 512;
  for (const core::EntryPtr& entry : segment.entries) {
    __builtin_prefetch(entry.get());
    __builtin_prefetch(&entry->record.registration);
    __builtin_prefetch(&entry->record.override_);
    __builtin_prefetch(&entry->visible);
  }
  for (const core::EntryPtr& entry : segment.entries) __builtin_prefetch(entry->record.registration->payload.data());
  for (const core::EntryPtr& entry : segment.entries) {
    const std::string_view payload = *entry->record.registration->payload;
    for (std::size_t at = 0; at < std::min(payload.size(), payload_bytes_max); at += line_bytes)
      __builtin_prefetch(&payload[at]);
  }
}

}  // namespace muster::api::v1
