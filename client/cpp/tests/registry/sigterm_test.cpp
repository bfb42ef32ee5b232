// Goal: on SIGTERM the client cancels first, and then the program's own handler runs, whichever was set up first.
// Method: a child process sends itself the signal, and its exit code says what it saw.
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <catch2/catch.hpp>
#include <csignal>
#include <functional>
#include <thread>

#include "client/cpp/tests/registry/offline.hpp"

namespace muster {

namespace {

constexpr int closed_first = 7;
constexpr int handler_first = 8;
constexpr int cannot_find = 9;

std::atomic<bool> own_handler_ran = false;

void own_handler(int) {
  own_handler_ran = true;
}

void install_own_handler() {
  static_cast<void>(std::signal(SIGTERM, own_handler));
}

bool own_handler_is_installed() {
  struct sigaction current = {};
  ::sigaction(SIGTERM, nullptr, &current);
  return current.sa_handler == own_handler;
}

/// Returns the exit code of a program that is set up in this way, and then gets SIGTERM.
int exit_code_after_sigterm(const std::function<void(Client&)>& set_up) {
  const ClosedPort port;
  const pid_t child = ::fork();
  if (child == 0) {
    ::alarm(20);
    auto client = *Client::create(without_registry(port));
    [[maybe_unused]] const auto registration = client.register_instance(some_instance("a"));
    set_up(client);
    ::kill(::getpid(), SIGTERM);
    while (!own_handler_ran) std::this_thread::yield();
    if (client.register_instance(some_instance("b"))) ::_exit(handler_first);
    ::_exit(client.service("orders") ? closed_first : cannot_find);
  }
  int status = -1;
  REQUIRE(::waitpid(child, &status, 0) == child);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

}  // namespace

TEST_CASE("an earlier handler for SIGTERM runs after the client has closed") {
  for (const std::function<void()>& then : {std::function<void()>(), std::function<void()>([] {})}) {
    const int code = exit_code_after_sigterm([&](Client& client) {
      install_own_handler();
      client.close_on_sigterm(then);
    });
    CHECK(code == closed_first);
  }
}

TEST_CASE("a later handler for SIGTERM runs after the client has closed") {
  const int code = exit_code_after_sigterm([](Client& client) {
    client.close_on_sigterm();
    install_own_handler();
    while (own_handler_is_installed()) std::this_thread::yield();
  });
  CHECK(code == closed_first);
}

TEST_CASE("a client that has closed leaves SIGTERM to the program's handler") {
  const int code = exit_code_after_sigterm([](Client& client) {
    client.close_on_sigterm();
    install_own_handler();
    static_cast<void>(client.close());
  });
  CHECK(code == cannot_find);
}

TEST_CASE("the function after the drain has the signal mask of the program") {
  const int code = exit_code_after_sigterm([](Client& client) {
    client.close_on_sigterm([] {
      sigset_t blocked;
      pthread_sigmask(SIG_SETMASK, nullptr, &blocked);
      ::_exit(sigismember(&blocked, SIGTERM));
    });
  });
  CHECK(code == 0);
}

}  // namespace muster
