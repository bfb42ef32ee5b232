#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "proto/model/version.hpp"
#include "server/core/base/time.hpp"
#include "server/store/file.hpp"

namespace muster::store {

/// The data directory, by which a node keeps its identity after a restart. It contains `node-id` (16 random hexadecimal
/// digits), `boot` (the number of the last boot, greater each time) and `lock`. This object locks the directory while
/// it lives, so that two processes cannot be the same node.
///
/// A file that is damaged, for example by a power failure, is renamed to `NAME.damaged`. If the id or the boot number
/// is lost, the node starts with a new id. With the old id it might reuse a boot number, and other nodes would confuse
/// old and new writes. If one of those two files cannot be read, the start is refused.
class DataDirectory {
 public:
  /// Returns why a node cannot use the directory, or an empty text. Writes nothing, and ignores the lock, so it can run
  /// beside the node. Call it before the constructor, since it has better advice about rights.
  static std::string problem_of(const std::string& path);

  /// Creates the directory if necessary. Throws std::runtime_error with a sentence that explains what to do.
  explicit DataDirectory(std::string path);

  /// Returns the identity of this boot after writing it to disk. The boot number is the wall clock in milliseconds, or
  /// the last boot number plus one if the clock was set back. Throws like the constructor.
  model::Origin begin_boot(core::WallMs wall_ms);

  /// A sentence for the log about each damaged file.
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  FileDescriptor open_lock();
  void drop_unfinished();
  std::uint64_t read_number(const std::string& name, std::size_t length, int base);
  void set_aside(const std::string& name, const std::string& reason);

  std::string path_;
  std::vector<std::string> warnings_;
  FileDescriptor lock_;  ///< last, since open_lock() uses the other members; closing it releases the lock
};

/// The identity of a node without a data directory: a new id at every start.
model::Origin passing_identity(core::WallMs wall_ms);

}  // namespace muster::store
