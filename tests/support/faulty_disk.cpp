// Preloaded by faulty_disk.py. The first letter of the link $DISK_FAULT names the fault: see there.
#include <sys/syscall.h>
#include <unistd.h>
#include <cerrno>
#include <cstdlib>

namespace {

constexpr char none = 0, failing = 'f', hanging = 'h';
constexpr useconds_t poll_period_us = 5000;

char fault() {
  const char* const link = std::getenv("DISK_FAULT");  // NOLINT(concurrency-mt-unsafe): the daemon sets no variable
  char letter = none;
  return link != nullptr && ::readlink(link, &letter, 1) == 1 ? letter : none;
}

int fail() {
  errno = EIO;
  return -1;
}

int sync_with(long call, int file) {
  char now = fault();
  for (; now == hanging; now = fault()) ::usleep(poll_period_us);
  return now == none ? static_cast<int>(::syscall(call, file)) : fail();
}

}  // namespace

extern "C" int fsync(int fd) {
  return sync_with(SYS_fsync, fd);
}

extern "C" int fdatasync(int fildes) {
  return sync_with(SYS_fdatasync, fildes);
}

/// SQLite writes with this call. The daemon's other files count only after a sync.
extern "C" ssize_t pwrite64(int fd, const void* buf, size_t n, off64_t offset) {
  return fault() == failing ? fail() : ::syscall(SYS_pwrite64, fd, buf, n, offset);
}
