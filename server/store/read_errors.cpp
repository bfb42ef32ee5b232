#include "server/store/read_errors.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cctype>
#include <cerrno>

#include "server/store/file.hpp"

namespace muster::store {
namespace {

FileContent read_file_once(const std::string& path, std::size_t bytes_max) {
  FileContent out;
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file.is_open() || ::fstat(file.get(), &out.status) != 0) return {.error = errno};
  if (S_ISDIR(out.status.st_mode)) return {.error = EISDIR};
  out.text.resize(std::min(bytes_max, static_cast<std::size_t>(out.status.st_size)));
  const std::ptrdiff_t size = read_up_to(file, out.text.data(), out.text.size());
  if (size < 0) return {.error = errno};
  out.text.resize(static_cast<std::size_t>(size));
  return out;
}

}  // namespace

bool is_read_error(int error) {
  return error != 0 && error != ENOENT && error != ENOTDIR && error != EISDIR && error != ELOOP;
}

FileContent read_patiently(const std::string& path, std::size_t bytes_max) {
  FileContent out;
  try_patiently([&] {
    out = read_file_once(path, bytes_max);
    return !is_read_error(out.error);
  });
  return out;
}

std::string unreadable_text(const std::string& path, int error, const std::string& loss) {
  return failure(path, "read", error) + ". The file is unchanged. If it stays unreadable, run `mv " +
         as_shell_word(path) + " " + as_shell_word(path + ".unreadable") + "` to start without it; " + loss;
}

std::string as_shell_word(const std::string& path) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '/' || c == '.' || c == '_' || c == '-';
  };
  if (std::ranges::all_of(path, is_plain)) return path;
  std::string word = "'";
  for (const char c : path) word += c == '\'' ? std::string(R"('"'"')") : std::string(1, c);
  return word + "'";
}

}  // namespace muster::store
