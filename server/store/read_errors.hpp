#pragma once

#include <sys/stat.h>

#include <chrono>
#include <cstddef>
#include <string>
#include <thread>

// Not being able to read a file says nothing about its content: a network volume may just have been attached. So the
// start of a node tries again, and never takes such an error for damage, or for a missing file. All functions block.
namespace muster::store {

/// Calls `attempt` until it returns true, for about two seconds. Returns whether it has.
template <class Attempt>
bool try_patiently(const Attempt& attempt) {
  for (const int pause_ms : {10, 100, 400, 1500}) {
    if (attempt()) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(pause_ms));
  }
  return attempt();
}

/// Whether this errno leaves open what is at a path. It does not if it is 0, or says that no regular file is there.
bool is_read_error(int error);

struct FileContent {
  std::string text = {};
  int error = 0;  ///< an errno
  struct stat status = {};
};

/// Reads at most `bytes_max`, and tries again after each is_read_error(). It does not wait for the writer of a FIFO.
FileContent read_patiently(const std::string& path, std::size_t bytes_max);

/// The sentence for a file without which a node does not start. `loss` says what a start without it costs.
std::string unreadable_text(const std::string& path, int error, const std::string& loss);

/// For a command that an operator may paste.
std::string as_shell_word(const std::string& path);

}  // namespace muster::store
