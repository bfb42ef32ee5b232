#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace muster::app {

struct MemoryUse {
  std::size_t limit = 0;  ///< in bytes; 0 if there is none
  std::size_t used = 0;   ///< by all processes under that limit, without what the kernel can reclaim
  /// The kernel's own memory, where it does not tell how much of that it can reclaim. It is not part of `used`.
  std::size_t of_kernel = 0;

  std::size_t room() const { return limit == 0 ? SIZE_MAX : limit - std::min(limit, used); }
};

struct CgroupReading {
  MemoryUse use = {};        ///< of the group with the least room, among those that could be read
  std::string problem = {};  ///< why some limit is unknown; empty if all were read
};

/// Reads the limits of the control group of this process, in version 1 or 2. If groups are nested, the kernel
/// enforces all their limits, so the least room counts. Safe on any thread.
class Cgroup {
 public:
  /// `root` is put before all paths.
  explicit Cgroup(std::string root = {});

  /// Finds the group anew each time, since a process can be moved.
  CgroupReading read() const;

  /// How many whole cores the CPU limits of the groups allow. SIZE_MAX if there is no limit, or it cannot be read.
  static std::size_t whole_cores(const std::string& root = {});

 private:
  Cgroup(std::string root, std::string controller);

  CgroupReading read_groups() const;
  std::string own_folder(const std::string& groups) const;
  std::vector<std::string> folders(const std::string& groups) const;

  std::string root_;
  std::string controller_;
  std::string mount_point_;     ///< empty if the system has no such controller
  std::string mounted_group_;   ///< the group at the mount point, without a final slash
  std::string mounts_problem_;  ///< why the list of mounts could not be read
  bool is_version_1_ = false;
};

}  // namespace muster::app
