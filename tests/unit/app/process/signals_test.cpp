// Goal: signals end the process in time, even if its threads are stuck. Method: child processes with stuck threads.
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <functional>
#include <thread>

#include <boost/asio/executor_work_guard.hpp>
#include <catch2/catch.hpp>

#include "server/app/process/signals.hpp"

using namespace muster::app;

namespace {

[[noreturn]] void hang() {
  for (;;) ::pause();
}

/// Runs `work` in a new process and returns its exit status. `work` must not return.
int code_of(const std::function<void(Signals&)>& work) {
  const pid_t child = ::fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    Signals signals;
    work(signals);
    ::_exit(99);
  }
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  REQUIRE(WIFEXITED(status));
  return WEXITSTATUS(status);
}

/// Serves until `stop` is called.
void run(Signals& signals, const std::function<void()>& stop) {
  boost::asio::io_context loop;
  const auto work = boost::asio::make_work_guard(loop);
  signals.serve(
      loop, [&](int) { stop(); }, [] {});
  ::kill(::getpid(), SIGTERM);
  loop.run();
}

}  // namespace

TEST_CASE("a thread that hangs does not keep a finished process from ending") {
  CHECK(code_of([](Signals& signals) {
          signals.end_soon(exit_good);
          std::thread([] { hang(); }).join();
        }) == exit_good);
}

TEST_CASE("a signal during the start ends the process at once") {
  CHECK(code_of([](Signals&) {
          ::kill(::getpid(), SIGTERM);
          hang();
        }) == exit_good);
}

TEST_CASE("a shutdown that hangs ends at the deadline, with a failure code") {
  CHECK(code_of([](Signals& signals) {
          signals.set_deadline(std::chrono::milliseconds(10));
          run(signals, [] { hang(); });
        }) == exit_failed);
}

TEST_CASE("the second signal ends the process at once, even if the loop hangs") {
  CHECK(code_of([](Signals& signals) {
          signals.set_deadline(std::chrono::hours(1));
          run(signals, [] {
            ::kill(::getpid(), SIGINT);
            hang();
          });
        }) == exit_failed);
}

TEST_CASE("a reload requested during the start is not lost") {
  CHECK(code_of([](Signals& signals) {
          ::kill(::getpid(), SIGHUP);
          boost::asio::io_context loop;
          const auto work = boost::asio::make_work_guard(loop);
          signals.serve(
              loop, [](int) {}, [] { ::_exit(7); });
          loop.run();
        }) == 7);
}
