#pragma once

#include <sys/types.h>

#include <chrono>
#include <csignal>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace muster::cli {

/// Turns the signals of this process into values. They stay blocked until it ends, so they also arrive at PID 1, which
/// has no default actions. Create it before any thread.
class SignalQueue {
 public:
  SignalQueue();

  /// Returns the next signal, or nothing after this time.
  std::optional<siginfo_t> next(std::chrono::milliseconds limit) const;
  /// The signals that were blocked before.
  const sigset_t& inherited_mask() const { return inherited_; }

 private:
  sigset_t queued_{};
  sigset_t inherited_{};
};

/// Stops this process as SIGTSTP, SIGTTIN or SIGTTOU would if it were not blocked. Returns when the process continues.
void suspend_by(int signal);

/// The child process of `muster register`. It is killed when the thread that started it ends.
///
/// On a terminal it stays in this process group, so that it can read, and job control works. Elsewhere it gets a group
/// of its own, so that a SIGTERM for the whole group does not reach it before the drain has ended.
class Program {
 public:
  /// Starts it. Call this before there is a second thread.
  Program(std::vector<std::string> command, const SignalQueue& signals);

  /// The errno that kept it from starting, or 0.
  int start_error() const { return start_error_; }

  /// Collects all children that have ended, including the orphans that this process adopts. Once the program is among
  /// them, returns its exit code as a shell would: 128 + N after signal N, 127 if it was not found, 126 if it could not
  /// run.
  std::optional<int> reap();

  /// How it has failed, such as `its program exited with 3`. Empty while it runs, and after the exit code 0.
  std::string failure() const;

  /// Passes a signal on, unless the terminal has sent it to the program too. SIGINT and SIGQUIT go to its own
  /// group, as those of a terminal would: a shell does not pass them on.
  void forward(const siginfo_t& signal) const;
  void terminate() const;
  /// After its end: sends SIGTERM, once, to what is left of its process group, such as the server that a shell script
  /// has started, and with `also_daemons` to its descendants outside that group. Returns whether any of that still
  /// runs.
  bool terminate_rest(bool also_daemons);
  /// Kills what terminate_rest() has not ended.
  void kill_rest() const;

 private:
  pid_t id_ = -1;
  bool own_group_;
  int start_error_ = 0;
  std::set<pid_t> terminated_;  ///< Arguments of kill().
  std::optional<int> exit_code_;
  int ending_signal_ = 0;
};

}  // namespace muster::cli
