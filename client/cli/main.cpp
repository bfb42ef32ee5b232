#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "client/cli/command_line.hpp"
#include "client/cli/failure.hpp"
#include "client/cli/help/help.hpp"
#include "client/cli/output.hpp"
#include "client/cli/terminal_text.hpp"
#include "muster/client.hpp"

namespace muster::cli {
namespace {

/// Whether the flag is among muster's own words, and not among those of a program.
bool has_flag(const std::vector<std::string>& words, std::string_view flag) {
  const auto end = std::ranges::find(words, "--");
  return std::find(words.begin(), end, flag) != end;
}

/// The kernel gives PID 1, as in a container, only the signals that it handles. `register` has its own handling.
void end_on_signals_as_pid_1(const Command& command) {
  if (getpid() != 1 || command.name == "register") return;
  for (const int number : {SIGHUP, SIGINT, SIGTERM}) {
    std::signal(number, [](int received) { std::_Exit(128 + received); });
  }
}

int run_words(std::vector<std::string> words) {
  if (!words.empty() && words.front() == "__complete") {
    print_completions({words.begin() + 1, words.end()});
    return exit_done;
  }
  if (words.size() > 1 && words[0] == "snapshot" && (words[1] == "inspect" || words[1] == "restore"))
    throw Failure(exit_usage, "the daemon reads these files: run `musterd snapshot " + words[1] + "`");
  const Command* const command = take_command(words);
  if (has_flag(words, "--help") || has_flag(words, "-h")) {
    print_own(command == nullptr ? general_help() : help_of(*command));
    return exit_done;
  }
  if (command != nullptr) {
    end_on_signals_as_pid_1(*command);
    return command->run(parse_arguments(*command, std::move(words)));
  }
  if (has_flag(words, "--version")) {
    print_line(std::string("muster ") + version);
    return exit_done;
  }
  if (has_flag(words, "preservation")) throw Failure(exit_usage, "add list or release; see `muster --help`");
  if (has_flag(words, "snapshot")) throw Failure(exit_usage, "add save; `musterd snapshot` inspects and restores");
  std::fputs(general_help().c_str(), stderr);
  return exit_usage;
}

}  // namespace
}  // namespace muster::cli

int main(int argc, char** argv) {
  namespace cli = muster::cli;
  try {
    const int code = cli::run_words({argv + std::min(argc, 1), argv + argc});
    cli::flush_output();
    return code;
  } catch (const cli::Failure& failure) {
    cli::note(failure.what());
    return failure.code();
  } catch (const std::exception& exception) {
    cli::note(exception.what());
    return cli::exit_failed;
  }
}
