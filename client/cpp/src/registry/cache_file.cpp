#include "client/cpp/src/registry/cache_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <random>
#include <system_error>

#include "client/cpp/src/registry/names.hpp"
#include "proto/model/hex.hpp"

namespace muster::registry {

namespace {

constexpr int cache_format = 1;
constexpr std::size_t file_bytes_max = 64 << 20;
constexpr std::size_t head_bytes_max = 1024;  // a longer first line is not worth the time to parse it
constexpr std::size_t slug_length = 60;
constexpr std::size_t hash_digits = 16;

/// An open file or folder.
class Descriptor {
 public:
  Descriptor(const std::string& path, int flags, mode_t mode = 0)
      : number_(::open(path.c_str(), flags | O_CLOEXEC, mode)) {}
  ~Descriptor() {
    if (number_ >= 0) ::close(number_);
  }
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  bool valid() const { return number_ >= 0; }
  operator int() const { return number_; }

 private:
  int number_;
};

Error system_failure() {
  return Error(ErrorKind::unavailable, std::generic_category().message(errno));
}
Error damage(std::string why) {
  return Error(ErrorKind::invalid, std::move(why));
}

Result<std::string> content_of(const Descriptor& file) {
  std::string text;
  std::string part(1 << 16, '\0');
  while (text.size() <= file_bytes_max) {
    const ssize_t length = ::read(file, part.data(), part.size());
    if (length < 0 && errno == EINTR) continue;
    if (length < 0) return system_failure();
    if (length == 0) return text;
    text.append(part, 0, static_cast<std::size_t>(length));
  }
  return damage("it is larger than " + std::to_string(file_bytes_max) + " bytes");
}

Result<void> write_new(const std::string& path, std::string_view content) {
  const Descriptor file(path, O_WRONLY | O_CREAT | O_EXCL, 0600);
  if (!file.valid()) return system_failure();
  while (!content.empty()) {
    const ssize_t length = ::write(file, content.data(), content.size());
    if (length < 0 && errno == EINTR) continue;
    if (length < 0) return system_failure();
    content.remove_prefix(static_cast<std::size_t>(length));
  }
  if (::fsync(file) != 0) return system_failure();
  return {};
}

Result<void> create_folder(const std::string& folder) {
  std::error_code error;
  if (std::filesystem::is_directory(folder, error)) return {};
  std::filesystem::create_directories(std::filesystem::path(folder).parent_path(), error);
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) return system_failure();
  return {};
}

}  // namespace

std::string cache_name(std::string_view service) {
  std::string slug(service.substr(0, slug_length));
  constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyz0123456789.-";
  for (char& one : slug) {
    if (allowed.find(one) == allowed.npos) one = '_';
  }
  return "service-" + slug + "-" + sha256(service).substr(0, 16) + ".jsonl";
}

std::string cluster_suffix(std::vector<std::string> nodes, std::string_view more) {
  std::sort(nodes.begin(), nodes.end());
  std::string joined;
  for (const std::string& node : nodes) joined.append(joined.empty() ? "" : " ").append(node);
  return std::string("-").append(sha256(joined.append(more)), 0, hash_digits);
}

std::string with_suffix(const std::string& name, const std::string& suffix) {
  const std::filesystem::path plain(name);
  return plain.stem().string() + suffix + plain.extension().string();
}

std::vector<std::string> files_of_all_clusters(const std::string& folder, const std::string& name) {
  namespace fs = std::filesystem;
  const std::string stem = fs::path(name).stem().string();
  std::multimap<fs::file_time_type, std::string, std::greater<>> by_date;
  std::error_code error;  // there may be no folder yet
  for (fs::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    const std::string found = entry->path().filename().string();
    if (!found.starts_with(stem) || match(found.substr(stem.size()), R"(^(-[0-9a-f]{16})?\.jsonl$)").empty()) continue;
    std::error_code unreadable;
    by_date.emplace(entry->last_write_time(unreadable), found);
  }
  std::vector<std::string> names;
  names.reserve(by_date.size());
  for (const auto& [date, found] : by_date) names.push_back(found);
  return names;
}

