#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "server/store/snapshot_directory.hpp"
#include "server/store/snapshot_file.hpp"
#include "server/store/snapshot_format.hpp"

namespace muster::store {
namespace {

constexpr std::size_t pending_bytes_max = std::size_t{64} << 10;  // so that small chunks share one system call

std::uint64_t newest_number(const SnapshotListing& listing) {
  std::uint64_t newest = 0;
  if (!listing.generations.empty()) newest = listing.generations.front();
  if (!listing.damaged.empty()) newest = std::max(newest, listing.damaged.front());
  for (const std::uint64_t generation : listing.unreadable) newest = std::max(newest, generation);
  return newest;
}

/// Removes old files. Call it when a generation that is newer than all listed ones is durable.
Problem prune(const std::string& directory, const SnapshotListing& listing) {
  Problem first;
  for (std::size_t i = generations_kept - 1; i < listing.generations.size(); ++i) {
    Problem problem = remove_if_readable(generation_path(directory, listing.generations[i]));
    if (problem && !first) first = "the snapshot is written, but " + *problem;
  }

  return first;
}

}  // namespace

SnapshotWriter::SnapshotWriter(std::string directory)
    : directory_(std::move(directory)),
      temporary_(temporary_path(directory_)),
      checksum_(std::make_unique<RunningChecksum>()),
      file_(create_file(temporary_)) {
  if (!file_.is_open()) {
    fail(failure(temporary_, "written", errno));
    return;
  }
  write(encode_header());
}

SnapshotWriter::~SnapshotWriter() {
  if (file_.is_open()) ::unlink(temporary_.c_str());
}

bool SnapshotWriter::add(std::string_view chunk) {
  if (problem_) return false;
  if (chunk.size() > chunk_bytes_max)
    return fail(temporary_ + ": cannot hold a chunk of " + std::to_string(chunk.size()) + " bytes, at most " +
                std::to_string(chunk_bytes_max) + "; this is a defect of musterd");
  return write(encode_frame(chunk, count_++)) && write(chunk);
}

Problem SnapshotWriter::commit() && {
  if (!problem_ && write(encode_trailer(count_)) && write(encode_number(checksum_->value())) && flush())
    return finish();
  return problem_;
}

Problem SnapshotWriter::finish() {
  const SnapshotListing listing = list_snapshots(directory_);
  const std::uint64_t generation = newest_number(listing) + 1;
  if (listing.problem) {
    fail(*listing.problem);
  } else if (generation > generation_max) {
    fail(generation_path(directory_, generation_max) + ": has the highest possible number; delete it");
  } else {
    const std::string path = generation_path(directory_, generation);
    const Problem problem = publish(file_, temporary_, path, directory_);
    if (!problem) {
      problem_ = path + ": was committed before";  // if the writer is used again
      return prune(directory_, listing);
    }
    ::unlink(path.c_str());  // complete, but perhaps not durable; without this, failed attempts would pile up
    fail(*problem);
  }
  return problem_;
}

bool SnapshotWriter::write(std::string_view bytes) {
  checksum_->add(bytes);
  if (pending_.size() + bytes.size() <= pending_bytes_max) {
    pending_ += bytes;
    return true;
  }
  if (!flush()) return false;
  const int error = write_all(file_, bytes);
  return error == 0 || fail(failure(temporary_, "written", error));
}

bool SnapshotWriter::flush() {
  const int error = write_all(file_, pending_);
  pending_.clear();
  return error == 0 || fail(failure(temporary_, "written", error));
}

bool SnapshotWriter::fail(const std::string& problem) {
  problem_ = problem + ". The earlier snapshots are unchanged.";
  if (file_.is_open()) ::unlink(temporary_.c_str());
  file_.close();
  return false;
}

}  // namespace muster::store
