#include "server/store/snapshot_directory.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <functional>
#include <optional>
#include <string_view>
#include <system_error>

#include "proto/model/number.hpp"
#include "server/store/read_errors.hpp"

namespace muster::store {
namespace {

constexpr std::string_view prefix = "snapshot-";
constexpr std::string_view damaged_suffix = ".damaged";
constexpr std::string_view unreadable_suffix = ".unreadable";
constexpr std::size_t generation_digits = 12;  // as many as generation_max has

std::optional<std::uint64_t> parse_generation(std::string_view text) {
  return text.size() == generation_digits ? model::parse_number<std::uint64_t>(text) : std::nullopt;
}

void add_name(SnapshotListing& listing, std::string_view name) {
  if (!name.starts_with(prefix)) return;
  name.remove_prefix(prefix.size());
  const auto generation = parse_generation(name.substr(0, generation_digits));
  if (!generation) return;
  const std::string_view suffix = name.substr(generation_digits);
  if (suffix.empty()) listing.generations.push_back(*generation);
  if (suffix == damaged_suffix) listing.damaged.push_back(*generation);
  if (suffix == unreadable_suffix) listing.unreadable.push_back(*generation);
}

}  // namespace

SnapshotListing list_snapshots(const std::string& directory) {
  SnapshotListing listing;
  std::error_code error;
  std::filesystem::directory_iterator entry(directory, error);
  while (!error && entry != std::filesystem::directory_iterator()) {
    // If the type is unknown, the attempt to read the file names the error.
    std::error_code unknown;
    if (entry->symlink_status(unknown).type() == std::filesystem::file_type::regular || is_read_error(unknown.value()))
      add_name(listing, entry->path().filename().string());
    entry.increment(error);
  }
  if (error && error.value() != ENOENT) listing.problem = failure(directory, "read", error.value());
  listing.is_incomplete = is_read_error(error.value());
  std::sort(listing.generations.begin(), listing.generations.end(), std::greater<>());
  std::sort(listing.damaged.begin(), listing.damaged.end(), std::greater<>());
  return listing;
}

std::string temporary_path(const std::string& directory) {
  return directory + "/snapshot.new";
}

std::string generation_path(const std::string& directory, std::uint64_t generation) {
  const std::string number = std::to_string(generation);
  return directory + "/" + std::string(prefix) + std::string(generation_digits - number.size(), '0') + number;
}

std::string damaged_path(const std::string& directory, std::uint64_t generation) {
  return generation_path(directory, generation) + std::string(damaged_suffix);
}

std::string unreadable_path(const std::string& directory, std::uint64_t generation) {
  return generation_path(directory, generation) + std::string(unreadable_suffix);
}

std::string checked_directory_of(const std::string& data_directory) {
  return data_directory + "/checked";
}

Problem remove_if_readable(const std::string& path) {
  return ::faccessat(AT_FDCWD, path.c_str(), R_OK, AT_EACCESS) == 0 ? remove_file(path) : std::nullopt;
}

Problem remove_file(const std::string& path) {
  if (::unlink(path.c_str()) == 0 || errno == ENOENT) return std::nullopt;
  return failure(path, "removed", errno);
}

}  // namespace muster::store
