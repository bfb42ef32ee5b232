#include "client/cli/credential_files.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <cstdio>
#include <map>
#include <string_view>

#include "proto/model/text_file.hpp"

namespace muster::cli {
namespace {

constexpr std::size_t credential_bytes_max = 4 << 20;

/// A socket cannot be opened by its path, and Node.js gives one to its children.
std::FILE* open_to_read(const std::string& path) {
  std::FILE* const file = std::fopen(path.c_str(), "re");
  if (file != nullptr || errno != ENXIO) return file;
  constexpr std::string_view folder = "/dev/fd/";
  int descriptor = path == "/dev/stdin" ? STDIN_FILENO : -1;
  if (path.starts_with(folder)) std::from_chars(path.data() + folder.size(), path.data() + path.size(), descriptor);
  return descriptor < 0 ? nullptr : ::fdopen(::fcntl(descriptor, F_DUPFD_CLOEXEC, 0), "r");
}

}  // namespace

std::optional<std::string> content_of(const std::string& path, std::size_t bytes_max) {
  std::FILE* const file = open_to_read(path);
  if (file == nullptr) return std::nullopt;
  std::string text;
  std::array<char, 1 << 16> piece{};
  while (text.size() <= bytes_max && std::feof(file) == 0 && std::ferror(file) == 0)
    text.append(piece.data(), std::fread(piece.data(), 1, piece.size(), file));
  const int error = std::ferror(file) != 0 ? errno : 0;
  std::fclose(file);
  errno = error;
  return error != 0 ? std::nullopt : std::optional(text);
}

std::string rereadable_path(const std::string& path) {
  static std::map<std::string, std::string> copies;
  if (const auto copy = copies.find(path); copy != copies.end()) return copy->second;
  struct stat facts = {};
  if (::stat(path.c_str(), &facts) != 0 || S_ISREG(facts.st_mode) || S_ISDIR(facts.st_mode)) return path;
  const auto text = content_of(path, credential_bytes_max);
  const int copy = text ? ::memfd_create("credentials", MFD_CLOEXEC) : -1;
  if (copy < 0 || ::write(copy, text->data(), text->size()) != std::ssize(*text)) return path;
  return copies[path] = "/proc/self/fd/" + std::to_string(copy);
}

std::string fault_of_pem(const std::string& path, const std::string& kind) {
  const auto bytes = content_of(path, credential_bytes_max);
  if (!bytes) return "";
  const auto text = model::text_of_file(*bytes);
  if (!text) return text.error();
  // OpenSSL gets the path, so that a renewed file counts. It decodes nothing.
  if (bytes->contains('\0') && !text->contains('\0')) return "is UTF-16; save it as UTF-8";
  if (!text->contains(kind + "-----")) return "has no " + kind + " in the format PEM, which begins with -----BEGIN";
  return text->contains('\n') && !bytes->contains('\n') ? "ends its lines with CR alone; save it with LF or CRLF" : "";
}

}  // namespace muster::cli
