#include "config/input_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <array>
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

void refresh_if_pipe(const std::string& path, std::size_t bytes_max) {
  if (std::error_code ignored; !std::filesystem::is_fifo(path, ignored)) return;
  const int pipe = ::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (pipe < 0) return;
  ::fcntl(pipe, F_SETFL, 0);  // Without a writer, even a blocking read ends at once.
  std::string text;
  std::array<char, 4096> part{};
  ssize_t size = 0;
  while (text.size() < bytes_max && (size = ::read(pipe, part.data(), part.size())) > 0)
    text.append(part.data(), static_cast<std::size_t>(size));
  ::close(pipe);
  if (size < 0 || text.empty()) return;
  Pipes& pipes = pipes_of_process();
  const std::lock_guard lock(pipes.mutex);
  pipes.texts[path] = text;
}

void stop_opening_pipes() {
  Pipes& pipes = pipes_of_process();
  const std::lock_guard lock(pipes.mutex);
  pipes.may_open = false;
}

std::string input_error_text(int error) {
  return error == ESPIPE ? "it is a pipe or a device, which musterd opens only when it starts"
                         : std::generic_category().message(error);
}

}  // namespace muster::config
