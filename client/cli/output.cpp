#include "client/cli/output.hpp"

#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <system_error>

#include "client/cli/failure.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

constexpr std::size_t column_width_max = 60;  // one very long name must not push all rows off the screen

std::string_view variable_or_empty(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nothing sets variables
  return value == nullptr ? "" : value;
}

bool is_capable_terminal(int descriptor) {
  return isatty(descriptor) == 1 && variable_or_empty("TERM") != "dumb";
}

/// Returns the parameter of the escape sequence for a cell, or nothing.
std::string_view colour_of(std::string_view title, std::string_view cell) {
  if (!is_one_of(title, {"STATUS", "HEALTH", "STATE", "REGISTRY", "RESULT"}) || cell == "-" || cell == "ended")
    return "";
  if (is_one_of(cell, {"UP", "ok", "ready", "equal", "done", "connected", "musterd"})) return "32";
  return is_one_of(cell, {"DOWN", "down", "gone", "unreachable", "isolated", "failed", "unavailable", "refused",
                          "failed over", "not responding"})
             ? "31"
             : "33";
}

std::string painted(const std::string& text, std::string_view style) {
  static const bool wanted = is_capable_terminal(STDOUT_FILENO) && variable_or_empty("NO_COLOR").empty();
  return wanted && !style.empty() ? "\x1b[" + std::string(style) + "m" + text + "\x1b[0m" : text;
}

/// Ends as SIGPIPE does, also where that signal is ignored.
[[noreturn]] void end_quietly() {
  std::_Exit(128 + SIGPIPE);
}

[[noreturn]] void output_failed() {
  if (errno == EPIPE) end_quietly();
  throw Failure(exit_failed, "cannot write to standard output: " + std::generic_category().message(errno));
}

}  // namespace

void print_own(std::string_view text) {
  if (std::fwrite(text.data(), 1, text.size(), stdout) != text.size()) output_failed();
}

void print_line(std::string_view text) {
  print_own(escaped(text) + "\n");
  flush_output();
}

void print_json(const Document& document) {
  print_line(document.json());
}

void flush_output() {
  if (std::fflush(stdout) != 0) output_failed();
}

bool is_for_people() {
  static const bool is_terminal = isatty(STDOUT_FILENO) == 1;
  return is_terminal;
}

void end_if_output_is_closed() {
  pollfd output{.fd = STDOUT_FILENO, .events = 0, .revents = 0};
  if (poll(&output, 1, 0) == 1 && (output.revents & (POLLERR | POLLHUP)) != 0) end_quietly();
}

void Table::add(std::vector<std::string> cells) {
  cells.resize(rows_.front().size());
  for (std::string& cell : cells) cell = escaped(cell);
  rows_.push_back(std::move(cells));
}

void Table::remove_column(std::size_t index) {
  for (auto& row : rows_) row.erase(row.begin() + static_cast<std::ptrdiff_t>(index));
}

void Table::print() {
  if (empty()) return;
  const std::vector<std::string>& titles = rows_.front();
  const bool with_titles = widths_.empty() && !titles.front().empty();
  widths_.resize(titles.size());
  for (const auto& row : rows_) {
    for (std::size_t at = 0; at < row.size(); ++at) {
      if (const std::size_t width = columns_of(row[at]); width <= column_width_max) {
        widths_[at] = std::max(widths_[at], width);
      }
    }
  }
  for (std::size_t number = with_titles ? 0 : 1; number < rows_.size(); ++number) {
    std::string line;
    for (std::size_t at = 0; at < titles.size(); ++at) {
      const std::string& cell = rows_[number][at];
      if (!cell.empty()) line += painted(cell, number == 0 ? "1" : colour_of(titles[at], cell));
      line.append(2 + widths_[at] - std::min(widths_[at], columns_of(cell)), ' ');
    }
    line.erase(line.find_last_not_of(' ') + 1);
    print_own(line + "\n");
  }
  rows_.resize(1);
  flush_output();
}

void Progress::show(std::string_view text) {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_) return;
  if (!is_capable_terminal(STDERR_FILENO)) {
    next_ = now + std::chrono::seconds(5);
    return note(text);
  }
  next_ = now + std::chrono::milliseconds(200);
  winsize size{};
  const std::size_t columns = ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
  // A line that wraps cannot be rewritten.
  std::fprintf(stderr, "\r%s\x1b[K", shortened(text, columns - 1).c_str());
  on_screen_ = true;
}

void Progress::clear() {
  if (std::exchange(on_screen_, false)) std::fputs("\r\x1b[K", stderr);
}

}  // namespace muster::cli
