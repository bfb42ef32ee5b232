#include "client/sync/log.hpp"

#include <array>
#include <cstdio>
#include <ctime>
#include <string>

#include "client/cli/terminal_text.hpp"

namespace muster::sync {
namespace {

void log_line(std::string_view level, std::string_view text) {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  gmtime_r(&now, &parts);
  std::array<char, 32> time{};
  std::string line(time.data(), std::strftime(time.data(), time.size(), "%FT%TZ ", &parts));
  line.append(level).append(" ").append(cli::escaped(text)).append("\n");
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
