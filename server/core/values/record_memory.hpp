#pragma once

#include <cstddef>
#include <string_view>

#include "server/core/values/view.hpp"

// Estimates of the memory that records take, in bytes. See node/memory_budget.hpp for their use.
namespace muster::core {

/// A service, with its places in the indexes but without its name.
inline constexpr std::size_t service_overhead_bytes = 700;

/// Counts every member whose size a caller decides, and all extensions, also those of later releases.
std::size_t memory_of(std::string_view id, const Record& record);
inline std::size_t memory_of(const Entry& entry) {
  return memory_of(entry.id, entry.record);
}

/// The part of memory_of() that counts towards `memory.registry_percent`: what callers have written, and a fixed amount
/// for each item. Operators have sized their nodes by these amounts, so they stay when an estimate is corrected.
std::size_t content_bytes_of(const Entry& entry);

/// What stays of an ended instance for the sake of its drains, after its tombstone has gone. 0 if it has no drain.
std::size_t memory_of_orphan(const Entry& entry);

}  // namespace muster::core
