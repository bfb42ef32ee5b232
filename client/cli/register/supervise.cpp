#include "client/cli/register/supervise.hpp"

#include <system_error>

#include "client/cli/exit_code.hpp"
#include "client/cli/register/presence.hpp"
#include "client/cli/register/program.hpp"
#include "client/cli/register/report.hpp"

namespace muster::cli {

namespace {

bool suspends(int signal) {
  return signal == SIGTSTP || signal == SIGTTIN || signal == SIGTTOU;
}

/// Whether the caller wants this signal to be ignored, as nohup does.
bool is_ignored(int signal) {
  struct sigaction action = {};
  ::sigaction(signal, nullptr, &action);
  return action.sa_handler == SIG_IGN;
}

/// After a SIGTERM, the supervisor that has sent it sets the time limit. Another SIGTERM ends the wait.
void wait_for_rest(Program& program, const SignalQueue& signals, bool terminated, bool also_daemons) {
  constexpr std::chrono::seconds limit(5);
  constexpr std::chrono::milliseconds pause(100);
  const auto end = Presence::Clock::now() + limit;
  while (program.terminate_rest(also_daemons)) {
    const auto signal = signals.next(pause);
    const bool urged = signal && (signal->si_signo == SIGTERM || signal->si_signo == SIGINT);
    if (urged || (!terminated && Presence::Clock::now() >= end)) return program.kill_rest();
  }
}

}  // namespace

int supervise_program(const RegisterOptions& options) {
  const SignalQueue signals;
  Presence presence(options);
  Program program(options.program, signals);
  if (const int error = program.start_error(); error != 0) {
    report_event(options, "error",
                 "cannot run " + options.program.front() + ": " + std::generic_category().message(error));
  }
  bool terminated = false;
  bool interrupted = false;
  std::optional<int> exit_code;
  while (!(exit_code = program.reap())) {
    const auto signal = signals.next(presence.update());
    const int number = signal ? signal->si_signo : 0;
    if (number == SIGTERM && !presence.leaving()) {
      presence.leave();
    } else if (signal && number != SIGCHLD) {
      program.forward(*signal);
      terminated = terminated || number == SIGTERM;
      interrupted = interrupted || number == SIGINT;
      if (suspends(number)) suspend_by(number);
    }
    if (presence.drained() && !terminated) {
      program.terminate();
      terminated = true;
    }
  }
  if (exit_code == 0 && !presence.leaving() && presence.port_has_opened()) {
    report_event(options, "warning",
                 options.program.front() + " has ended, but port " + std::to_string(options.port) +
                     " is open; if it has become a daemon, let it run in the foreground");
  }
  // A program that ends well by itself may have become a daemon on purpose.
  const bool also_daemons = exit_code != 0 || presence.leaving() || interrupted;
  program.terminate_rest(also_daemons);
  // A program that is told to stop often passes the signal on as its exit code. systemd signals it and this process.
  const bool told_to_stop = terminated || presence.leaving();
  const bool obeyed = (told_to_stop && exit_code == 128 + SIGTERM) || (interrupted && exit_code == 128 + SIGINT);
  presence.cancel(obeyed ? "" : program.failure());
  wait_for_rest(program, signals, terminated, also_daemons);
  return *exit_code;
}

int supervise_port(const RegisterOptions& options) {
  const SignalQueue signals;
  Presence presence(options);
  while (!presence.drained() && !presence.lost()) {
    const auto signal = signals.next(presence.update());
    const int number = signal ? signal->si_signo : 0;
    if (number == 0 || is_ignored(number)) continue;
    if (number == SIGTERM && !presence.leaving()) {
      presence.leave();
    } else if (number == SIGTERM || number == SIGINT || number == SIGHUP || number == SIGQUIT) {
      break;
    } else if (suspends(number)) {
      suspend_by(number);
    }
  }
  if (presence.lost()) return exit_failed;
  return presence.cancel() ? exit_done : exit_no_node;
}

}  // namespace muster::cli
