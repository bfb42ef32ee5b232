#include "client/cpp/src/registry/token.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <map>
#include <mutex>
#include <system_error>

#include "proto/model/text_file.hpp"

namespace muster::registry {

namespace {

constexpr std::size_t token_bytes_max = 4096;
constexpr std::size_t token_file_bytes_max = 2 * token_bytes_max;  // leaves room for white space

Result<std::string> token_in(std::string_view text, const std::string& setting) {
  text = model::without_blanks(text);
  if (text.size() > 2 && text.front() == text.back() && (text[0] == '"' || text[0] == '\''))
    text = text.substr(1, text.size() - 2);
  const bool visible = std::all_of(text.begin(), text.end(), [](char one) { return one >= '!' && one <= '~'; });
  if (visible && !text.empty() && text.size() <= token_bytes_max) return std::string(text);
  return Error(ErrorKind::invalid, setting + " has no valid token; give only what `musterd token new` has printed");
}

Result<std::string> token_in_file(const std::string& path) {
  std::string text(token_file_bytes_max, '\0');
  std::FILE* file = std::fopen(path.c_str(), "re");  // "e": started programs do not inherit it
  if (file == nullptr) {
    const std::string why = std::generic_category().message(errno);
    // The error does not show the path, which may be a token in the wrong setting.
    return Error(ErrorKind::invalid, "token_file cannot be read (" + why + "); give the path of a file with the token");
  }
  text.resize(std::fread(text.data(), 1, text.size(), file));
  const bool is_directory = std::ferror(file) != 0 && errno == EISDIR;
  std::fclose(file);
  if (is_directory)
    return Error(ErrorKind::invalid, "token_file is a directory; give the path of a file with the token");
  const auto decoded = model::text_of_file(text);
  if (!decoded) return Error(ErrorKind::invalid, "token_file " + decoded.error());
  return token_in(*decoded, "token_file");
}

}  // namespace

Result<std::string> read_token(const Settings& settings) {
  if (!settings.token.empty()) return token_in(settings.token, "the setting token");
  const std::string& path = settings.token_file;
  if (path.empty()) return std::string();
  if (std::error_code ignored; !std::filesystem::is_other(path, ignored)) return token_in_file(path);
  // A pipe can be read only once, however many clients the process has.
  static std::mutex mutex;
  static std::map<std::string, Result<std::string>> piped;
  const std::lock_guard lock(mutex);
  const auto known = piped.find(path);
  return known != piped.end() ? known->second : piped.emplace(path, token_in_file(path)).first->second;
}

}  // namespace muster::registry
