#pragma once

#include <string>
#include <variant>
#include <vector>

#include "config/load.hpp"
#include "server/app/process/exit_code.hpp"

namespace muster::app {

struct CommandLine {
  std::string config_path;  ///< empty if there is no file
  bool check_config = false;
  std::vector<config::Inputs::Flag> flags;
};

/// Parses the arguments. Executes subcommands, prints the text for --help, --version and mistakes, and returns the exit
/// code for them.
std::variant<CommandLine, ExitCode> parse_command_line(int argc, const char* const* argv);

/// Loads the configuration at the start and at SIGHUP. Flags override `environment` (in the format of `environ`), which
/// overrides the file.
std::variant<config::Loaded, config::Problems> load_configuration(const CommandLine& command_line,
                                                                  const char* const* environment);

}  // namespace muster::app
