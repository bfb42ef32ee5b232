#include "server/app/token_command.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <system_error>

#include "config/printable.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/app/process/clock.hpp"
#include "server/app/settings/credential_files.hpp"
#include "server/store/file.hpp"

namespace muster::app {
namespace {

ExitCode no_token(const std::string& problem) {
  std::fprintf(stderr, "musterd: no token was made: %s\n", config::printable(problem).c_str());
  return exit_refused;
}

/// Returns what went wrong, or an empty text. Never leaves a file that a node would refuse, if it was right before.
std::string append_token(const std::string& path, std::string line) {
  const auto failure = [&](int error) {
    return "--file " + path + " cannot be written: " + std::generic_category().message(error);
  };
  const store::FileDescriptor file(::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666));
  if (!file.is_open()) return failure(errno);
  ::flock(file.get(), LOCK_EX);  // several of these commands may run at once
  const FileTexts before = read_tokens_file(path);
  const auto tokens = tokens_of(before);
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
  return failure(error) + (restored ? "" : "; remove its last line if that is not complete");
}

}  // namespace

ExitCode make_token(const NewToken& wanted) {
  if (!api::is_identity_name(wanted.name))
    return no_token("NAME must have 1 to 64 of the characters A-Z a-z 0-9 . _ -");
  const std::string token = api::new_token();
  std::string line = wanted.name + ' ' + api::token_hash(token);
  for (const std::string& role : wanted.roles) line += ' ' + role;
  // A # or a line end would make the file say something else than the arguments.
  if (line.find_first_of("#\r\n") != std::string::npos || std::holds_alternative<std::string>(api::Tokens::parse(line)))
    return no_token("each --role must be read, operate, replicate or register:PATTERN, such as 'register:shop-*'");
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
