#include "server/app/process/signals.hpp"

#include <pthread.h>
#include <sys/time.h>
#include <unistd.h>

#include <csignal>
#include <utility>

#include <boost/asio/post.hpp>

namespace muster::app {
namespace {

constexpr std::chrono::milliseconds soon{1'000};

/// The signals that the thread waits for. The timer sends SIGALRM when stopping takes too long.
sigset_t handled() {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal : {SIGTERM, SIGINT, SIGHUP, SIGALRM}) sigaddset(&set, signal);
  return set;
}

void set_alarm(std::chrono::milliseconds span) {
  itimerval timer{};
  timer.it_value.tv_sec = span.count() / 1000;
  timer.it_value.tv_usec = span.count() % 1000 * 1000;
  ::setitimer(ITIMER_REAL, &timer, nullptr);
}

}  // namespace

Signals::Signals() {
  std::signal(SIGPIPE, SIG_IGN);
  const sigset_t set = handled();
  ::pthread_sigmask(SIG_BLOCK, &set, nullptr);
  thread_ = std::thread([this] { run(); });
}

Signals::~Signals() {
  set_alarm({});
  {
    const std::lock_guard lock(mutex_);
    finished_ = true;
  }
  ::pthread_kill(thread_.native_handle(), SIGALRM);
  thread_.join();
}

void Signals::serve(boost::asio::io_context& loop, std::function<void(int)> stop, std::function<void()> reload) {
  const std::lock_guard lock(mutex_);
  loop_ = &loop;
  stop_ = std::move(stop);
  reload_ = std::move(reload);
  if (std::exchange(reload_missed_, false)) boost::asio::post(loop, reload_);
}

void Signals::set_deadline(std::chrono::milliseconds span) {
  const std::lock_guard lock(mutex_);
  deadline_ = span;
}

void Signals::end_soon(ExitCode code) {
  const std::lock_guard lock(mutex_);
  loop_ = nullptr;
  stopping_ = true;
  code_ = code;
  set_alarm(soon);
}

void Signals::run() {
  const sigset_t set = handled();
  for (;;) {
    const int signal = ::sigwaitinfo(&set, nullptr);
    const std::lock_guard lock(mutex_);
    if (finished_) return;
    if (signal == SIGALRM) ::_exit(code_);
    if (signal == SIGHUP) on_reload();
    if (signal == SIGTERM || signal == SIGINT) on_stop(signal);
  }
}

void Signals::on_stop(int signal) {
  if (!loop_) {
    if (!stopping_) ::_exit(exit_good);
    return;  // end_soon() was called, so the process ends anyway
  }
  set_alarm(std::exchange(stopping_, true) ? soon : deadline_);
  boost::asio::post(*loop_, [this, signal] { stop_(signal); });
}

void Signals::on_reload() {
  if (loop_)
    boost::asio::post(*loop_, reload_);
  else
    reload_missed_ = true;
}

}  // namespace muster::app
