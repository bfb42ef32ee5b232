#include "server/app/configuration_watch.hpp"

#include <unistd.h>

#include <array>
#include <chrono>
#include <utility>

#include "config/input_file.hpp"
#include "config/printable.hpp"
#include "config/reload.hpp"
#include "server/app/events/notes.hpp"
#include "server/app/settings/credential_files.hpp"
#include "server/app/settings/exposure.hpp"
#include "server/parts/interface/all_keys.hpp"
#include "server/parts/parts.hpp"

namespace muster::app {
namespace {

constexpr std::chrono::seconds comparison_period{1};
constexpr const char* wants_reload = "needs a reload (SIGHUP)";
constexpr const char* wants_restart = "needs a restart";
constexpr const char* is_refused = "cannot use its changed configuration";

peer::Fault not_applied(const char* summary, const std::string& detail) {
  return {"MusterConfigurationNotApplied", summary, config::printable(detail)};
}

/// None if there is no file, or if it is valid only together with flags or variables.
std::optional<config::Loaded> load_file_alone(const std::string& path) {
  if (path.empty()) return std::nullopt;
  CommandLine only_file;
  only_file.config_path = path;
  constexpr std::array<const char*, 1> no_variables{};
  auto read = load_configuration(only_file, no_variables.data());
  if (auto* const loaded = std::get_if<config::Loaded>(&read)) return std::move(*loaded);
  return std::nullopt;
}

std::string changes_text(const std::vector<config::Change>& changes) {
  std::vector<std::string> texts;
  texts.reserve(changes.size());
  for (const config::Change& change : changes)
    texts.push_back(std::string(change.key->name) + (change.before == change.after  // a secret
                                                         ? " has changed"
                                                         : " is " + config::to_toml(change.before) + " and should be " +
                                                               config::to_toml(change.after)));
  return some_names(texts);
}

void compare_secrets(const ClusterSecrets& running, const config::Cluster& settings, std::vector<peer::Fault>& out) {
  const ReloadedSecrets read = reload_secrets(running, settings);
  for (const std::string& problem : read.problems) out.push_back(not_applied(is_refused, problem));
  if (read.needs_restart || read.secrets.own.secret != running.own.secret)
    out.push_back(not_applied(read.needs_restart ? wants_restart : wants_reload,
                              "cluster.secret_file has a new secret, but the old one is in use"));
  if (read.secrets.accepted.secret != running.accepted.secret)
    out.push_back(not_applied(wants_reload, "cluster.accepted_secret_file has changed"));
}

/// A file that an optional part reads when it is configured.
struct FileOfPart {
  std::string setting, path;
  std::string text = read();

  std::string read() const { return config::read_input_file(path, credential_bytes_max).text; }
};

std::vector<FileOfPart> files_of_parts(const config::Settings& settings) {
  std::vector<FileOfPart> out;
  for (const parts::PartKind& kind : parts::Parts::configured(settings))
    for (const config::Key& key : kind.keys)
      if (key.name.ends_with("_file") && key.read(settings) != config::default_value(key))
        out.push_back({std::string(key.name), std::get<std::string>(key.read(settings))});
  return out;
}

}  // namespace

struct ConfigurationWatch::Running {
  config::Loaded configuration;
  ClusterSecrets secrets;
  std::string problem_of_parts;
  std::vector<FileOfPart> files;
};

ConfigurationWatch::ConfigurationWatch(boost::asio::io_context& loop, Log& log, const CommandLine& command_line,
                                       std::string_view exposed_by)
    : loop_(loop),
      log_(log),
      command_line_(command_line),
      exposed_by_(exposed_by),
      file_at_start_(load_file_alone(command_line.config_path)),
      timer_(loop) {}

void ConfigurationWatch::set_running(const config::Loaded& configuration, const ClusterSecrets& secrets) {
  const config::Settings& settings = configuration.settings;
  const bool is_reload = running_ != nullptr;
  running_ = std::make_shared<const Running>(
      Running{configuration, secrets, is_reload ? parts::Parts::problem_of(settings) : "", files_of_parts(settings)});
  if (is_reload) faults_ = last_found_ = compare(*running_);
  const bool has_files = !command_line_.config_path.empty() || !settings.cluster.secret_file.empty() ||
                         !settings.cluster.accepted_secret_file.empty() || !running_->files.empty();
  if (reader_ || !has_files) return;
  reader_.emplace(loop_, log_, 1);
  check_later();
}

void ConfigurationWatch::check_later() {
  timer_.expires_after(comparison_period);
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    check_later();
    reader_->submit([this, running = running_] { return compare(*running); },
                    [this, running = running_](const std::optional<Faults>& found) {
                      if (!found || running != running_) return;
                      // A fault counts only if two reads in a row agree: somebody may be writing, or about to reload.
                      if (std::exchange(last_found_, *found) == *found || found->empty()) faults_ = *found;
                    });
  });
}

