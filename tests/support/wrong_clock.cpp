// Preloaded by wrong_clock.py ahead of libfaketime, so that libfaketime cannot change timers.
//
// libfaketime shifts the absolute time of every timer, also on the monotonic clock. Asio sets such a time when a timer
// is already due. If the wall clock were set back by more than the machine's uptime, all of Asio's timers would stop.
#include <sys/syscall.h>
#include <unistd.h>
#include <ctime>

extern "C" int timerfd_settime(int timer, int flags, const itimerspec* value, itimerspec* old_value) {
  return static_cast<int>(::syscall(SYS_timerfd_settime, timer, flags, value, old_value));
}
