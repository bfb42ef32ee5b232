#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/store/file.hpp"

/// The names of snapshot files in a directory: `snapshot-000000000042` is generation 42,
/// `snapshot-000000000042.damaged` was refused or had unusable records, `snapshot-000000000042.unreadable` was set
/// aside after an error of the disk, and `snapshot.new` is being written. Other files are ignored.
namespace muster::store {

inline constexpr std::uint64_t generation_max = 999'999'999'999;
inline constexpr std::size_t generations_kept = 2;

struct SnapshotListing {
  std::vector<std::uint64_t> generations;  // newest first
  std::vector<std::uint64_t> damaged;      // newest first
  std::vector<std::uint64_t> unreadable;   // in any order
  Problem problem;                         // set if the directory cannot be read; a missing one counts as empty
  bool is_incomplete = false;              // the problem may hide snapshots
};

SnapshotListing list_snapshots(const std::string& directory);

std::string temporary_path(const std::string& directory);
std::string generation_path(const std::string& directory, std::uint64_t generation);
std::string damaged_path(const std::string& directory, std::uint64_t generation);
std::string unreadable_path(const std::string& directory, std::uint64_t generation);

/// The directory of the database. 0.3.0 keeps small snapshots there, with the checked instances that have changed
/// lately.
std::string checked_directory_of(const std::string& data_directory);

/// Removes a file. Succeeds if there is none.
Problem remove_file(const std::string& path);
/// Removes an old snapshot, unless it may not be read: the newer ones may lack what it contains.
Problem remove_if_readable(const std::string& path);

}  // namespace muster::store
