#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "server/core/values/record.hpp"

// What the nodes must still know of a failure after a restart. Each note is an extension of the record, whose value is
// a list of numbers. No note changes how a record is read, so earlier releases just pass them on.
namespace muster::core {

/// The most hashes in one note.
inline constexpr std::size_t noted_hashes_max = 8;

/// Slot::key_hash of the instances that have appeared at the address and port of this one after it failed. The note is
/// about one registration of a checked instance, or one home of a lease. A later one makes it void, also across a
/// partition.
std::vector<std::uint64_t> noted_successors(const Record& record);
inline bool has_noted_successors(const Record& record) {
  return record.extensions && !noted_successors(record).empty();
}
void note_successors(Record& record, std::vector<std::uint64_t> key_hashes, const Version& version);

/// Hashes of the names of services that once had an instance at the same address and port, side by side with this one.
std::vector<std::uint64_t> noted_companions(const Record& record);
void note_companions(Record& record, const std::vector<std::uint64_t>& service_hashes, const Version& version);

/// Whether the instance was hidden because the check with this hash got no response, and it has not passed since.
bool has_noted_silence(const Record& record, std::uint64_t target_hash);
/// Without a hash, it ends the note.
void note_silence(Record& record, std::optional<std::uint64_t> target_hash, const Version& version);

}  // namespace muster::core
