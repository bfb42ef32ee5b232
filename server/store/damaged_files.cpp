#include "server/store/damaged_files.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "server/store/file.hpp"
#include "server/store/read_errors.hpp"
#include "server/store/snapshot_directory.hpp"

namespace muster::store {
namespace {

/// It has the file's time, so that it does not count for a later file of the same name.
std::string recovery_mark_of(const std::filesystem::path& path) {
  return path.parent_path() / (".recovered-" + std::to_string(modified_ms(path)));
}

bool is_name_taken(const std::string& path) {
  struct stat status{};
  try_patiently([&] { return ::lstat(path.c_str(), &status) == 0 || !is_read_error(errno); });
  return status.st_mode != 0;
}

std::string numbered_damaged_path(const std::string& path, std::size_t earlier) {
  return path + ".damaged" + (earlier == 0 ? "" : "." + std::to_string(earlier + 1));
}

}  // namespace

std::string unused_damaged_path(const std::string& path) {
  return numbered_damaged_path(path, damaged_paths(path).size());
}

std::vector<std::string> damaged_paths(const std::string& path) {
  for (std::vector<std::string> out;;) {
    std::string next = numbered_damaged_path(path, out.size());
    if (!is_name_taken(next) && !is_name_taken(next + "-wal")) return out;
    out.push_back(std::move(next));
  }
}

std::vector<std::string> unrecovered_files(const std::string& data_directory) {
  std::vector<std::string> out;
  for (const std::string& directory : {data_directory, checked_directory_of(data_directory)}) {
    std::error_code error;
    for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
         entry.increment(error)) {
      const std::string name = entry->path().filename();
      if (name == "durable.db-commits.unreadable") continue;  // the database itself was sound
      const bool has_records = name.starts_with("snapshot-") || name.starts_with("durable.db");
      const bool is_set_aside = name.find(".damaged") != std::string::npos || name.ends_with(".unreadable");
      if (has_records && is_set_aside && !is_name_taken(recovery_mark_of(entry->path()))) out.push_back(entry->path());
    }
  }
  std::ranges::sort(out);
  return out;
}

void mark_recovered(const std::string& path) {
  create_file(recovery_mark_of(path));
}

std::uint64_t modified_ms(const std::string& path) {
  struct stat status{};
  ::stat(path.c_str(), &status);
  return static_cast<std::uint64_t>(status.st_mtim.tv_sec * 1000 + status.st_mtim.tv_nsec / 1'000'000);
}

void mark_as_lacking(const std::string& path, std::uint64_t peer) {
  create_file(recovery_mark_of(path) + "-not-by-" + std::to_string(peer));
}

bool is_marked_as_lacking(const std::string& path, std::uint64_t peer) {
  return is_name_taken(recovery_mark_of(path) + "-not-by-" + std::to_string(peer));
}

}  // namespace muster::store
