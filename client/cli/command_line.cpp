// The only file that includes CLI11, which takes long to compile.
#include "client/cli/command_line.hpp"

#include <algorithm>

#include <CLI/CLI.hpp>

#include "client/cli/failure.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

Failure usage_failure(const Command& command, const std::string& mistake) {
  return {exit_usage, mistake + "; see `muster " + command.name + " --help`"};
}

Failure token_failure() {
  return {exit_usage,
          "no option takes a token, since other users can see it there; set MUSTER_TOKEN_FILE or MUSTER_TOKEN"};
}

/// Checks the option that begins at `at`. Returns whether the next word is its value.
bool check_option(const Command& command, const std::vector<Parameter>& parameters,
                  const std::vector<std::string>& words, std::size_t at) {
  const std::string name = words[at].substr(0, words[at].starts_with("--") ? words[at].find('=') : 2);
  const auto option = std::ranges::find(parameters, name, &Parameter::name);
  if (option == parameters.end()) {
    if (name.starts_with("--token")) throw token_failure();
    std::vector<std::string> names;
    names.reserve(parameters.size());
    for (const Parameter& parameter : parameters) names.push_back(parameter.name);
    throw usage_failure(command, "there is no option " + name + did_you_mean(name, names));
  }
  const bool joined_value = name != words[at];
  if (option->value.empty() && joined_value) throw usage_failure(command, name + " takes no value");
  const bool lacks_value =
      joined_value ? words[at] == name + "=" : at + 1 == words.size() || words[at + 1].starts_with("--");
  if (!option->value.empty() && lacks_value) throw usage_failure(command, name + " needs a value: " + option->value);
  return !option->value.empty() && !joined_value;
}

/// Reports the first wrong word. CLI11 would list them backwards, with the value of an unknown option, which may be a
/// token. It would also take an option for the value that the one before it lacks, so that `--reason $UNSET --dry-run`
/// would be no dry run.
void check_words(const Command& command, const std::vector<Parameter>& parameters,
                 const std::vector<std::string>& words) {
  auto places = std::ranges::count_if(parameters, [](const Parameter& one) { return !one.is_option(); });
  const bool has_list =
      std::ranges::any_of(parameters, [](const Parameter& one) { return !one.is_option() && one.repeats; });
  bool options_ended = false;
  for (std::size_t at = 0; at < words.size(); ++at) {
    const std::string& word = words[at];
    const bool is_option = !options_ended && word.size() > 1 && word[0] == '-' && (word[1] < '0' || word[1] > '9');
    if (is_option && word == "--") {
      options_ended = true;
    } else if (is_option) {
      if (check_option(command, parameters, words, at)) ++at;
    } else if (--places < 0 && !has_list) {
      throw usage_failure(command,
                          "\"" + word + "\" was not expected; " +
                              (command.takes_program ? "put -- before a COMMAND" : "a value with spaces needs quotes"));
    }
  }
}

}  // namespace

std::vector<Parameter> common_parameters() {
  return {{.name = "--nodes", .value = "URLS", .help = "The nodes to ask, instead of MUSTER_NODES"},
          {.name = "--json", .help = "Print the result as JSON"},
          {.name = "--help", .help = "Explain the command"}};
}

std::vector<Parameter> all_parameters(const Command& command) {
  std::vector<Parameter> all = command.parameters;
  for (Parameter& parameter : common_parameters()) all.push_back(std::move(parameter));
  return all;
}

const Command* take_command(std::vector<std::string>& words) {
  std::string name;
  std::vector<std::size_t> places;
  for (std::size_t at = 0; at < words.size() && words[at] != "--"; ++at) {
    if (words[at].starts_with("--token")) throw token_failure();
    if (words[at].starts_with('-')) {
      if (words[at] == "--nodes") ++at;
      continue;
    }
    name += words[at];
    places.insert(places.begin(), at);
    if (const auto found = std::ranges::find(commands(), name, &Command::name); found != commands().end()) {
      for (const std::size_t place : places) words.erase(words.begin() + static_cast<std::ptrdiff_t>(place));
      return &*found;
    }
    if (std::ranges::none_of(commands(), [&](const Command& one) { return one.name.starts_with(name + " "); })) {
      std::vector<std::string> names;
      for (const Command& one : commands())
        names.push_back(places.size() > 1 ? one.name : one.name.substr(0, one.name.find(' ')));
      throw Failure(exit_usage,
                    "there is no command \"" + name + "\"" + did_you_mean(name, names) + "; see `muster --help`");
    }
    name += ' ';
  }
  return nullptr;
}

Arguments parse_arguments(const Command& command, std::vector<std::string> words) {
  Arguments arguments;
  if (const auto dashes = std::ranges::find(words, "--"); command.takes_program && dashes != words.end()) {
    arguments.program.assign(dashes + 1, words.end());
    words.erase(dashes, words.end());
    if (arguments.program.empty()) throw usage_failure(command, "a COMMAND must follow --");
  }
  const std::vector<Parameter> parameters = all_parameters(command);
  // The console shows an instance as `orders / o1`. No id is a slash alone.
  if (const auto slash = std::ranges::find(words, "/");
      slash != words.end() && slash != words.begin() && !(slash - 1)->starts_with("--"))
    words.erase(slash);
  check_words(command, parameters, words);
  CLI::App app;
  app.set_help_flag();
  for (const Parameter& parameter : parameters) {
    const bool is_flag = parameter.is_option() && parameter.value.empty();
    CLI::Option* const option = is_flag ? app.add_flag(parameter.name) : app.add_option(parameter.name);
    option->required(parameter.required);
    if (parameter.repeats) option->take_all();
    if (parameter.repeats && !parameter.is_option()) option->expected(-1);
  }
  std::ranges::reverse(words);
  try {
    app.parse(words);
  } catch (const CLI::ParseError& error) {
    throw usage_failure(command, error.what());
  }
  for (const Parameter& parameter : parameters) {
    const std::vector<std::string>& values = app.get_option(parameter.name)->results();
    for (const std::string& value : values) {
      if (value.find_first_not_of(" \t") == std::string::npos)
        throw usage_failure(command, parameter.name + " is empty");
      arguments.values[parameter.name].push_back(parameter.name == "SERVICE" ? typed_service(value) : value);
    }
  }
  return arguments;
}

}  // namespace muster::cli
