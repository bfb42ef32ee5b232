#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/core/base/time.hpp"
#include "server/store/file.hpp"

/// Snapshot files. Each contains byte strings (chunks) that only the caller interprets. A directory keeps the two
/// newest generations. So if the newest file is damaged, only the changes since the one before it are lost.
///
/// All functions block on the disk. Only one writer or call at a time may use a directory; between processes, the lock
/// of the data directory ensures that.
namespace muster::store {

class RunningChecksum;

/// Size limit of a chunk. A reader needs memory for one chunk.
inline constexpr std::size_t chunk_bytes_max = std::size_t{4} << 20;

/// Takes the chunks of a new snapshot.
class SnapshotOutput {
 public:
  virtual ~SnapshotOutput() = default;
  /// Returns false if writing has failed.
  virtual bool add(std::string_view chunk) = 0;
};

/// Writes a new generation, which becomes visible with commit(). If the writer is destroyed before that, nothing is
/// left of it. After the first failure nothing more is written, and commit() returns that problem. The earlier
/// generations are kept in that case.
class SnapshotWriter final : public SnapshotOutput {
 public:
  explicit SnapshotWriter(std::string directory);
  ~SnapshotWriter() override;
  SnapshotWriter(const SnapshotWriter&) = delete;
  SnapshotWriter& operator=(const SnapshotWriter&) = delete;

  /// Adds a chunk of at most chunk_bytes_max bytes; it may be empty. Returns false if writing has failed. Then stop.
  bool add(std::string_view chunk) override;

  /// Makes the generation durable, then removes all but one of the older ones. If only the removal fails, the returned
  /// problem says that the snapshot is written.
  Problem commit() &&;

 private:
  bool write(std::string_view bytes);
  bool flush();
  bool fail(const std::string& problem);
  Problem finish();

  std::string directory_;
  std::string temporary_;
  std::unique_ptr<RunningChecksum> checksum_;
  FileDescriptor file_;
  std::string pending_;
  std::uint64_t count_ = 0;
  Problem problem_;
};

/// Receives the chunks of a snapshot.
class SnapshotSink {
 public:
  virtual ~SnapshotSink() = default;
  /// A generation begins. If it is refused later, begin() is called again: forget everything from before.
  virtual void begin() = 0;
  /// The next chunk, valid during the call. Return false if its content is not valid. Then this generation is refused.
  virtual bool take(std::string_view chunk) = 0;
  /// All chunks were delivered. Return false if something is missing. Then this generation is refused.
  virtual bool end() = 0;
};

struct SnapshotReading {
  /// None if there is no usable snapshot. Then forget what the sink has received.
  std::optional<std::uint64_t> generation;
  std::string file;
  core::WallMs written_wall_ms = 0;  // modification time of the file
  std::uint64_t chunks = 0;
  std::uint64_t bytes = 0;  // size of the file
  /// One sentence for each newer generation that was refused, newest first: which file, why, and where it is now.
  std::vector<std::string> refused;
  /// Set if the directory cannot be read.
  Problem problem;
  /// The directory or a generation cannot be read, although it may be sound. No older one is delivered then.
  Problem inaccessible;
  std::vector<std::string> unreadable;  ///< the files that were set aside after an error of the disk
};

/// Delivers the newest generation that is complete and that the sink accepts. A file is verified completely before its
/// first chunk is delivered, and again during delivery. Memory is limited by chunk_bytes_max, whatever the file
/// contains. A refused file is renamed to `*.damaged`, and never removed. A file that cannot be read is
/// tried again, and keeps its name. It is normal if
/// there is no snapshot or no directory.
SnapshotReading read_snapshot(const std::string& directory, SnapshotSink& sink);

/// Verifies and delivers one file of any name, such as a backup. Never renames it.
Problem read_snapshot_file(const std::string& path, SnapshotSink& sink);

/// Keeps a generation as `*.damaged` too, so that later snapshots do not remove it. Use it if a part of its content
/// could not be used. Returns what became of the file, as the second half of a sentence.
std::string keep_as_damaged(const std::string& directory, std::uint64_t generation);

}  // namespace muster::store
