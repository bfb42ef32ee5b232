#include <fcntl.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <csignal>
#include <mutex>

#include "client/cpp/src/registry/core.hpp"

namespace muster::registry {

namespace {

// No function tells a library that the program has installed a signal handler, so the client looks for one.
constexpr std::chrono::milliseconds handler_check_interval(100);

// The signal handler reads these two.
volatile std::sig_atomic_t signal_event = -1;    // becomes readable, and stays so, when SIGTERM arrives
volatile std::sig_atomic_t signal_process = -1;  // the process that waits for the signal

constinit std::mutex signal_mutex;  // guards what follows
struct sigaction program_action;    // what the program wants SIGTERM to do
int open_clients = 0;               // clients that close on SIGTERM, and have not left yet
bool intercepting = false;          // whether the next SIGTERM is for the clients
bool end_program = false;           // whether to send the signal again after the last one has closed

bool is_handler(const struct sigaction& action) {
  return action.sa_handler != SIG_DFL && action.sa_handler != SIG_IGN;
}

void on_sigterm(int) {
  const int error = errno;
  if (::getpid() == signal_process) {
    const std::uint64_t one = 1;
    [[maybe_unused]] const ssize_t written = ::write(signal_event, &one, sizeof one);
  } else {  // a child process after a fork, which has no client
    struct sigaction current = {};
    ::sigaction(SIGTERM, &program_action, &current);
    // The program's handler may call the one that it has replaced, which is this one.
    if (current.sa_handler == on_sigterm || !is_handler(program_action)) ::raise(SIGTERM);
  }
  errno = error;
}

/// Installs the clients' handler, and remembers the program's. The caller holds the lock.
void intercept() {
  struct sigaction current = {};
  ::sigaction(SIGTERM, nullptr, &current);
  if (current.sa_handler == on_sigterm) return;
  program_action = current;
  struct sigaction action = {};
  action.sa_handler = on_sigterm;
  action.sa_flags = SA_RESTART;
  // A second signal ends the program at once, even if the client's thread hangs.
  if (current.sa_handler == SIG_DFL) action.sa_flags = static_cast<int>(SA_RESTART | SA_RESETHAND);
  ::sigaction(SIGTERM, &action, nullptr);
}

/// Leaves the next SIGTERM to the program. The caller holds the lock.
void stop_intercepting() {
  if (!std::exchange(intercepting, false)) return;
  struct sigaction current = {};
  ::sigaction(SIGTERM, nullptr, &current);
  if (current.sa_handler == on_sigterm) ::sigaction(SIGTERM, &program_action, nullptr);
}

/// Counts a client that waits for the signal. Returns a file descriptor that becomes readable when it arrives.
int wait_for_signal() {
  const std::lock_guard lock(signal_mutex);
  if (signal_process != ::getpid()) open_clients = 0;  // the others belong to the parent process
  if (open_clients++ == 0) {
    signal_event = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    signal_process = ::getpid();
    intercepting = true;
    intercept();
  }
  return ::fcntl(signal_event, F_DUPFD_CLOEXEC, 0);
}

void signal_arrived() {
  const std::lock_guard lock(signal_mutex);
  stop_intercepting();
}

/// Counts a client that has left or closed. After the last one, sends the signal again: to the program's handler, or to
/// end the program.
void client_closed(bool signalled, bool send_again) {
  const std::lock_guard lock(signal_mutex);
  end_program = end_program || send_again || (signalled && is_handler(program_action));
  if (--open_clients > 0) return;
  stop_intercepting();
  if (!signalled) ::close(signal_event);  // otherwise the signal handler may still use the file descriptor
  if (!std::exchange(end_program, false)) return;
  struct sigaction current = {};
  ::sigaction(SIGTERM, nullptr, &current);
  // The signal does not end the first process of a container.
  if (::getpid() == 1 && current.sa_handler == SIG_DFL) ::_exit(128 + SIGTERM);
  ::kill(::getpid(), SIGTERM);
}

}  // namespace

void Core::close_on_sigterm(std::function<void()> then) {
  if (signal_ || leaving_) return;
  signal_.emplace(engine_.loop, wait_for_signal());
  signal_->async_wait(signal_->wait_read, [this, then = std::move(then)](boost::system::error_code stopped) {
    if (stopped) return client_closed(false, false);
    signal_arrived();
    const auto self = weak_from_this().lock();
    if (!self) return client_closed(true, !then);  // the program destroys the client at the same time
    std::thread([core = self, then] {
      const auto left = core->drain_and_cancel(core->engine_.settings.drain);
      if (!left) core->engine_.environment.log(left.error().message);
      if (then) then();
      client_closed(true, !then);
    }).detach();
  });
  keep_intercepting_sigterm();
}

void Core::keep_intercepting_sigterm() {
  if (!signal_) return;
  const std::lock_guard lock(signal_mutex);
  if (!intercepting) return;
  intercept();
  handler_check_.expires_after(handler_check_interval);
  handler_check_.async_wait([this](boost::system::error_code stopped) {
    if (!stopped) keep_intercepting_sigterm();
  });
}

}  // namespace muster::registry
