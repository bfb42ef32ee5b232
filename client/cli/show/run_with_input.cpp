#include "client/cli/show/run_with_input.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <set>
#include <system_error>
#include <thread>

#include "client/cli/failure.hpp"
#include "client/cli/output.hpp"
#include "client/cli/register/child.hpp"
#include "client/cli/terminal_text.hpp"

namespace muster::cli {
namespace {

constexpr std::array ending_signals{SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGALRM};
constexpr std::chrono::milliseconds child_pause(5);
constexpr std::chrono::seconds child_patience(5);

/// While it lives, the signals that would end this process wait. So its child can be ended first.
class HeldSignals {
 public:
  HeldSignals() {
    for (std::size_t at = 0; at < ending_signals.size(); ++at) {
      before_[at] = std::signal(ending_signals[at], [](int number) { received = number; });
      if (before_[at] == SIG_IGN) std::signal(ending_signals[at], SIG_IGN);
    }
  }
  ~HeldSignals() {
    for (std::size_t at = 0; at < ending_signals.size(); ++at) std::signal(ending_signals[at], before_[at]);
    if (received != 0) std::raise(received);
  }
  HeldSignals(const HeldSignals&) = delete;
  HeldSignals& operator=(const HeldSignals&) = delete;

  static inline std::atomic<int> received = 0;

 private:
  std::array<void (*)(int), ending_signals.size()> before_{};
};

void add_descendants(pid_t parent, std::set<pid_t>& found) {
  std::error_code gone;
  for (std::filesystem::directory_iterator task("/proc/" + std::to_string(parent) + "/task", gone), end; task != end;
       task.increment(gone)) {
    std::ifstream children(task->path() / "children");
    for (pid_t child = 0; children >> child;) {
      if (found.insert(child).second) add_descendants(child, found);
    }
  }
}

/// Ends the child and what it has started, since a shell does not pass a signal on.
void end_with_descendants(pid_t child) {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  const auto signal_all = [](int number, std::set<pid_t> all) {
    add_descendants(::getpid(), all);
    for (const pid_t one : all) ::kill(one, number);
  };
  std::set<pid_t> all{child};
  add_descendants(child, all);
  signal_all(SIGTERM, all);
  const auto end = std::chrono::steady_clock::now() + child_patience;
  while (::waitpid(-1, nullptr, WNOHANG) >= 0) {
    if (std::chrono::steady_clock::now() >= end) return signal_all(SIGKILL, {});
    std::this_thread::sleep_for(child_pause);
  }
}

pid_t start_with_input(const std::vector<std::string>& program, int input) {
  const Child child = start_child(program, [input] {
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);  // if this process is killed
    return input == STDIN_FILENO ? ::fcntl(input, F_SETFD, 0) == 0 : ::dup2(input, STDIN_FILENO) >= 0;
  });
  ::close(input);
  if (child.error == 0) return child.id;
  throw Failure(exit_failed, "cannot run " + program.front() + ": " + std::generic_category().message(child.error));
}

}  // namespace

void run_with_input(const std::vector<std::string>& program, const std::string& input) {
  const int file = memfd_create("instances", MFD_CLOEXEC);
  if (file < 0 || pwrite(file, input.data(), input.size(), 0) != std::ssize(input)) {
    throw Failure(exit_failed, "cannot keep the list in memory: " + std::generic_category().message(errno));
  }
  int status = 0;
  {
    const HeldSignals held;
    const pid_t child = start_with_input(program, file);
    // Another thread may get the signal, so a blocking wait could miss it.
    while (::waitpid(child, &status, WNOHANG) == 0) {
      if (HeldSignals::received != 0) return end_with_descendants(child);
      std::this_thread::sleep_for(child_pause);
    }
  }
  if (status == 0) return;
  end_if_output_is_closed();
  note(program.front() +
       (WIFEXITED(status) ? " exited with " + std::to_string(WEXITSTATUS(status))
                          : " was ended by signal " + std::to_string(WTERMSIG(status))) +
       "; it runs again at the next change");
}

}  // namespace muster::cli
