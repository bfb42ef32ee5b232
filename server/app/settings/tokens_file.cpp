#include "server/app/settings/tokens_file.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include "proto/model/text_file.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/app/process/clock.hpp"
#include "server/app/settings/credential_files.hpp"
#include "server/store/file.hpp"

namespace muster::app {
namespace {

std::string write_problem(const std::string& path, int error) {
  return "--file " + path + " cannot be written: " + std::generic_category().message(error);
}

/// As tokens_of(), but for a file whose bytes are to be searched and changed.
std::variant<TokensPtr, std::string> editable_tokens_of(const FileTexts& file, const std::string& path) {
  if (file.problem.empty() && model::is_utf16(file.texts.front()))
    return "--file " + path + " is in UTF-16; save it as UTF-8";
  return tokens_of(file);
}

/// A line may be valid alone but mean something else in its file. So `valid` has the last word.
TokenLines token_lines_in(std::string_view text, const char* line_ends,
                          const std::map<std::string, api::Identity>& valid) {
  TokenLines out;
  for (std::size_t at = 0, end = 0; at < text.size(); at = end + 1) {
    end = std::min(text.find_first_of(line_ends, at), text.size());
    const std::string_view line = text.substr(at, end - at);
    const auto parsed = api::Tokens::parse(line);
    if (!std::holds_alternative<api::Tokens>(parsed)) continue;
    const std::size_t mark = line.find('#');
    const std::string comment(mark == std::string_view::npos ? "" : model::without_blanks(line.substr(mark + 1)));
    for (const auto& [proof, identity] : std::get<api::Tokens>(parsed).by_proof())
      if (valid.contains(proof)) out.push_back({valid.at(proof), proof, comment, at, line.size()});
  }
  return out;
}

std::string comment_for(const TokenLine& line) {
  std::string text = "# revoked " + line.identity.name;
  if (const std::string time = " at " + v1::rfc3339(Clock::wall_ms()); text.size() + time.size() <= line.size)
    text += time;
  text.resize(line.size, ' ');
  return text;
}

}  // namespace

std::variant<TokenLines, std::string> read_token_lines(const std::string& path) {
  if (path.empty()) return "--file must not be empty";
  const FileTexts file = read_tokens_file(path);
  const auto tokens = editable_tokens_of(file, path);
  if (const auto* problem = std::get_if<std::string>(&tokens)) return *problem;
  const auto valid = std::get<TokensPtr>(tokens)->by_proof();
  for (const char* line_ends : {"\r\n", "\n"})  // see Tokens::parse()
    if (TokenLines lines = token_lines_in(file.texts.front(), line_ends, valid); lines.size() == valid.size())
      return lines;
  return "--file " + path + " has quotes or line ends in a form from before 0.2.0; use an editor for it";
}

std::string append_token(const std::string& path, std::string line) {
  const store::FileDescriptor file(::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666));
  if (!file.is_open()) return write_problem(path, errno);
  ::flock(file.get(), LOCK_EX);  // several of these commands may run at once
  const FileTexts before = read_tokens_file(path);
  const auto tokens = editable_tokens_of(before, path);
  if (const auto* problem = std::get_if<std::string>(&tokens)) return *problem;
  const std::string& text = before.texts.front();
  if (!text.empty() && !text.ends_with('\n')) line.insert(line.begin(), '\n');
  if (text.size() + line.size() > credential_bytes_max)
    return "--file " + path + " would be longer than 4 MiB, which nodes refuse; remove tokens that are not in use";
  const auto after = api::Tokens::parse(text + line);
  if (const auto* problem = std::get_if<std::string>(&after))
    return "--file " + path + " would be refused with the new line: " + *problem;
  const int error = store::write_all(file, line);
  if (error == 0) return {};
  const bool restored = ::ftruncate(file.get(), static_cast<off_t>(text.size())) == 0;
  return write_problem(path, error) + (restored ? "" : "; remove its last line if that is not complete");
}

std::string revoke_token_lines(const std::string& path, const std::function<std::string(TokenLines&)>& choose) {
  if (std::error_code ignored; std::filesystem::is_other(path, ignored))
    return "--file " + path + " is not a regular file";
  const store::FileDescriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (!file.is_open()) return write_problem(path, errno);
  ::flock(file.get(), LOCK_EX);
  auto read = read_token_lines(path);
  if (const auto* problem = std::get_if<std::string>(&read)) return *problem;
  if (std::string problem = choose(std::get<TokenLines>(read)); !problem.empty()) return problem;
  for (const TokenLine& line : std::get<TokenLines>(read)) {
    if (::lseek(file.get(), static_cast<off_t>(line.offset), SEEK_SET) < 0) return write_problem(path, errno);
    if (const int error = store::write_all(file, comment_for(line)); error != 0) return write_problem(path, error);
  }
  return ::fsync(file.get()) == 0 ? "" : write_problem(path, errno);
}

}  // namespace muster::app
