#pragma once

#include <cstddef>
#include <string>

#include "server/core/base/time.hpp"

// Limits and figures of this process. Linux only.
namespace muster::app {

/// Raises the limit of open files as far as allowed, and returns it.
std::size_t raise_open_files();

/// Grows the kernel's table of file descriptors. Call it before the first thread starts. With several threads, each
/// doubling of the table blocks accept() for many milliseconds.
void reserve_descriptors(std::size_t count);

/// How many threads should work beside the loop: one for each further core that the process may use, and at most four.
std::size_t worker_threads(std::size_t cores_max);

/// Limits the number of the allocator's arenas, because this process has few threads. By default there may be eight per
/// core, which wastes memory. Call it before the first thread starts.
void tune_allocator();

/// The resident memory of this process that belongs to no file.
std::size_t anonymous_bytes();

/// The part of that which the allocator has for later use. It takes longer the more blocks are free.
std::size_t free_heap_bytes();

struct ProcessFigures {
  std::size_t resident_bytes = 0;
  std::size_t open_files = 0;
  std::size_t open_files_max = 0;
  double processor_seconds = 0;
};

ProcessFigures process_figures();

/// Lets the health check of the image find the HTTP port, without a writable disk. Until the process ends, it has an
/// empty file in memory, which /proc/PID/fd lists as "/memfd:musterd-url URL". Call it once.
void show_own_url(const std::string& url);

}  // namespace muster::app