ConfigurationWatch::Faults ConfigurationWatch::compare(const Running& running) const {
  Faults out;
  if (!command_line_.config_path.empty()) compare_settings(running, out);
  compare_secrets(running.secrets, running.configuration.settings.cluster, out);
  if (!running.problem_of_parts.empty()) out.push_back(not_applied(is_refused, running.problem_of_parts));
  for (const FileOfPart& file : running.files)
    if (file.read() != file.text) out.push_back(not_applied(wants_reload, file.setting + " has changed"));
  return out;
}

void ConfigurationWatch::compare_settings(const Running& running, Faults& out) const {
  const auto read = config::unless_emptied(running.configuration, load_configuration(command_line_, ::environ));
  if (const auto* problems = std::get_if<config::Problems>(&read))
    return out.push_back(not_applied(is_refused, some_names(*problems, 1)));
  const auto& wanted = std::get<config::Loaded>(read);
  const config::Reloaded reloaded = config::reload(running.configuration, wanted);
  if (const std::string problem = exposure_problem(reloaded.effective.settings, exposed_by_); !problem.empty())
    out.push_back(not_applied(is_refused, problem));
  else if (!reloaded.applied.empty())
    out.push_back(not_applied(wants_reload, changes_text(reloaded.applied)));
  if (!reloaded.needs_restart.empty()) out.push_back(not_applied(wants_restart, changes_text(reloaded.needs_restart)));
  find_overridden_edits(running, out);
}

/// To override the file at the start is a choice. But who edits such a setting later expects an effect.
void ConfigurationWatch::find_overridden_edits(const Running& running, Faults& out) const {
  using Kind = config::Source::Kind;
  const std::optional<config::Loaded> file = load_file_alone(command_line_.config_path);
  if (!file || !file_at_start_) return;
  const auto value_in = [](const config::Loaded& loaded, const config::Key& key) {
    return loaded.sources.find(key.name)->second.kind == Kind::file ? std::optional(key.read(loaded.settings))
                                                                    : std::nullopt;
  };
  std::vector<std::string> texts;
  for (const config::Key& key : file->keys) {
    const config::Source& source = running.configuration.sources.find(key.name)->second;
    if (source.kind != Kind::flag && source.kind != Kind::environment) continue;
    const auto value = value_in(*file, key);
    if (value && value != value_in(*file_at_start_, key) && *value != key.read(running.configuration.settings))
      texts.push_back(source.where + " overrides " + std::string(key.name));
  }
  if (!texts.empty()) out.push_back(not_applied("ignores a change of its configuration", some_names(texts)));
}

std::vector<parts::Metric> ConfigurationWatch::metrics() const {
  return {parts::single_metric("muster_configuration_not_applied",
                               "1 while the node runs with other settings or secrets than its files have.",
                               faults_.empty() ? 0 : 1)};
}

}  // namespace muster::app
