#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace muster::store {

/// The result of an operation: none if it succeeded. Otherwise a sentence for the operator that names the file, what
/// failed, why, and what to do.
using Problem = std::optional<std::string>;

/// Returns the sentence for a system call that failed with this errno. `action` completes "cannot be …", for example
/// "read".
std::string failure(const std::string& path, const char* action, int error);

/// Owns an open file. May move between threads, but is used by one at a time.
class FileDescriptor {
 public:
  explicit FileDescriptor(int descriptor) : descriptor_(descriptor) {}
  ~FileDescriptor() { close(); }
  FileDescriptor(const FileDescriptor&) = delete;
  FileDescriptor& operator=(const FileDescriptor&) = delete;
  int get() const { return descriptor_; }
  bool is_open() const { return descriptor_ >= 0; }
  /// Returns 0 or the errno. Some file systems report a failed write only here.
  int close();

 private:
  int descriptor_;
};

/// Creates a file that only its owner can read. Replaces an existing file, which a crash may have left. On failure, the
/// result is not open and errno is set.
FileDescriptor create_file(const std::string& path);

/// Creates `path` durably in the directory `parent`, unless it exists.
Problem create_directory(const std::string& path, const std::string& parent);

/// Makes the names in a directory durable. Succeeds on file systems that cannot sync directories.
Problem sync_names_in(const std::string& directory);

/// Writes all bytes, even if the system accepts only a part at a time. Returns 0 or the errno.
int write_all(const FileDescriptor& file, std::string_view bytes);

/// Reads `size` bytes, or fewer at the end of the file. Returns -1 on failure and sets errno.
std::ptrdiff_t read_up_to(const FileDescriptor& file, char* into, std::size_t size);

/// The step of rename_durably() that failed. The first three members are the arguments of failure().
struct RenameFailure {
  std::string path;
  const char* action = "";
  int error = 0;
  bool renamed = false;  ///< only the sync of the directory failed
};

/// Closes `file`, a complete file at `temporary`, and renames it durably to `path` in `directory`. If that fails, the
/// temporary file is removed. `path` then has the old content, or the new content, which may not survive a crash.
/// Succeeds on file systems that cannot sync directories.
std::optional<RenameFailure> rename_durably(FileDescriptor& file, const std::string& temporary, const std::string& path,
                                            const std::string& directory);

/// Calls rename_durably(), and returns its failure as a sentence.
Problem publish(FileDescriptor& file, const std::string& temporary, const std::string& path,
                const std::string& directory);

}  // namespace muster::store
