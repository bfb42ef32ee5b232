#include "server/app/process/process.hpp"

#include <fcntl.h>
#include <malloc.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <system_error>

namespace muster::app {
namespace {

/// One arena for the loop, and one for the background. Workers allocate mostly small blocks, which need no lock.
constexpr int arenas = 2;

std::size_t resident_bytes(bool with_files = true) {
  std::FILE* file = std::fopen("/proc/self/statm", "re");
  if (file == nullptr) return 0;
  unsigned long total = 0, resident = 0, of_files = 0;
  const int fields = std::fscanf(file, "%lu %lu %lu", &total, &resident, &of_files);
  std::fclose(file);
  if (!with_files) resident -= std::min(of_files, resident);
  return fields == 3 ? resident * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE)) : 0;
}

std::size_t open_files() {
  // Since Linux 6.2, the size of the directory is the number of open files. Listing thousands would hold up the loop.
  if (struct stat status{}; ::stat("/proc/self/fd", &status) == 0 && status.st_size > 0)
    return static_cast<std::size_t>(status.st_size);
  std::error_code error;
  std::size_t count = 0;
  for (std::filesystem::directory_iterator file("/proc/self/fd", error), end; !error && file != end;
       file.increment(error))
    ++count;
  return count > 0 ? count - 1 : 0;  // the directory itself is open while it is read
}

std::size_t limit_of(rlim_t limit) {
  return limit == RLIM_INFINITY ? SIZE_MAX : static_cast<std::size_t>(limit);
}

double seconds(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

}  // namespace

std::size_t raise_open_files() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return 1024;  // the usual default of Linux
  const rlim_t before = limit.rlim_cur;
  limit.rlim_cur = limit.rlim_max;
  return limit_of(::setrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : before);
}

void reserve_descriptors(std::size_t count) {
  const int last = ::fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, static_cast<int>(std::min(count, raise_open_files() - 1)));
  if (last >= 0) ::close(last);
}

std::size_t worker_threads(std::size_t cores_max) {
  constexpr std::size_t threads_max = 4;  // an estimate of how many the one loop can keep busy
  cpu_set_t cores;
  // The call fails on a machine with more cores than the set has room for.
  const int count = ::sched_getaffinity(0, sizeof cores, &cores) == 0 ? CPU_COUNT(&cores) : CPU_SETSIZE;
  return std::clamp<std::size_t>(std::min(static_cast<std::size_t>(count), cores_max), 1, threads_max + 1) - 1;
}

void tune_allocator() {
  ::mallopt(M_ARENA_MAX, arenas);
}

std::size_t anonymous_bytes() {
  return resident_bytes(/*with_files=*/false);
}

std::size_t free_heap_bytes() {
  // The allocator also counts the free blocks whose pages it has returned to the system.
  const struct mallinfo2 heap = ::mallinfo2();
  const std::size_t resident = anonymous_bytes();
  return std::min(heap.fordblks, resident - std::min(resident, heap.uordblks + heap.hblkhd));
}

ProcessFigures process_figures() {
  ProcessFigures out;
  out.resident_bytes = resident_bytes();
  out.open_files = open_files();
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) == 0) out.open_files_max = limit_of(limit.rlim_cur);
  rusage usage{};
  if (::getrusage(RUSAGE_SELF, &usage) == 0) out.processor_seconds = seconds(usage.ru_utime) + seconds(usage.ru_stime);
  return out;
}

void show_own_url(const std::string& url) {
  ::memfd_create(("musterd-url " + url).c_str(), MFD_CLOEXEC);
}

}  // namespace muster::app
