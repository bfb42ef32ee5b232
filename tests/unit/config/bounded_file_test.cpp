// Goal: a file is read up to its end or the limit, also if it is a pipe, and a failure has its reason. Method: pipes
// and files that every Linux system has.
#include "config/bounded_file.hpp"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <string>

#include <catch2/catch.hpp>

using muster::config::read_bounded_file;

TEST_CASE("a file without an end is read up to the limit") {
  const std::size_t limit = GENERATE(1U, 4095U, 4096U, 4097U, 100'000U);
  const auto file = read_bounded_file("/dev/zero", limit);
  CHECK(file.error == 0);
  CHECK(file.text == std::string(limit, '\0'));
}

TEST_CASE("a file that is shorter than the limit is read completely") {
  const auto file = read_bounded_file("/proc/sys/kernel/ostype", 100);  // its size is reported as 0
  CHECK(file.error == 0);
  CHECK(file.text == "Linux\n");
}

TEST_CASE("a pipe is read up to the limit while its writer is still open") {
  std::array<int, 2> ends{};
  REQUIRE(::pipe(ends.data()) == 0);
  REQUIRE(::write(ends[1], "secret", 6) == 6);
  const auto file = read_bounded_file("/proc/self/fd/" + std::to_string(ends[0]), 6);
  for (const int end : ends) ::close(end);
  CHECK(file.error == 0);
  CHECK(file.text == "secret");
}

TEST_CASE("a missing file and a directory give their errno") {
  CHECK(read_bounded_file("/nonexistent/file", 100).error == ENOENT);
  CHECK(read_bounded_file("/", 100).error == EISDIR);
}
