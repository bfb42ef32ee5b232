#include "server/app/memory/cgroup.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <sstream>
#include <string_view>
#include <system_error>
#include <utility>

#include "config/bounded_file.hpp"
#include "proto/model/number.hpp"

namespace muster::app {
namespace {

/// Version 1 shows the absence of a limit as a number near 2^63.
constexpr std::size_t unlimited_bytes = std::size_t{1} << 62;

config::BoundedFile read_kernel_file(const std::string& path) {
  constexpr std::size_t bytes_max = 16 << 20;  // a host of containers has thousands of mounts
  return config::read_bounded_file(path, bytes_max);
}

CgroupReading unreadable_file(const std::string& path, int error) {
  return {.problem =
              path + ": " + (error != 0 ? std::generic_category().message(error) : "its content is not understood")};
}

std::size_t memory_statistic(const std::string& statistics, const std::string& name) {
  const std::size_t at = ("\n" + statistics).find("\n" + name + " ");
  return at == std::string::npos
             ? 0
             : model::leading_number<std::size_t>(std::string_view(statistics).substr(at + name.size() + 1), 0);
}

bool lists_controller(const std::string& list, const std::string& controller) {
  return ("," + list + ",").contains("," + controller + ",");
}

/// That is how a container with its own cgroup namespace sees a mount of its host's groups.
bool is_outside_namespace(const std::string& group) {
  return group.starts_with("/..");
}

/// The limit includes those of the groups above, even if a container hides them.
CgroupReading read_group_of_version_1(const std::string& folder) {
  const auto [text, error] = read_kernel_file(folder + "/memory.stat");
  const std::size_t limit = memory_statistic(text, "hierarchical_memory_limit");
  if (error != 0 || limit == 0) return unreadable_file(folder + "/memory.stat", error);
  if (limit >= unlimited_bytes) return {};
  return {{limit, memory_statistic(text, "total_rss") + memory_statistic(text, "total_shmem"),
           model::leading_number<std::size_t>(read_kernel_file(folder + "/memory.kmem.usage_in_bytes").text, 0)}};
}

/// Above memory.high the kernel all but stops a process, so that is a limit too.
CgroupReading read_group_of_version_2(const std::string& folder) {
  std::size_t limit = SIZE_MAX;
  for (const char* name : {"/memory.max", "/memory.high"}) {
    const auto [text, error] = read_kernel_file(folder + name);
    // A group without the controller has no such file, but it has others.
    if (std::error_code missing; error == ENOENT && !std::filesystem::is_empty(folder, missing) && !missing) continue;
    if (error != 0 || (!text.starts_with("max") && model::leading_number<std::size_t>(text, SIZE_MAX) == SIZE_MAX))
      return unreadable_file(folder + name, error);
    limit = std::min(limit, model::leading_number<std::size_t>(text, SIZE_MAX));
  }
  if (limit == SIZE_MAX) return {};
  const auto current = read_kernel_file(folder + "/memory.current");
  const auto statistics = read_kernel_file(folder + "/memory.stat");
  if (current.error != 0) return unreadable_file(folder + "/memory.current", current.error);
  if (statistics.error != 0) return unreadable_file(folder + "/memory.stat", statistics.error);
  std::size_t used = model::leading_number<std::size_t>(current.text, 0);
  for (const char* reclaimable : {"active_file", "inactive_file", "slab_reclaimable"})
    used -= std::min(used, memory_statistic(statistics.text, reclaimable));
  return {{limit, used}};
}

}  // namespace

Cgroup::Cgroup(std::string root) : Cgroup(std::move(root), "memory") {}

Cgroup::Cgroup(std::string root, std::string controller) : root_(std::move(root)), controller_(std::move(controller)) {
  const std::string path = root_ + "/proc/self/mountinfo";
  const auto [text, error] = read_kernel_file(path);
  if (error != 0) mounts_problem_ = unreadable_file(path, error).problem;
  std::istringstream mounts(text);
  for (std::string line; std::getline(mounts, line);) {
    std::istringstream fields(line);
    std::string other, group, point, type, options;
    fields >> other >> other >> other >> group >> point;
    while (other != "-" && fields >> other) {
    }
    fields >> type >> other >> options;
    // Where both versions are mounted, the controller belongs to version 1 if that lists it.
    const bool is_version_1 = type == "cgroup" && lists_controller(options, controller_);
    if (!is_version_1 && (is_version_1_ || type != "cgroup2")) continue;
    const bool is_first_of_version = mount_point_.empty() || is_version_1 != is_version_1_;
    const bool covers_earlier = root_ + point == mount_point_;
    if (!is_first_of_version && !covers_earlier && !is_outside_namespace(mounted_group_)) continue;
    is_version_1_ = is_version_1;
    mount_point_ = root_ + point;
    mounted_group_ = group == "/" ? "" : group;
  }
}

/// `groups` is the content of /proc/self/cgroup.
std::string Cgroup::own_folder(const std::string& groups) const {
  std::istringstream fields(groups);
  for (std::string number, controllers, group;
       std::getline(fields, number, ':') && std::getline(fields, controllers, ':') && std::getline(fields, group);) {
    if (is_version_1_ ? !lists_controller(controllers, controller_) : number != "0") continue;
    if (group.starts_with(mounted_group_ + "/") && group != "/" && !is_outside_namespace(group))
      return mount_point_ + group.substr(mounted_group_.size());
  }
  return mount_point_;
}

/// The own group, and those above it.
std::vector<std::string> Cgroup::folders(const std::string& groups) const {
  std::vector<std::string> out{own_folder(groups)};
  while (out.back().size() > mount_point_.size()) out.push_back(out.back().substr(0, out.back().rfind('/')));
  return out;
}

std::size_t Cgroup::whole_cores(const std::string& root) {
  const Cgroup cpu(root, "cpu");
  std::size_t cores = SIZE_MAX;
  if (cpu.mount_point_.empty()) return cores;
  for (const std::string& folder : cpu.folders(read_kernel_file(root + "/proc/self/cgroup").text)) {
    const auto text = [&](const char* name) { return read_kernel_file(folder + name).text; };
    std::istringstream limit(cpu.is_version_1_ ? text("/cpu.cfs_quota_us") + text("/cpu.cfs_period_us")
                                               : text("/cpu.max"));
    if (std::int64_t quota = 0, period = 0; limit >> quota >> period && quota > 0 && period > 0)  // not `max` or -1
      cores = std::min(cores, static_cast<std::size_t>(quota / period));
  }
  return cores;
}

CgroupReading Cgroup::read() const {
  return mounts_problem_.empty() ? read_groups() : Cgroup(root_).read_groups();
}

CgroupReading Cgroup::read_groups() const {
  if (!mounts_problem_.empty()) return {.problem = mounts_problem_};
  const auto [groups, error] = read_kernel_file(root_ + "/proc/self/cgroup");
  if (mount_point_.empty()) return {.problem = groups.empty() ? "" : "/sys/fs/cgroup is not mounted"};
  if (error != 0) return unreadable_file(root_ + "/proc/self/cgroup", error);
  if (!is_version_1_ && groups.find(":memory:") != std::string::npos)
    return {.problem = "/sys/fs/cgroup/memory is not mounted"};
  CgroupReading out;
  if (is_outside_namespace(mounted_group_))
    out.problem = mount_point_ + " is of another cgroup namespace, so the node cannot find its own group there";
  for (const std::string& folder : folders(groups)) {
    const CgroupReading group = is_version_1_ ? read_group_of_version_1(folder) : read_group_of_version_2(folder);
    if (out.problem.empty()) out.problem = group.problem;
    if (group.use.room() <= out.use.room()) out.use = group.use;
    const bool has_no_limit_above = is_version_1_ && group.problem.empty() && group.use.limit == 0;
    if (has_no_limit_above) break;
  }
  return out;
}

}  // namespace muster::app