Result<std::string> packed(std::string_view kind, std::string_view document) {
  const Json head = {
      {"format", cache_format}, {"kind", kind}, {"bytes", document.size()}, {"sha256", sha256(document)}};
  std::string content = head.dump() + "\n" + std::string(document) + "\n";
  if (content.size() > file_bytes_max) {
    return damage("the file would have " + std::to_string(content.size()) + " bytes; at most " +
                  std::to_string(file_bytes_max) + " are allowed");
  }
  return content;
}

Result<std::shared_ptr<const Json>> unpacked(std::string_view text, std::string_view kind) {
  const std::size_t line = text.find('\n');
  const auto head = line <= head_bytes_max ? parse_json(text.substr(0, line)) : nullptr;
  if (!head || number_of(member(*head, "format")) != cache_format || text_of(member(*head, "kind")) != kind) {
    return damage("it is not a file of kind " + std::string(kind) + " and format " + std::to_string(cache_format));
  }
  std::string_view document = text.substr(line + 1);
  const bool whole = document.ends_with('\n');
  if (whole) document.remove_suffix(1);
  if (!whole || number_of(member(*head, "bytes")) != static_cast<std::int64_t>(document.size()) ||
      text_of(member(*head, "sha256")) != sha256(document)) {
    return damage("it is incomplete or damaged");
  }
  auto parsed = parse_json(document);
  if (!parsed || !parsed->is_object()) return damage("it has no JSON object");
  return parsed;
}

Result<std::shared_ptr<const Json>> read_cache_file(const std::string& path, std::string_view kind) {
  const Descriptor file(path, O_RDONLY | O_NONBLOCK);  // opening a pipe would otherwise wait
  if (!file.valid() && errno == ENOENT) return std::shared_ptr<const Json>();
  if (!file.valid()) return system_failure();
  const auto text = content_of(file);
  if (!text) return text.error();
  return unpacked(*text, kind);
}

Result<void> write_cache_file(const std::string& folder, const std::string& name, std::string_view kind,
                              std::string_view document, const std::string& suffix) {
  const std::string path = folder + "/" + with_suffix(name, suffix);
  const auto content = packed(kind, document);
  if (!content) return content.error();
  if (auto created = create_folder(folder); !created) return created;
  std::string unfinished = folder + "/." + name + "." + std::to_string(::getpid()) + ".";
  model::append_hex(unfinished, std::random_device()(), 8);
  Result<void> written = write_new(unfinished, *content);
  if (written && ::rename(unfinished.c_str(), path.c_str()) != 0) written = system_failure();
  if (!written) {
    ::unlink(unfinished.c_str());
    return written;
  }
  const Descriptor parent(folder, O_RDONLY | O_DIRECTORY);
  if (!parent.valid() || ::fsync(parent) != 0) return system_failure();
  return {};
}

void clean_cache(const std::string& folder) {
  namespace fs = std::filesystem;
  constexpr std::chrono::hours unfinished_age(1);  // longer than any write
  constexpr std::chrono::hours forgotten_age(24 * 30);
  const char* const unfinished_file = R"(^\.(service-[a-z0-9._-]*-[0-9a-f]{16}|nodes)\.jsonl\.[0-9]+\.[0-9a-f]{8}$)";
  const char* const service_file = R"(^service-[a-z0-9._-]*-[0-9a-f]{16}\.jsonl$)";
  std::error_code error;  // without a folder there is nothing to remove; the first write creates it
  for (fs::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    std::error_code unreadable;
    const auto age = fs::file_time_type::clock::now() - entry->last_write_time(unreadable);
    const bool is_unfinished = name.starts_with('.');
    if (unreadable || age <= (is_unfinished ? unfinished_age : forgotten_age)) continue;
    const bool is_ours = !match(name, is_unfinished ? unfinished_file : service_file).empty();
    if (is_ours && entry->is_regular_file(unreadable)) fs::remove(entry->path(), unreadable);
  }
}

}  // namespace muster::registry
