#pragma once

#include <string>

#include "server/app/process/exit_code.hpp"

// `musterd snapshot inspect` and `musterd snapshot restore`. Results go to standard output, and errors to standard
// error. Neither changes the given file.
namespace muster::app {

/// Reads the file as a starting node would, and prints what it contains. Fails unless all of it can be used.
ExitCode inspect_backup(const std::string& file);

/// See store::restore_snapshot(). Refuses the files that inspect_backup() refuses.
ExitCode restore_backup(const std::string& file, const std::string& data_directory);

}  // namespace muster::app
