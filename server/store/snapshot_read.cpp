#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "server/store/damaged_files.hpp"
#include "server/store/read_errors.hpp"
#include "server/store/snapshot_directory.hpp"
#include "server/store/snapshot_file.hpp"
#include "server/store/snapshot_format.hpp"

namespace muster::store {
namespace {

constexpr std::size_t read_ahead_bytes = std::size_t{64} << 10;  // so that small chunks share one system call

/// Reads a file once from its beginning. Problems are the second half of a sentence about the file.
class Pass {
 public:
  Pass(const FileDescriptor& file, std::uint64_t size) : file_(file), left_(size) {}

  /// Verifies the file and delivers its chunks to `sink`. If `sink` is null, only verifies.
  Problem run(SnapshotSink* sink);
  std::uint64_t chunks() const { return count_; }
  /// The errno if the problem is an error of the system, which says nothing about the content. Otherwise 0.
  int read_error() const { return read_error_; }

 private:
  Problem read(std::size_t size);
  Problem read_chunk();
  Problem read_trailer();

  const FileDescriptor& file_;
  std::uint64_t left_;  // bytes of the file that were not read yet
  std::string ahead_;
  std::size_t ahead_used_ = 0;
  std::string bytes_;  // the result of the last read()
  RunningChecksum checksum_;
  std::uint64_t count_ = 0;
  int read_error_ = 0;
};

Problem Pass::run(SnapshotSink* sink) {
  if (left_ < snapshot_header_size + snapshot_trailer_size) return "is cut off";
  read_error_ = ::lseek(file_.get(), 0, SEEK_SET) != 0 ? errno : 0;
  if (read_error_ != 0) return "cannot be read: " + std::generic_category().message(errno);
  if (Problem problem = read(snapshot_header_size)) return problem;
  if (Problem problem = header_problem(bytes_)) return problem;
  checksum_.add(bytes_);
  if (sink != nullptr) sink->begin();
  while (left_ > snapshot_trailer_size) {
    if (Problem problem = read_chunk()) return problem;
    if (sink != nullptr && !sink->take(bytes_))
      return "is complete, but its chunk " + std::to_string(count_ - 1) + " makes no sense";
  }
  if (Problem problem = read_trailer()) return problem;
  if (sink != nullptr && !sink->end()) return "is undamaged, but some of its content is missing";
  return std::nullopt;
}

/// Precondition: the file has `size` more bytes.
Problem Pass::read(std::size_t size) {
  bytes_.assign(ahead_, ahead_used_, size);
  ahead_used_ += bytes_.size();
  std::size_t missing = size - bytes_.size();
  std::ptrdiff_t count = 0;
  if (missing >= read_ahead_bytes) {
    bytes_.resize(size);
    count = read_up_to(file_, bytes_.data() + size - missing, missing);
    if (count > 0) missing -= static_cast<std::size_t>(count);
  } else if (missing > 0) {
    ahead_.resize(read_ahead_bytes);
    count = read_up_to(file_, ahead_.data(), ahead_.size());
    const int error = errno;
    ahead_.resize(count < 0 ? 0 : static_cast<std::size_t>(count));
    errno = error;
    ahead_used_ = std::min(missing, ahead_.size());
    bytes_.append(ahead_, 0, ahead_used_);
    missing -= ahead_used_;
  }
  read_error_ = count < 0 ? errno : 0;
  if (read_error_ != 0) return "cannot be read: " + std::generic_category().message(errno) + "; check the disk";
  if (missing > 0) return "became shorter while it was read";
  left_ -= size;
  return std::nullopt;
}

Problem Pass::read_chunk() {
  const std::uint64_t before_trailer = left_ - snapshot_trailer_size;
  const std::string name = "chunk " + std::to_string(count_);
  if (before_trailer < snapshot_frame_size) return "is damaged at the end of its chunks";
  if (Problem problem = read(snapshot_frame_size)) return problem;
  checksum_.add(bytes_);
  const ChunkFrame frame = decode_frame(bytes_);
  if (frame.length > chunk_bytes_max || frame.length > before_trailer - snapshot_frame_size)
    return "is damaged: the length of its " + name + " is impossible";
  if (Problem problem = read(frame.length)) return problem;
  if (checksum(bytes_, count_) != frame.checksum) return "is damaged: its " + name + " has a wrong checksum";
  checksum_.add(bytes_);
  ++count_;
  return std::nullopt;
}

Problem Pass::read_trailer() {
  if (Problem problem = read(snapshot_trailer_size)) return problem;
  const std::string_view trailer = bytes_;
  const std::string_view covered = trailer.substr(0, snapshot_trailer_size - 8);
  checksum_.add(covered);
  if (covered != encode_trailer(count_)) return "is damaged: its trailer is missing, or belongs to another snapshot";
  if (decode_number(trailer.substr(covered.size())) != checksum_.value())
    return "is damaged: the checksum of the file is wrong";
  return std::nullopt;
}

/// Renames a refused file. Returns what became of it.
std::string put_aside(const std::string& directory, std::uint64_t generation) {
  const std::string path = generation_path(directory, generation);
  const std::string aside = unused_damaged_path(path);
  if (::rename(path.c_str(), aside.c_str()) != 0) return failure("it", "renamed", errno);
  return "it is kept as " + aside;
}

/// The one before it would bring back removed instances. And after a restore, only the snapshot has the durable data.
std::string unreadable_snapshot_text(const std::string& path, int error) {
  return unreadable_text(path, error,
                         "the node then uses the snapshot before it, if any, and what its database and its peers have");
}

/// Returns true if this generation was delivered. If it was refused, returns false and adds the reason to `reading`.
bool try_generation(const std::string& directory, std::uint64_t generation, SnapshotSink& sink,
                    SnapshotReading& reading) {
  const std::string path = generation_path(directory, generation);
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat status {};
  if (!file.is_open() || ::fstat(file.get(), &status) != 0) {
    reading.inaccessible = unreadable_snapshot_text(path, errno);
    return false;
  }
  const auto size = static_cast<std::uint64_t>(status.st_size);
  Pass check(file, size);
  Problem problem = check.run(nullptr);
  Pass delivery(file, size);
  if (!problem) problem = delivery.run(&sink);
  if (const int error = std::max(check.read_error(), delivery.read_error()); error != 0) {
    reading.inaccessible = unreadable_snapshot_text(path, error);
    return false;
  }
  if (problem) {
    reading.refused.push_back(path + ": " + *problem + "; " + put_aside(directory, generation));
    return false;
  }
  reading.generation = generation;
  reading.file = path;
  reading.written_wall_ms = core::WallMs{status.st_mtim.tv_sec} * 1000 + status.st_mtim.tv_nsec / 1'000'000;
  reading.chunks = delivery.chunks();
  reading.bytes = size;
  return true;
}

void read_newest(const std::string& directory, SnapshotSink& sink, SnapshotReading& reading) {
  const SnapshotListing listing = list_snapshots(directory);
  reading.problem = listing.problem;
  reading.inaccessible.reset();
  if (listing.is_incomplete)
    reading.inaccessible =
        listing.problem.value_or("") +
        ". If it stays unreadable, give the node an empty data_dir, and let a peer or a backup fill it";
  reading.unreadable.clear();
  for (const std::uint64_t generation : listing.unreadable)
    reading.unreadable.push_back(unreadable_path(directory, generation));
  for (const std::uint64_t generation : listing.generations)
    if (reading.inaccessible || try_generation(directory, generation, sink, reading)) break;
}

}  // namespace

SnapshotReading read_snapshot(const std::string& directory, SnapshotSink& sink) {
  SnapshotReading reading;
  try_patiently([&] {
    read_newest(directory, sink, reading);
    return !reading.inaccessible;
  });
  return reading;
}

Problem read_snapshot_file(const std::string& path, SnapshotSink& sink) {
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  struct stat status {};
  if (!file.is_open() || ::fstat(file.get(), &status) != 0)
    return path + ": cannot be read: " + std::generic_category().message(errno);
  if (!S_ISREG(status.st_mode)) return path + ": is not a regular file";
  const Problem problem = Pass(file, static_cast<std::uint64_t>(status.st_size)).run(&sink);
  return problem ? Problem(path + ": " + *problem) : std::nullopt;
}

std::string keep_as_damaged(const std::string& directory, std::uint64_t generation) {
  const std::string path = generation_path(directory, generation);
  const std::string copy = damaged_path(directory, generation);
  std::error_code error;
  // A link needs no space on the disk, but some file systems have none.
  if (::link(path.c_str(), copy.c_str()) != 0 && errno != EEXIST) std::filesystem::copy_file(path, copy, error);
  return error ? failure(copy, "written", error.value()) : "the file is kept as " + copy;
}

}  // namespace muster::store
