#pragma once

#include <string>
#include <variant>
#include <vector>

#include "config/load.hpp"

namespace muster::app {

/// The exit codes of the program.
enum ExitCode : int {
  exit_good = 0,  ///< stopped by a signal after draining, or has printed help, version or a successful check
  /// Stopped without saving the state, because of a second signal, a bug, or a disk that fails or hangs. Also used if
  /// --check-config has found problems.
  exit_failed = 1,
  exit_refused = 2,  ///< did not start, because of the flags, configuration, address, data directory or system
};

struct CommandLine {
  std::string config_path;  ///< empty if there is no file
  bool check_config = false;
  std::vector<config::Inputs::Flag> flags;
};

/// Parses the arguments. Executes `token new`, prints the text for --help, --version and mistakes, and returns the exit
/// code for them.
std::variant<CommandLine, ExitCode> parse_command_line(int argc, const char* const* argv);

/// Loads the configuration at the start and at SIGHUP. Flags override `environment` (in the format of `environ`), which
/// overrides the file.
std::variant<config::Loaded, config::Problems> load_configuration(const CommandLine& command_line,
                                                                  const char* const* environment);

}  // namespace muster::app
