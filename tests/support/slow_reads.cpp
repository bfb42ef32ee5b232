// Preloaded by slow_reads.py, which explains it.
#include <fcntl.h>
#include <sys/file.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <climits>
#include <cstdlib>
#include <string>
#include <string_view>

namespace {

constexpr useconds_t time_per_byte_us = 20'000;

/// Returns false at once if the file is not a slow one.
bool wait_for_byte(int file) {
  const char* const path = std::getenv("SLOW_READS");  // NOLINT(concurrency-mt-unsafe): the daemon sets no variable
  const int control = path != nullptr ? ::open(path, O_RDONLY | O_CLOEXEC) : -1;
  if (control < 0) return false;
  std::array<char, PATH_MAX> wanted{}, name{};
  const bool is_slow =
      ::pread(control, wanted.data(), wanted.size() - 1, 0) > 0 &&
      ::readlink(("/proc/self/fd/" + std::to_string(file)).c_str(), name.data(), name.size() - 1) > 0 &&
      std::string_view(name.data()).find(wanted.data()) != std::string_view::npos;
  if (is_slow) ::flock(control, LOCK_SH);
  ::close(control);
  if (is_slow) ::usleep(time_per_byte_us);
  return is_slow;
}

}  // namespace

extern "C" ssize_t read(int fd, void* buf, size_t nbytes) {
  return ::syscall(SYS_read, fd, buf, nbytes > 0 && wait_for_byte(fd) ? 1 : nbytes);
}
