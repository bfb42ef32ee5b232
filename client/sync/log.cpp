#include "client/sync/log.hpp"

#include <chrono>
#include <cstdio>
#include <format>
#include <string>

#include "client/cli/terminal_text.hpp"

namespace muster::sync {
namespace {

void log_line(std::string_view level, std::string_view text) {
  const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  const std::string line = std::format("{:%FT%TZ} {} {}\n", now, level, cli::escaped(text));
  std::fwrite(line.data(), 1, line.size(), stderr);
}

}  // namespace

void log_info(std::string_view text) {
  log_line("info", text);
}
void log_warning(std::string_view text) {
  log_line("warning", text);
}

}  // namespace muster::sync
