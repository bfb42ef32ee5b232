// Preloaded by faulty_disk.py. The first letter of the link $DISK_FAULT names the fault: see there.
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <cerrno>
#include <cstdlib>
#include <new>
#include <string>

namespace {

constexpr char none = 0, failing = 'f', hanging = 'h', throwing = 't';
constexpr useconds_t poll_period_us = 5000;

const char* fault_link() {
  return std::getenv("DISK_FAULT");  // NOLINT(concurrency-mt-unsafe): the daemon sets no variable
}

char fault() {
  const char* const link = fault_link();
  char letter = none;
  return link != nullptr && ::readlink(link, &letter, 1) == 1 ? letter : none;
}

int fail() {
  errno = EIO;
  return -1;
}

int sync_with(long call, int file) {
  char now = fault();
  if (now == hanging) {
    ::syscall(call, file);  // or the unwritten pages would count against a memory limit
    ::mkdir((std::string(fault_link()) + ".reached").c_str(), S_IRWXU);
  }
  for (; now == hanging; now = fault()) ::usleep(poll_period_us);
  return now == none ? static_cast<int>(::syscall(call, file)) : fail();
}

}  // namespace

extern "C" int fsync(int fd) {
  if (fault() == throwing) throw std::bad_alloc();
  return sync_with(SYS_fsync, fd);
}

extern "C" int fdatasync(int fildes) {
  return sync_with(SYS_fdatasync, fildes);
}

/// SQLite writes with this call. The daemon's other files count only after a sync.
extern "C" ssize_t pwrite64(int fd, const void* buf, size_t n, off64_t offset) {
  return fault() == failing ? fail() : ::syscall(SYS_pwrite64, fd, buf, n, offset);
}
