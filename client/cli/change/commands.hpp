#pragma once

#include "client/cli/command.hpp"

// The commands of operators that change the registry.
namespace muster::cli {

Command drain_command();
Command undrain_command();
Command enable_command();
Command retire_command();
Command stop_waiting_command();
Command weight_command();
Command cancel_command();
Command restore_command();
Command apply_command();
Command preservation_list_command();
Command preservation_release_command();

inline Parameter dry_run_parameter() {
  return {.name = "--dry-run", .help = "Show what would change, and change nothing"};
}

}  // namespace muster::cli
