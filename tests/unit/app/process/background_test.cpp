// Goal: jobs run in order on another thread, and their completions run on the event loop. Method: the test runs the
// loop.
#include <sys/resource.h>

#include <algorithm>
#include <stdexcept>
#include <string>
#include <thread>

#include <boost/asio/executor_work_guard.hpp>
#include <catch2/catch.hpp>

#include "server/app/process/background.hpp"

using namespace muster::app;

TEST_CASE("jobs run in order on another thread, completions on the loop") {
  boost::asio::io_context loop(1);
  auto busy = boost::asio::make_work_guard(loop);
  Log log("error");
  Background background(loop, log, 100);
  std::string order;
  std::thread::id worker, completed_on;
  CHECK(background.submit(
      [&] {
        order += "a";
        worker = std::this_thread::get_id();
        return 0;
      },
      [&](std::optional<int>) { completed_on = std::this_thread::get_id(); }));
  CHECK(background.submit(
      [&] {
        order += "b";
        return 0;
      },
      [&](std::optional<int>) { busy.reset(); }));
  loop.run();
  background.stop();
  CHECK(order == "ab");
  CHECK(worker != std::this_thread::get_id());
  CHECK(completed_on == std::this_thread::get_id());
  CHECK(background.jobs() == 0);
}

TEST_CASE("the worker's priority follows that of the loop") {
  int of_loop = 0;
  int of_worker = 0;
  std::thread([&] {
    ::setpriority(PRIO_PROCESS, 0, 3);
    of_loop = ::getpriority(PRIO_PROCESS, 0);
    boost::asio::io_context loop(1);
    auto busy = boost::asio::make_work_guard(loop);
    Log log("error");
    Background background(loop, log, 1);
    background.submit([] { return ::getpriority(PRIO_PROCESS, 0); },
                      [&](std::optional<int> result) {
                        of_worker = result.value_or(0);
                        busy.reset();
                      });
    loop.run();
  }).join();
  CHECK(of_worker == std::min(of_loop + 5, 19));
}

TEST_CASE("a job that throws is completed without a result") {
  boost::asio::io_context loop(1);
  auto busy = boost::asio::make_work_guard(loop);
  Log log("critical");
  Background background(loop, log, 100);
  bool done = false;
  CHECK(background.submit([]() -> int { throw std::runtime_error("thrown by the test"); },
                          [&](std::optional<int> result) {
                            CHECK_FALSE(result);
                            done = true;
                            busy.reset();
                          }));
  loop.run();
  CHECK(done);
}

TEST_CASE("a job on the loop has the same guard as one on the worker") {
  boost::asio::io_context loop(1);
  Log log("error");
  Background background(loop, log, 1);
  background.guard_memory([](std::size_t bytes) { return bytes < 8'000'000; }, {});
  CHECK(background.run_on_loop([] { AllocationGuard::check(4'000'000); }));
  CHECK_FALSE(background.run_on_loop([] { AllocationGuard::check(9'000'000); }));
}

TEST_CASE("stopping drops waiting jobs and leaves none running") {
  boost::asio::io_context loop(1);
  Log log("error");
  bool completed = false;
  {
    Background background(loop, log, 100);
    for (int i = 0; i < 100; ++i)
      CHECK(background.submit([] { return 0; }, [&](std::optional<int>) { completed = true; }));
    background.stop();
  }
  CHECK_FALSE(completed);  // completions run on the loop, which was not run
}

TEST_CASE("the number of waiting jobs is limited, and a job counts until its completion has run") {
  boost::asio::io_context loop(1);
  auto busy = boost::asio::make_work_guard(loop);
  Log log("error");
  Background background(loop, log, 2);
  int completed = 0;
  const auto done = [&](std::optional<int>) {
    if (++completed == 3) busy.reset();
  };
  CHECK(background.submit([] { return 0; }, done));
  CHECK(background.submit([] { return 0; }, done));
  CHECK_FALSE(background.submit([] { return 0; }, done));
  background.set_jobs_max(3);
  CHECK(background.submit([] { return 0; }, done));
  loop.run();
  CHECK(completed == 3);
  CHECK(background.jobs() == 0);
}
