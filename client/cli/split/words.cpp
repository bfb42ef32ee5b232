#include "client/cli/split/words.hpp"

#include <format>

#include "client/cli/output.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {

std::string percent_text(const Document& percent) {
  return std::format("{}%", percent.real());
}

bool is_kept_out(const Document& group) {
  return group["share"].real() == 0 || group["verdict"].is("taken_back");
}

std::string shares_text(const Document& split) {
  std::vector<std::string> parts;
  for (const Document& group : split["versions"].items()) {
    if (!group["version"] && group["instances"].number() == 0) continue;
    const bool differs = group["share"].real() != group["present_share"].real();
    parts.push_back(
        joined({group["version"].text("the others"), parts.empty() ? "gets" : "", percent_text(group["present_share"]),
                differs ? "instead of " + percent_text(group["share"]) : "",
                group["verdict"] ? "(" + in_words(group["verdict"]) + ")" : ""},
               " "));
  }
  return joined(parts);
}

std::string origin_of_split(const Document& split) {
  return joined({"set", time_since(split["since"]), by_text(split)}, " ") + (split["guard"] ? ", with the guard" : "");
}

void print_split(const Document& split) {
  Table table({"VERSION", "SHARE", "NOW", "UP", "CALLS", "FAILED", "VERDICT"});
  for (const Document& group : split["versions"].items()) {
    table.add({group["version"].text("(others)"), percent_text(group["share"]), percent_text(group["present_share"]),
               group["up"].text("0") + "/" + group["instances"].text("0"), group["calls"].text("0"),
               group["failures"].text("0"), group["verdict"] ? in_words(group["verdict"]) : "-"});
  }
  table.print();
  print_line("The split of " + shown_service(split["service"].text()) + " was " + origin_of_split(split) + ".");
  for (const Document& sentence : split["notes"].items()) print_line(sentence.text());
}

void print_splits(const std::vector<Document>& splits) {
  Table table({"SERVICE", "GUARD", "SET", "BY", "SHARES"});
  for (const Document& split : splits) {
    table.add({shown_service(split["service"].text()), split["guard"] ? "on" : "off", time_since(split["since"]),
               split["by"].text("-"), shares_text(split)});
  }
  table.print();
  for (const Document& split : splits) {
    for (const Document& sentence : split["notes"].items())
      print_line(shown_service(split["service"].text()) + ": " + sentence.text());
  }
}

}  // namespace muster::cli
