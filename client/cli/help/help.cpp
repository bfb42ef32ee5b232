#include "client/cli/help/help.hpp"

#include <algorithm>
#include <sstream>

#include "client/cli/command_line.hpp"
#include "client/cli/exit_code.hpp"
#include "client/cli/output.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

constexpr std::size_t help_columns = 80;

/// Breaks a text that begins at this column into lines.
std::string wrapped(const std::string& text, std::size_t indent) {
  std::istringstream words(text);
  std::string out;
  std::size_t column = indent;
  for (std::string word; words >> word; column += word.size() + 1) {
    if (column > indent && column + word.size() > help_columns) {
      out.append("\n").append(indent, ' ');
      column = indent;
    }
    out.append(column > indent ? " " : "").append(word);
  }
  return out + "\n";
}

std::string section_of(const Glossary& glossary) {
  if (glossary.entries.empty()) return "";
  std::size_t width = 0;
  for (const auto& [term, meaning] : glossary.entries) width = std::max(width, term.size() + 2);
  std::string out = "\n" + glossary.title + ":\n";
  for (const auto& [term, meaning] : glossary.entries) {
    out.append("  ").append(term).append(width - term.size(), ' ').append(wrapped(meaning, width + 2));
  }
  return out;
}

std::string term_of(const Parameter& parameter) {
  return joined({parameter.name, parameter.value}, " ");
}

int run_help(const Arguments& arguments) {
  std::vector<std::string> words = arguments.texts("COMMAND");
  for (const std::string& word : arguments.texts("SUBCOMMAND")) words.push_back(word);
  if (arguments.has("--man")) {
    print_own(manual_page());
  } else {
    const Command* const command = take_command(words);
    print_own(command == nullptr ? general_help() : help_of(*command));
  }
  return exit_done;
}

}  // namespace

std::string synopsis_of(const Command& command) {
  std::vector<std::string> words{"muster", command.name};
  for (const Parameter& parameter : command.parameters) {
    if (parameter.required) words.push_back(term_of(parameter));
    if (!parameter.required && !parameter.is_option())
      words.push_back("[" + parameter.name + (parameter.repeats ? "...]" : "]"));
  }
  words.emplace_back(command.takes_program ? "[OPTIONS] [-- COMMAND...]" : "[OPTIONS]");
  return joined(words, " ");
}

Glossary glossary_of(const std::string& title, const std::vector<Parameter>& parameters) {
  Glossary glossary{.title = title};
  for (const Parameter& parameter : parameters) {
    const std::string choices = parameter.choices.empty() ? "" : " (" + joined(parameter.choices) + ")";
    glossary.entries.emplace_back(term_of(parameter),
                                  parameter.help + choices + (parameter.repeats ? "; repeatable" : ""));
  }
  return glossary;
}

std::vector<Glossary> general_glossaries() {
  return {glossary_of("Options", common_parameters()),
          {"Environment",
           {{"MUSTER_NODES", "URLs of nodes, separated by commas; by default http://127.0.0.1:8761"},
            {"MUSTER_TOKEN_FILE", "A file with the token"},
            {"MUSTER_TOKEN", "The token itself. No option takes it, since other users can see options"},
            {"MUSTER_CA_FILE", "The CAs to trust, as PEM"},
            {"MUSTER_CERTIFICATE_FILE", "A client certificate, as PEM"},
            {"MUSTER_KEY_FILE", "Its key"},
            {"NO_COLOR", "Turns colours off"}}},
          {"Exit status",
           {{"0", "Done"}, {"1", "Failed"}, {"2", "Wrong usage"}, {"3", "No node reached"}, {"4", "Not allowed"}}}};
}

std::string general_help() {
  Glossary list{.title = "Commands"};
  for (const Command& command : commands()) list.entries.emplace_back(command.name, command.summary);
  std::string out = "See and operate the service registry muster.\n\nUsage: muster COMMAND [OPTIONS]\n";
  out += section_of(list);
  for (const Glossary& glossary : general_glossaries()) out += section_of(glossary);
  return out +
         "\nExamples:\n  muster status\n  muster drain --address 10.0.0.7 --reason 'kernel update' --for 30m\n"
         "\n`muster COMMAND --help` explains a command, and `muster --version` shows the release.\n";
}

std::string help_of(const Command& command) {
  std::string out = command.summary + ".\n\nUsage: " + synopsis_of(command) + "\n";
  if (!command.description.empty()) out += "\n" + wrapped(command.description, 0);
  out += section_of(glossary_of("Arguments", all_parameters(command))) + "\nExamples:\n";
  for (const std::string& example : command.examples) out += "  " + example + "\n";
  return out;
}

Command help_command() {
  return {.name = "help",
          .summary = "Explain a command",
          .parameters = {{.name = "COMMAND", .help = "The command"},
                         {.name = "SUBCOMMAND", .help = "Its second word"},
                         {.name = "--man", .help = "Print the source of the manual page"}},
          .examples = {"muster help drain", "muster help --man | man -l -"},
          .run = run_help};
}

}  // namespace muster::cli
