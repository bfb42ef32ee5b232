// Goal: a password is read whole, whatever has saved its file, or is refused with the cause. Method: a table of files.
#include "client/sync/program/password_file.hpp"

#include <sys/mman.h>
#include <unistd.h>

#include <catch2/catch.hpp>

namespace muster::sync::test {
namespace {

/// The password, or else the error.
std::string password_in(const std::string& bytes) {
  const int file = ::memfd_create("password", MFD_CLOEXEC);
  REQUIRE(::write(file, bytes.data(), bytes.size()) == std::ssize(bytes));
  const auto password = read_password("/proc/self/fd/" + std::to_string(file));
  ::close(file);
  return password ? *password : password.error().message;
}

}  // namespace

TEST_CASE("marks and line ends are no part of a password") {
  using std::string_literals::operator""s;
  for (const std::string& bytes : {"p ä"s, "\xef\xbb\xbfp ä\r\n\r\n"s, "\xff\xfep\0 \0\xe4\0\r\0\n\0"s})
    CHECK(password_in(bytes) == "p ä");
  CHECK(password_in("p\0q\0"s).contains("UTF-16"));
  CHECK(password_in("p\rq").ends_with("must have one line, with the password"));
  CHECK(password_in(std::string(4097, 'p')).ends_with("is longer than 4096 bytes"));
}

}  // namespace muster::sync::test
