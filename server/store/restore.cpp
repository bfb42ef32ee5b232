#include "server/store/restore.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "server/store/snapshot_directory.hpp"

namespace muster::store {
namespace {

constexpr std::size_t copy_piece_bytes = std::size_t{1} << 20;

/// Root often restores for a node that runs as another user. Returns 0 or the errno.
int give_to_owner_of(const std::string& directory, const FileDescriptor& file) {
  struct stat status{};
  if (::stat(directory.c_str(), &status) != 0) return errno;
  if (::geteuid() != 0 || status.st_uid == 0) return 0;
  return ::fchown(file.get(), status.st_uid, status.st_gid) == 0 ? 0 : errno;
}

/// Unlike DataDirectory, it repairs nothing, and leaves no lock file that belongs to root.
FileDescriptor open_lock_of(const std::string& directory) {
  const std::string path = directory + "/lock";
  const FileDescriptor created(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
  if (created.is_open())
    give_to_owner_of(directory, created);
  else if (errno != EEXIST)
    return FileDescriptor(-1);
  constexpr int flags = O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
  const int writable = ::open(path.c_str(), O_RDWR | flags);  // NFS locks only such a file
  return FileDescriptor(writable >= 0 ? writable : ::open(path.c_str(), O_RDONLY | flags));
}

/// Keeps the modification time, from which a node learns the age of a snapshot.
Problem copy_backup(const std::string& backup, const std::string& copy, const std::string& directory) {
  const FileDescriptor from(::open(backup.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  struct stat status{};
  if (!from.is_open() || ::fstat(from.get(), &status) != 0) return failure(backup, "read", errno);
  const FileDescriptor to = create_file(copy);
  if (const int error = to.is_open() ? give_to_owner_of(directory, to) : errno) return failure(copy, "written", error);
  std::string piece(copy_piece_bytes, '\0');
  while (const std::ptrdiff_t size = read_up_to(from, piece.data(), piece.size())) {
    if (size < 0) return failure(backup, "read", errno);
    if (const int error = write_all(to, {piece.data(), static_cast<std::size_t>(size)}))
      return failure(copy, "written", error);
  }
  const std::array times{status.st_atim, status.st_mtim};
  if (::futimens(to.get(), times.data()) != 0 || ::fsync(to.get()) != 0) return failure(copy, "written", errno);
  return std::nullopt;
}

/// The renames of one restore, which it can take back.
class Replacement {
 public:
  explicit Replacement(std::string directory) : directory_(std::move(directory)) {}

  Problem install(const std::string& copy) {
    if (Problem problem = move_data_aside()) return problem;
    if (Problem problem = move(copy, generation_path(directory_, 1))) return problem;
    return sync_names_in(directory_);
  }

  /// Returns whether all files are back.
  bool undo() {
    for (; !moves_.empty(); moves_.pop_back())
      if (std::rename(moves_.back().second.c_str(), moves_.back().first.c_str()) != 0) return false;
    if (!aside_.empty()) ::rmdir(aside_.c_str());
    return true;
  }

  const std::string& aside() const { return aside_; }

 private:
  Problem move_data_aside() {
    const std::filesystem::path checked = checked_directory_of(directory_);
    std::vector<std::filesystem::path> paths;
    std::error_code error;
    for (std::filesystem::directory_iterator at(directory_, error), end; !error && at != end; at.increment(error))
      if (at->path() == checked || at->path().filename().string().starts_with("snapshot-")) paths.push_back(at->path());
    if (error) return failure(directory_, "read", error.value());
    if (paths.empty()) return std::nullopt;
    std::ranges::sort(paths);  // so that a crash leaves the newest snapshot, or none
    if (Problem problem = create_aside()) return problem;
    for (const std::filesystem::path& path : paths)
      if (Problem problem = move(path, aside_ / path.filename())) return problem;
    return sync_names_in(aside_);
  }

  Problem create_aside() {
    for (unsigned number = 1; aside_.empty(); ++number) {
      const std::string path = directory_ + "/replaced-" + std::to_string(number);
      if (::mkdir(path.c_str(), 0700) == 0)
        aside_ = path;
      else if (errno != EEXIST)
        return failure(path, "created", errno);
    }
    const FileDescriptor opened(::open(aside_.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (const int error = opened.is_open() ? give_to_owner_of(directory_, opened) : errno)
      return failure(aside_, "created", error);
    return sync_names_in(directory_);
  }

  Problem move(const std::string& from, const std::string& to) {
    if (std::rename(from.c_str(), to.c_str()) != 0) return failure(from, "renamed", errno);
    moves_.emplace_back(from, to);
    return std::nullopt;
  }

  std::string directory_;
  std::string aside_;
  std::vector<std::pair<std::string, std::string>> moves_;
};

}  // namespace

Restored restore_snapshot(const std::string& backup, const std::string& directory,
                          const std::function<Problem(const std::string& path)>& verify) {
  std::error_code error;
  const bool created = std::filesystem::create_directories(directory, error);
  if (error) return {directory + ": cannot be created: " + error.message()};
  const FileDescriptor lock = open_lock_of(directory);
  if (!lock.is_open()) return {failure(directory, "locked", errno)};
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0)
    return {errno == EWOULDBLOCK ? directory + ": a running musterd uses it; stop all nodes of the cluster first"
                                 : failure(directory, "locked", errno)};
  const std::string copy = temporary_path(directory);
  if (std::filesystem::equivalent(backup, copy, error)) return {backup + ": move it out of the data directory first"};
  Replacement replacement(directory);
  Problem problem = copy_backup(backup, copy, directory);
  if (!problem) problem = verify(copy);
  if (!problem) problem = replacement.install(copy);
  if (!problem) give_to_owner_of(directory, create_file(restore_mark_path(directory)));  // only an event depends on it
  const bool undone = problem && replacement.undo();
  remove_file(copy);
  return {problem, undone ? "" : replacement.aside(), created};
}

}  // namespace muster::store
