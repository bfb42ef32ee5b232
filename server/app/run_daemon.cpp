#include "server/app/run_daemon.hpp"

#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <optional>
#include <span>
#include <utility>

#include "config/printable.hpp"
#include "server/app/command_line.hpp"
#include "server/app/process/log.hpp"
#include "server/app/process/process.hpp"
#include "server/app/process/service_manager.hpp"
#include "server/app/process/signals.hpp"
#include "server/app/server.hpp"
#include "server/app/start_inputs.hpp"

namespace muster::app {
namespace {

void print_problems(const config::Problems& problems) {
  for (const std::string& problem : problems) std::fprintf(stderr, "musterd: %s\n", config::printable(problem).c_str());
}

/// Prints the effective settings, one per line, in the order of the manual.
ExitCode check(const config::Loaded& loaded) {
  for (const std::string& warning : loaded.warnings) print_problems({"warning: " + warning});
  try {
    const StartInputs inputs = read_start_inputs(loaded.settings);
    for (const std::string& warning : inputs.secrets.warnings()) print_problems({"warning: " + warning});
    for (const std::string& warning : inputs.credentials.warnings()) print_problems({"warning: " + warning});
  } catch (const StartRefused& refused) {
    print_problems({refused.what()});
    return exit_failed;
  }
  for (const config::Key& key : loaded.keys)
    std::printf("%s = %s  # %s\n", std::string(key.name).c_str(),
                config::to_toml(config::shown(key, key.read(loaded.settings))).c_str(),
                config::to_string(loaded.sources.find(key.name)->second).c_str());
  std::puts("# The configuration is valid.");
  return exit_good;
}

ExitCode serve(CommandLine command_line, config::Loaded loaded) {
  tune_allocator();
  reserve_descriptors(loaded.settings.http.connections);
  Signals signals;
  Log log(loaded.settings.log.level);
  ServiceManager manager(log);
  std::optional<Server> server;
  const std::vector<std::string> warnings = loaded.warnings;
  ExitCode code = exit_refused;
  try {
    server.emplace(std::move(command_line), std::move(loaded), log, signals, manager);
    code = server->run();
  } catch (const StartRefused& refused) {
    if (!server)  // it has not logged them, and they may name the cause
      for (const std::string& warning : warnings) log->warn("{}", warning);
    log->error("not started: {}", refused.what());
  } catch (const std::exception& error) {
    if (server) {
      log->critical("stopped by a bug in this program: {}; please report it", error.what());
      code = exit_failed;
    } else {  // out of memory, threads or open files
      log->error("not started: {}", error.what());
    }
  }
  manager.stop({});
  signals.end_soon(code);  // the destructors wait for threads, and some may hang
  return code;
}

/// Makes the allocator return the memory of large response bodies to the system at once. By default, it would keep such
/// memory from the second time on, and hundreds of megabytes could remain allocated after many slow clients.
void give_large_memory_back() {
  constexpr int large = 512 * 1024;
  ::mallopt(M_MMAP_THRESHOLD, large);
}

/// Overwrites the passwords of URLs in the arguments, which every user of the host can read with `ps`.
void hide_passwords(std::span<char*> arguments) {
  for (char* const argument : arguments) {
    const std::string_view text = argument;
    if (text.find("://") == std::string_view::npos) continue;
    const std::string hidden = config::without_password(text);
    const auto begin = static_cast<std::size_t>(std::ranges::mismatch(text, hidden).in1 - text.begin());
    if (begin < text.size()) std::fill(argument + begin, argument + std::max(begin, text.rfind('@')), '*');
  }
}

}  // namespace

int run_daemon(int argc, char** argv) {
  give_large_memory_back();
  auto parsed = parse_command_line(argc, argv);
  if (const auto* code = std::get_if<ExitCode>(&parsed)) return *code;
  hide_passwords({argv, static_cast<std::size_t>(argc)});
  auto command_line = std::get<CommandLine>(std::move(parsed));
  auto loaded = load_configuration(command_line, ::environ);
  if (const auto* problems = std::get_if<config::Problems>(&loaded)) {
    print_problems(*problems);
    return command_line.check_config ? exit_failed : exit_refused;
  }
  if (command_line.check_config) return check(std::get<config::Loaded>(loaded));
  return serve(std::move(command_line), std::get<config::Loaded>(std::move(loaded)));
}

}  // namespace muster::app
