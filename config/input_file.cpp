#include "config/input_file.hpp"

#include <cerrno>
#include <filesystem>
#include <map>
#include <mutex>

namespace muster::config {
namespace {

struct Pipes {
  std::mutex mutex;
  std::map<std::string, std::string> texts;  ///< by path
  bool may_open = true;
};

Pipes& pipes_of_process() {
  static Pipes pipes;
  return pipes;
}

}  // namespace

BoundedFile read_input_file(const std::string& path, std::size_t bytes_max) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  const fs::file_status status = fs::status(path, ignored);
  if (fs::is_regular_file(status) || fs::canonical(path, ignored) == "/dev/null")
    return read_bounded_file(path, bytes_max);
  Pipes& pipes = pipes_of_process();
  std::unique_lock lock(pipes.mutex);
  if (const auto known = pipes.texts.find(path); known != pipes.texts.end())
    return {known->second.substr(0, bytes_max)};
  if (fs::is_other(status) && !pipes.may_open) return {"", ESPIPE};
  lock.unlock();
  BoundedFile file = read_bounded_file(path, bytes_max);
  lock.lock();
  if (fs::is_other(status) && file.error == 0) pipes.texts.emplace(path, file.text);
  return file;
}

void stop_opening_pipes() {
  Pipes& pipes = pipes_of_process();
  const std::lock_guard lock(pipes.mutex);
  pipes.may_open = false;
}

std::string input_error_text(int error) {
  return error == ESPIPE ? "it is a pipe or a device, which only a start can read"
                         : std::generic_category().message(error);
}

}  // namespace muster::config
