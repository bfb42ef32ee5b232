// Preloaded by faulty_disk.py. The first letter of the link $DISK_FAULT names the fault: see there.
#define _GNU_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static char fault(void) {
  const char* link = getenv("DISK_FAULT");
  char letter = 0;
  return link && readlink(link, &letter, 1) == 1 ? letter : 0;
}

static int fail(void) {
  errno = EIO;
  return -1;
}

static int sync_with(long call, int file) {
  while (fault() == 'h') usleep(5000);
  return fault() ? fail() : (int)syscall(call, file);
}

int fsync(int file) {
  return sync_with(SYS_fsync, file);
}

int fdatasync(int file) {
  return sync_with(SYS_fdatasync, file);
}

// SQLite writes with this call. The daemon's other files count only after a sync.
ssize_t pwrite64(int file, const void* bytes, size_t size, off64_t offset) {
  return fault() == 'f' ? fail() : syscall(SYS_pwrite64, file, bytes, size, offset);
}
