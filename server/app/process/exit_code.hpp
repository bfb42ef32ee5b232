#pragma once

namespace muster::app {

/// The exit codes of the program.
enum ExitCode : int {
  exit_good = 0,  ///< stopped by a signal after draining, or has printed help, version or a successful check
  /// Stopped without saving the state, because of a second signal, a bug, or a disk that fails or hangs. Also used if
  /// --check-config has found problems.
  exit_failed = 1,
  exit_refused = 2,  ///< did not start, because of the flags, configuration, address, data directory or system
};

}  // namespace muster::app
