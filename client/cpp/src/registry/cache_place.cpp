#include "client/cpp/src/registry/cache_place.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "client/cpp/src/registry/cache_file.hpp"
#include "client/cpp/src/registry/names.hpp"
#include "proto/model/ascii.hpp"

namespace muster::registry {

namespace {

bool is_on_loopback(const std::string& url) {
  const char* const pattern =
      R"(://((.*\.)?localhost\.?|127(\.[0-9]+)+|0\.0\.0\.0|\[([0:]+1?|::ffff:127\..*)])(:[0-9]+)?$)";
  return !match(model::to_lower(url), pattern).empty();
}

std::filesystem::path path_in(const char* variable) {
  const char* const value = ::secure_getenv(variable);
  return value == nullptr ? "" : value;
}

/// The path stands for the token in the file, so that the lists outlast a rotation.
std::string credential_of(const Settings& settings) {
  if (settings.token_file.empty()) return settings.token;
  std::error_code ignored;
  return std::filesystem::absolute(settings.token_file, ignored).string();
}

}  // namespace

CachePlace cache_place(const Settings& settings) {
  if (settings.cache_dir == "none") return {};
  if (!settings.cache_dir.empty()) return {.folder = settings.cache_dir, .suffix = cluster_suffix(settings.nodes)};
  std::filesystem::path caches = path_in("XDG_CACHE_HOME");
  if (caches.empty()) caches = path_in("HOME") / ".cache";
  if (!caches.is_absolute() || std::ranges::all_of(settings.nodes, is_on_loopback)) return {};
  return {.folder = (caches / "muster").string(),
          .suffix = cluster_suffix(settings.nodes, "\n" + credential_of(settings)),
          .is_default = true};
}

bool belongs_to_this_user(const std::string& path) {
  struct stat found = {};
  return ::lstat(path.c_str(), &found) == 0 && found.st_uid == ::geteuid();
}

}  // namespace muster::registry
