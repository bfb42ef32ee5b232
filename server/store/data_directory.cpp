#include "server/store/data_directory.hpp"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <optional>
#include <random>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "proto/model/number.hpp"
#include "server/store/damaged_files.hpp"
#include "server/store/database.hpp"
#include "server/store/read_errors.hpp"
#include "server/store/snapshot_directory.hpp"

namespace muster::store {
namespace {

/// Boot numbers are milliseconds of the wall clock. A larger number is damaged, and could not be increased much
/// further.
constexpr std::uint64_t boot_max = std::uint64_t{1} << 62;

[[noreturn]] void refuse_directory(const std::string& path, const std::string& what) {
  throw std::runtime_error("data_dir: " + path + ": " + what);
}

[[noreturn]] void refuse_with_errno(const std::string& path, const char* action, int error) {
  throw std::runtime_error("data_dir: " + failure(path, action, error) + ", or give another directory");
}

FileContent read_small(const std::string& path) {
  constexpr std::size_t bytes_max = 64;
  FileContent file = read_patiently(path, bytes_max);
  while (file.text.ends_with('\n')) file.text.pop_back();
  return file;
}

/// After a crash at any moment, the file has either the old or the new content.
std::optional<RenameFailure> write_atomically(const std::string& directory, const std::string& path,
                                              const std::string& text) {
  const std::string fresh = path + ".new";
  // Unlike snapshots, these files are readable by all users.
  FileDescriptor file(::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
  const int error = file.is_open() ? write_all(file, text) : errno;
  if (error != 0) return RenameFailure{fresh, "written", error};
  return rename_durably(file, fresh, path, directory);
}

/// Overwrites the old text. This works on a full disk if the new text has the same length. Returns false if it fails.
bool write_in_place(const std::string& path, const std::string& text) {
  std::error_code error;
  if (std::filesystem::file_size(path, error) != text.size() || error) return false;
  const FileDescriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  return file.is_open() && write_all(file, text) == 0 && ::fsync(file.get()) == 0;
}

void write_durably(const std::string& directory, const std::string& name, const std::string& text) {
  const std::string path = directory + "/" + name;
  const auto failed = write_atomically(directory, path, text);
  if (!failed) return;
  // After the rename, writing in place would reach only the new file, whose name may not survive a crash.
  if (failed->renamed || !write_in_place(path, text)) refuse_with_errno(failed->path, failed->action, failed->error);
}

std::uint64_t random_id() {
  std::random_device device;
  std::uint64_t id = 0;
  while (id == 0) id = std::uint64_t{device()} << 32 | device();  // 0 means no node
  return id;
}

/// The directories and files that a start may have to read. Some may not exist.
std::vector<std::string> needed_paths(const std::string& path) {
  std::vector<std::string> needed;
  for (const std::string& directory : {path, checked_directory_of(path)}) {
    needed.push_back(directory + "/.");  // The dot also needs the right to enter the directory.
    const SnapshotListing listing = list_snapshots(directory);
    for (const std::uint64_t generation : listing.generations) needed.push_back(generation_path(directory, generation));
  }
  std::error_code ignored;
  for (const char* name : {"/lock", "/node-id", "/boot", "/clock"})
    if (!std::filesystem::is_directory(path + name, ignored)) needed.push_back(path + name);
  for (const std::string& file : database_files(path).all()) needed.push_back(file);
  return needed;
}

/// A running node checks this too. It must not open its database, since closing any descriptor of a file ends all POSIX
/// locks that the process has on it, also SQLite's.
int read_error(const std::string& path, const std::string& data_directory) {
  if (path == database_files(data_directory).database)
    return ::faccessat(AT_FDCWD, path.c_str(), R_OK, AT_EACCESS) != 0 && errno == EACCES ? EACCES : 0;
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  return file.is_open() ? 0 : errno;
}

/// Names the first file that the node needs and may not read. Without it, the node would serve a part of its data as
/// if that were all.
Problem forbidden_read(const std::string& path) {
  for (std::string& needed : needed_paths(path)) {
    const int error = read_error(needed, path);
    if (error != EACCES && error != EPERM) continue;
    if (needed.ends_with("/.")) needed.resize(needed.size() - 2);
    std::string problem = "data_dir: " + failure(needed, "read", error);
    problem.append(", for example with `chown -R ")
        .append(std::to_string(::geteuid()))
        .append(" ")
        .append(as_shell_word(path));
    return problem.append("` and `chmod -R u+rwX ").append(as_shell_word(path)).append("`");
  }
  return std::nullopt;
}

}  // namespace

model::Origin passing_identity(core::WallMs wall_ms) {
  return model::Origin{random_id(), static_cast<std::uint64_t>(std::max<core::WallMs>(wall_ms, 1))};
}

std::string DataDirectory::problem_of(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  int unread = 0;
  const bool is_reachable = try_patiently([&] {
    struct stat status{};
    unread = ::stat(path.c_str(), &status) == 0 ? 0 : errno;
    return unread == EACCES || unread == ENAMETOOLONG || !is_read_error(unread);
  });
  if (!is_reachable) return "data_dir: " + failure(path, "read", unread);
  fs::path existing = fs::absolute(path, ignored);
  const bool is_new = !fs::is_directory(existing, ignored);
  while (existing.has_relative_path() && !fs::exists(fs::symlink_status(existing, ignored)))
    existing = existing.parent_path();
  const auto refused = [](const fs::path& file, int rights) {
    return ::faccessat(AT_FDCWD, file.c_str(), rights, AT_EACCESS) == 0 ? 0 : errno;
  };
  int error = fs::is_directory(existing, ignored) ? refused(existing, W_OK | X_OK) : ENOTDIR;
  // The rights of root say nothing about the kernel's own file systems.
  if (struct statfs system{}; ::statfs(existing.c_str(), &system) == 0)
    if (system.f_type == PROC_SUPER_MAGIC || system.f_type == SYSFS_MAGIC) error = EROFS;
  if (!is_new) {
    if (const Problem problem = forbidden_read(path)) return *problem;
    const int lock = refused(existing / "lock", R_OK);
    if (lock == 0 && refused(existing / "boot", W_OK) == 0) error = 0;  // see write_in_place()
  }
  if (error == 0) return {};
  return "data_dir: " + path + ": cannot be " + (is_new ? "created: " : "written: ") + std::strerror(error) +
         "; check the path and the rights of the user that musterd runs as, or give another directory";
}

DataDirectory::DataDirectory(std::string path) : path_(std::move(path)), lock_(open_lock()) {
  int lock_error = 0;
  try_patiently([&] {
    lock_error = ::flock(lock_.get(), LOCK_EX | LOCK_NB) == 0 ? 0 : errno;
    return lock_error == 0 || lock_error == EWOULDBLOCK;
  });
  if (lock_error == EWOULDBLOCK)
    refuse_directory(path_,
                     "another musterd uses it; give each node its own directory, or its own port for the default one");
  if (lock_error != 0) refuse_with_errno(path_ + "/lock", "locked", lock_error);
  drop_unfinished();
  std::error_code error;
  // A rename replaces this file later, and would fail if it were a directory.
  if (std::filesystem::is_directory(path_ + "/clock", error)) set_aside("clock", "it is a directory");
  // The mark matters only if the wall clock has gone back, so the node starts without it.
  if (const std::string clock = path_ + "/clock"; const int unread = read_small(clock).error) {
    if (is_read_error(unread) && ::rename(clock.c_str(), (clock + ".unreadable").c_str()) == 0)
      warnings_.push_back("data_dir: " + failure(clock, "read", unread) + "; it is kept as " + clock + ".unreadable");
  }
}

/// Creates the directory if necessary, and opens its lock file.
FileDescriptor DataDirectory::open_lock() {
  std::error_code error;
  std::filesystem::create_directories(path_, error);
  if (error) refuse_directory(path_, "cannot be created: " + error.message());
  const std::string path = path_ + "/lock";
  if (std::filesystem::is_directory(path, error)) set_aside("lock", "it is a directory");
  int descriptor = -1;
  try_patiently([&] {
    descriptor = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    return descriptor >= 0 || errno == EACCES || !is_read_error(errno);
  });
  // The file belongs to another user, whose musterd may still run here. Read access is enough to lock the file.
  if (descriptor < 0 && errno == EACCES) {
    descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) errno = EACCES;  // If the file does not exist, the reason is still that it cannot be created.
  }
  if (descriptor < 0) refuse_with_errno(path, "written", errno);
  return FileDescriptor(descriptor);
}

/// Removes temporary files of interrupted writes: on a full disk they would take the space that the next write needs.
void DataDirectory::drop_unfinished() {
  std::error_code ignored;
  for (const char* name : {"/node-id.new", "/boot.new", "/clock.new", "/snapshot.new"})
    std::filesystem::remove(path_ + name, ignored);
}

void DataDirectory::set_aside(const std::string& name, const std::string& reason) {
  const std::string path = path_ + "/" + name;
  const std::string kept = unused_damaged_path(path);
  if (::rename(path.c_str(), kept.c_str()) != 0) refuse_with_errno(path, "renamed", errno);
  warnings_.push_back("data_dir: " + path + " is damaged (" + reason + ") and was renamed to " + kept);
}

/// Returns 0 if the file does not exist or is damaged.
std::uint64_t DataDirectory::read_number(const std::string& name, std::size_t length, int base) {
  const FileContent file = read_small(path_ + "/" + name);
  if (file.error == ENOENT) return 0;
  if (is_read_error(file.error))
    throw std::runtime_error("data_dir: " + unreadable_text(path_ + "/" + name, file.error,
                                                            "the node then gets a new id, and keeps its instances"));
  const auto number =
      length == 0 || file.text.size() == length ? model::parse_number<std::uint64_t>(file.text, base) : std::nullopt;
  if (number.value_or(0) != 0) return *number;
  std::string reason = file.error != 0 ? std::generic_category().message(file.error) : "";
  if (reason.empty()) reason = file.text.empty() ? "it is empty" : "it does not contain a valid number";
  set_aside(name, reason);
  return 0;
}

model::Origin DataDirectory::begin_boot(core::WallMs wall_ms) {
  const std::size_t damaged_before = warnings_.size();
  std::uint64_t node = read_number("node-id", 16, 16);
  std::uint64_t last_boot = read_number("boot", 0, 10);
  if (last_boot > boot_max) last_boot = 0;
  const bool is_new = node == 0 && last_boot == 0 && warnings_.size() == damaged_before;
  if (node == 0 || last_boot == 0) {
    if (!is_new)
      warnings_.push_back(
          "data_dir: " + path_ +
          " has lost the identity of this node: it starts with a new id and keeps the registered instances");
    last_boot = 0;
    node = random_id();
    write_durably(path_, "node-id", model::node_name(node) + "\n");
  }
  const std::uint64_t boot = std::max(static_cast<std::uint64_t>(std::max<core::WallMs>(wall_ms, 1)), last_boot + 1);
  write_durably(path_, "boot", std::to_string(boot) + "\n");
  return {node, boot};
}

}  // namespace muster::store
