#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <vector>

#include "proto/peer/notices.hpp"
#include "server/app/process/log.hpp"
#include "server/core/node.hpp"
#include "server/store/database.hpp"
#include "server/store/snapshot_file.hpp"

// The chunks of a snapshot and the rows of the database: what a node writes into them, and reads at its next start.
namespace muster::app {

/// The state that was found on disk at the start.
struct SavedState {
  std::deque<core::KeyedRecord> records;
  std::vector<core::KeyedRecord> later_writes;  ///< durable writes that the snapshot lacks
  bool has_damaged_database = false;
  /// Those that a snapshot of 0.7.0 or earlier has in a chunk of their own. Each has its time as its stamp.
  std::vector<peer::Retirement> retirements;
  std::vector<core::KnownPort> ports;  ///< from a restored backup, and from the file `known-ports`
  model::VersionVector known;
  model::VersionVector floors;
  bool found = false;                 ///< there was a valid snapshot
  bool served_before = false;         ///< the directory was used before, but its snapshot is lost or damaged
  std::uint64_t clock_mark = 0;       ///< 0 unless the wall clock has gone back
  std::uint64_t unusable = 0;         ///< records that were left out
  std::chrono::milliseconds away{0};  ///< time since the earlier boot was last known to run
};

/// Whether `later_writes` has a durable instance that is registered.
bool has_durable_instances(const SavedState& saved);

/// Reads the newest valid snapshot, and logs which ones are damaged, and which records cannot be used. Blocks. Throws
/// parts::StartRefused if a snapshot or the database cannot be read.
SavedState read_saved_state(const std::string& directory, core::WallMs now_ms, Log& log);

/// Reads one snapshot file, such as a backup. A record that cannot be used is a problem too. Blocks.
store::Problem read_saved_file(const std::string& path, SavedState& saved);

/// Adds the chunks of the snapshot to the file. Returns their size in bytes. The file reports errors at its commit.
std::uint64_t write_saved_state(const core::Snapshot& snapshot, store::SnapshotOutput& file,
                                std::span<const core::KnownPort> ports = {});

// The rows of the database. Each is a message of the peer protocol.
store::Row row_of(const core::Entry& entry);
/// Nothing for an unusable row.
std::optional<core::KeyedRecord> record_of_row(std::string_view bytes);

}  // namespace muster::app
