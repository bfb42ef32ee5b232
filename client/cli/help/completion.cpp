#include <algorithm>
#include <set>

#include "client/cli/command_line.hpp"
#include "client/cli/failure.hpp"
#include "client/cli/help/help.hpp"
#include "client/cli/output.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/terminal_text.hpp"
#include "muster/admin.hpp"
#include "proto/model/service_name.hpp"

namespace muster::cli {
namespace {

// The scripts know no command: they ask `muster __complete`. Names come from the registry, so no script evaluates them.
constexpr const char* bash_script = R"script(# Completion of muster for bash.
_muster() {
  local line=${COMP_LINE:0:COMP_POINT} words word candidate head= breaks=${COMP_WORDBREAKS//[^:=]}
  # COMP_WORDS is split at colons, which ids and URLs have. The x keeps an empty last word.
  read -a words <<<"${line}x"
  word=${words[-1]%x}
  words[-1]=$word
  # Bash replaces only what follows the last colon or equals sign.
  [[ $breaks ]] && head=${word%"${word##*[$breaks]}"}
  COMPREPLY=()
  while IFS= read -r candidate; do
    candidate=${candidate#"$head"}
    printf -v candidate %q "$candidate"
    COMPREPLY+=("$candidate")
  done < <("${1/#\~/$HOME}" __complete "${words[@]:1}" 2>/dev/null)
  [[ $line == *' -- '* || $line == *' snapshot save '* ]] && compopt -o default
  return 0
}
complete -F _muster muster
)script";

constexpr const char* zsh_script = R"script(#compdef muster
_muster() {
  local -a candidates
  if (( ${words[(i)--]} < CURRENT )) ||
     [[ $words[CURRENT-2] == snapshot && $words[CURRENT-1] == save && $PREFIX != -* ]]; then
    _files
    return
  fi
  candidates=(${(f)"$(${(Q)words[1]} __complete "${(@Q)words[2,CURRENT-1]}" "${(Q)PREFIX}" 2>/dev/null)"})
  compadd -a candidates
}
if [[ $funcstack[1] == _muster ]]; then _muster "$@"; else compdef _muster muster; fi
)script";

constexpr const char* fish_script = R"script(# Completion of muster for fish.
function __muster_complete
    set -l words (commandline -opc)
    set -l word (commandline -ct | string unescape)
    $words[1] __complete $words[2..-1] "$word" 2>/dev/null
end
complete -c muster -n 'not contains -- -- (commandline -opc)' -f -a '(__muster_complete)'
complete -c muster -n '__fish_seen_subcommand_from snapshot; and __fish_seen_subcommand_from save' -F
)script";

int print_script(const Arguments& arguments) {
  const std::string shell = arguments.text("SHELL");
  if (shell != "bash" && shell != "zsh" && shell != "fish") {
    throw Failure(exit_usage, "SHELL must be bash, zsh or fish, not \"" + shell + "\"");
  }
  const char* const script = shell == "bash" ? bash_script : shell == "zsh" ? zsh_script : fish_script;
  if (arguments.has("--json")) {
    print_json(Document::object({{"shell", shell}, {"script", script}}));
  } else {
    print_own(script);
  }
  return exit_done;
}

/// Returns names of services, or the ids of one, from one page. A shell must not hang, so the time limits are short.
std::vector<std::string> registered_names(const Arguments& typed, const std::string& begin) {
  Settings settings = typed.settings();
  settings.connect_timeout = std::chrono::milliseconds(300);
  settings.request_timeout = std::chrono::milliseconds(700);
  Admin admin = value_of(Admin::create(settings));
  const bool ids = typed.has("SERVICE");
  Admin::Query query{{"q", ids ? begin : model::name_without_slashes(begin)}, {"limit", "1000"}};
  if (ids) query.emplace_back("service", typed_service(typed.text("SERVICE")));
  const Document page = Document::parse(value_of(ids ? admin.instances(query) : admin.services(query)).body);
  std::vector<std::string> names;
  for (const Document& row : page[ids ? "instances" : "services"].items())
    names.push_back(ids ? row["id"].text() : shown_service(row["name"].text()));
  return names;
}

/// Returns the words that can follow these in the name of a command.
std::vector<std::string> command_words(const std::string& before) {
  std::vector<std::string> words;
  for (const Command& command : commands()) {
    if (!command.name.starts_with(before)) continue;
    const std::string rest = command.name.substr(before.size());
    words.push_back(rest.substr(0, rest.find(' ')));
  }
  return words;
}

std::vector<std::string> candidates_for(std::vector<std::string> words, const std::string& begin) {
  if (std::ranges::find(words, "--") != words.end()) return {};
  const Command* const command = take_command(words);
  const std::vector<Parameter> parameters = command == nullptr ? common_parameters() : all_parameters(*command);
  Arguments typed;
  std::vector<std::string> positional;
  for (std::size_t at = 0; at < words.size(); ++at) {
    if (!words[at].starts_with("--")) positional.push_back(words[at]);
    const auto option = std::ranges::find(parameters, words[at], &Parameter::name);
    if (option == parameters.end() || option->value.empty()) continue;
    if (++at == words.size()) return option->choices;
    typed.values[option->name] = {words[at]};
  }
  std::vector<std::string> options;
  std::size_t taken = 0;
  for (const Parameter& parameter : parameters) {
    if (parameter.is_option()) {
      options.push_back(parameter.name);
    } else if (taken < positional.size()) {
      typed.values[parameter.name] = {positional[taken++]};
    } else if (!begin.starts_with('-')) {
      if (parameter.name == "COMMAND") return command_words("");
      return parameter.name == "SERVICE" || parameter.name == "ID" ? registered_names(typed, begin) : parameter.choices;
    }
  }
  if (command != nullptr || begin.starts_with('-')) return options;
  return command_words(positional.empty() ? "" : positional.front() + " ");
}

}  // namespace

void print_completions(std::vector<std::string> words) {
  if (words.empty()) words.emplace_back();
  std::vector<std::string> parts;
  std::string head;  // `--status=` if the last word is `--status=U`
  for (const std::string& word : words) {
    const std::size_t equals = word.starts_with("--") ? word.find('=') : std::string::npos;
    head = equals == std::string::npos ? "" : word.substr(0, equals + 1);
    if (!head.empty()) parts.push_back(word.substr(0, equals));
    parts.push_back(word.substr(head.size()));
  }
  const std::string begin = parts.back();
  parts.pop_back();
  const auto candidates = candidates_for(std::move(parts), begin);
  for (const std::string& candidate : std::set(candidates.begin(), candidates.end())) {
    if (candidate.starts_with(begin) && escaped(candidate) == candidate) print_own(head + candidate + "\n");
  }
}

Command completion_command() {
  return {.name = "completion",
          .summary = "Print the script that completes commands in a shell",
          .description = "It completes commands, options, services and ids. The Debian package installs all three.",
          .parameters = {{.name = "SHELL", .help = "The shell", .required = true, .choices = {"bash", "zsh", "fish"}}},
          .examples = {"source <(muster completion bash)", "muster completion fish | source"},
          .run = print_script};
}

}  // namespace muster::cli
