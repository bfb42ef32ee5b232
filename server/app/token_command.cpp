#include "server/app/token_command.hpp"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "proto/v1/json_writer.hpp"
#include "server/app/clock.hpp"
#include "server/app/credential_files.hpp"

namespace muster::app {
namespace {

ExitCode no_token(const std::string& problem) {
  std::fprintf(stderr, "musterd: no token was made: %s\n", problem.c_str());
  return exit_refused;
}

/// Returns what went wrong, or an empty text.
std::string append_token(const std::string& path, std::string line) {
  if (std::error_code ignored; std::filesystem::exists(path, ignored)) {
    const FileTexts before = read_tokens_file(path);
    const auto tokens = tokens_of(before);
    if (const auto* problem = std::get_if<std::string>(&tokens)) return *problem;
    if (!before.texts.front().empty() && !before.texts.front().ends_with('\n')) line.insert(line.begin(), '\n');
  }
  std::ofstream out(path, std::ios::app);
  if (out << line << std::flush) return {};
  return "--file " + path + " cannot be written: " + std::generic_category().message(errno);
}

}  // namespace

ExitCode make_token(const NewToken& wanted) {
  if (!api::is_identity_name(wanted.name))
    return no_token("NAME must have 1 to 64 of the characters A-Z a-z 0-9 . _ -");
  const std::string token = api::new_token();
  std::string line = wanted.name + ' ' + api::token_hash(token);
  for (const std::string& role : wanted.roles) {
    if (!api::Roles().add(role))
      return no_token("--role " + role + " must be read, operate or register:PATTERN, such as 'register:shop-*'");
    line += ' ' + role;
  }
  line += "  # made " + v1::rfc3339(Clock::wall_ms()) + '\n';
  if (!wanted.file.empty()) {
    if (const std::string problem = append_token(wanted.file, line); !problem.empty()) return no_token(problem);
    std::fprintf(stderr, "Added %s to %s. Every node needs this file. The token is shown only once.\n",
                 wanted.name.c_str(), wanted.file.c_str());
    std::puts(token.c_str());
  } else {
    std::fputs(
        "The first line is the token. It is shown only once. Add the second line to the tokens file of every node.\n",
        stderr);
    std::printf("%s\n%s", token.c_str(), line.c_str());
  }
  return std::fflush(stdout) == 0 ? exit_good : exit_failed;
}

}  // namespace muster::app
