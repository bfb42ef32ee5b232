#include "server/app/settings/default_data_dir.hpp"

#include <pwd.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <format>
#include <string>
#include <string_view>

#include "config/endpoint.hpp"
#include "server/store/data_directory.hpp"

namespace muster::app {
namespace {

/// Empty unless the variable has an absolute path. Any other would depend on the folder in which the node starts.
std::filesystem::path path_in_variable(const char* const* environment, std::string_view name) {
  const std::string start = std::format("{}=/", name);
  for (; *environment != nullptr; ++environment)
    if (const std::string_view variable = *environment; variable.starts_with(start))
      return variable.substr(name.size() + 1);
  return {};
}

std::filesystem::path home_of_account() {
  constexpr std::size_t entry_bytes_max = 16'384;
  std::array<char, entry_bytes_max> texts{};
  passwd entry{};
  passwd* found = nullptr;
  ::getpwuid_r(::geteuid(), &entry, texts.data(), texts.size(), &found);
  return found != nullptr && *found->pw_dir == '/' ? found->pw_dir : "";
}

/// Empty if the user has no home.
std::filesystem::path state_folder(const char* const* environment) {
  if (const std::string of_unit = path_in_variable(environment, "STATE_DIRECTORY"); !of_unit.empty())
    return of_unit.substr(0, of_unit.find(':'));  // a unit may have several
  if (const auto state = path_in_variable(environment, "XDG_STATE_HOME"); !state.empty()) return state / "muster";
  std::filesystem::path home = path_in_variable(environment, "HOME");
  if (home.empty()) home = home_of_account();
  return home.empty() ? home : home / ".local/state/muster";
}

/// A node keeps its data when it begins to listen on another address. But addresses such as 127.0.0.2 are chosen to
/// run several nodes with one port.
std::string node_folder(const config::Endpoint& listen) {
  const bool is_one_of_several = listen.host.starts_with("127.") && listen.host != "127.0.0.1";
  return is_one_of_several ? std::format("node-{}-{}", listen.host, listen.port) : std::format("node-{}", listen.port);
}

}  // namespace

void add_default_data_dir(config::Loaded& loaded, const char* const* environment) {
  config::Settings& settings = loaded.settings;
  if (settings.in_memory || !settings.data_dir.empty()) return;
  const std::filesystem::path state = state_folder(environment);
  if (state.empty()) {
    loaded.warnings.emplace_back("data_dir has no default, since the user that musterd runs as has no home");
    return;
  }
  const std::string path = state / node_folder(config::parse_endpoint(settings.listen).value_or(config::Endpoint{}));
  // A directory that exists may have data. If the node cannot use that, it must not start without it.
  std::error_code ignored;
  const std::string problem = std::filesystem::exists(path, ignored) ? "" : store::DataDirectory::problem_of(path);
  if (problem.empty())
    settings.data_dir = path;
  else
    loaded.warnings.push_back(problem);
}

}  // namespace muster::app
