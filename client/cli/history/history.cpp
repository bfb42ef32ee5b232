#include <algorithm>

#include "client/cli/history/teller.hpp"
#include "client/cli/output.hpp"
#include "client/cli/session.hpp"
#include "client/cli/show/commands.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace history {
namespace {

/// With the titles and the last lines, they fill a terminal of 24 lines.
constexpr const char* screen_lines = "18";
constexpr const char* all_lines = "50000";

Document json_of(const Told& told) {
  std::vector<Document> filled;
  filled.reserve(told.filled.size());
  for (const auto& [gap, url] : told.filled) {
    filled.push_back(Document::object(
        {{"from", time_text(gap.from)}, {"until", time_text(gap.until)}, {"reason", gap.reason}, {"url", url}}));
  }
  return Document::object({{"filled", filled}, {"source", told.source}});
}

void print_lines(const std::vector<Document>& lines, bool parts_routine) {
  constexpr std::size_t rows_at_once = 1'000;
  Table table({"FROM", "UNTIL", "WHAT", "WHERE", "DETAILS"});
  for (std::size_t at = 0; at < lines.size(); ++at) {
    const Document& one = lines[at];
    if (parts_routine && at > 0 && lines[at - 1]["problem"] && !one["problem"]) table.add({});
    const Moment from = moment_of(one["from"]).value_or(Moment()), until = moment_of(one["until"]).value_or(from);
    const bool has_end = until - from >= std::chrono::seconds(1) && !one["open"];
    table.add({clock_text(from), has_end ? clock_text(until) : "-",
               one["kind"].is("late") ? "not responding" : one["kind"].text(), one["subject"].text(),
               one["text"].text()});
    if ((at + 1) % rows_at_once == 0) table.print();
  }
  table.print();
}

std::string closing_line(const Arguments& arguments, const Told& told, const Gaps& gaps, bool is_empty) {
  const Document& history = told.history;
  std::string start = "No instance or node has come, failed or left";
  if (!is_empty) {
    start = "This is what has happened";
  } else if (arguments.has("--problems")) {
    start = "No problem is recorded";
  } else if (history["shortfall"].is("unreadable") || std::ranges::any_of(gaps, is_notable)) {
    start = "Nothing is recorded";
  } else if (history["reserves_left_out"]) {
    start = "No own instance or node has come, failed or left";
  }
  const auto until = moment_of(history["until"]);
  if (is_empty && until && moment_of(history["since"]) >= until)
    return told.source["url"].text() + " has no record of the time until " + clock_text(*until) + " " + zone_text() +
           ".";
  return start + " since " + clock_text(moment_of(history["since"]).value_or(Moment())) +
         (until ? " and until " + clock_text(*until) : "") + " " + zone_text() + ", as seen by " +
         told.source["url"].text() + ".";
}

void print_history(const Arguments& arguments, const Told& told, const Gaps& gaps) {
  const bool is_summary = !arguments.has("--all");
  const Document totals = told.history["totals"];
  const std::vector<Document> lines = told.history[is_summary ? "summary" : "episodes"].items();
  print_lines(lines, /*parts_routine=*/is_summary);
  print_line(closing_line(arguments, told, gaps, lines.empty()));
  const auto shown =
      std::ranges::count_if(lines, [](const Document& one) { return static_cast<bool>(one["problem"]); });
  if (const auto more = totals["problems"].number() - shown; is_summary && more > 0)
    print_line("Add --problems to see " + counted(more, "more problem") + ".");
  if (std::ssize(lines) < totals["episodes"].number())
    print_line("Add --all to see each of the " + counted(totals["episodes"].number(), "episode") + ".");
  if (totals["events"].number() == 0 && told.history["reserves_left_out"])
    print_line("Add --with-reserves to see what has happened to reserves.");
}

void note_what_is_missing(const Told& told, const Gaps& gaps, bool tells_start, bool knows_other_nodes) {
  const Document& history = told.history;
  if (history["shortfall"].is("not_kept") && tells_start) {
    if (!knows_other_nodes && history["joined_late"])
      note("this node has no earlier events; another node may, so name it in --nodes too");
    if (!told.unanswered.empty()) note(told.unanswered + " may have earlier events, but could not be asked");
  } else if (history["shortfall"].is("unreadable")) {
    note("the node cannot read its stored events at the moment, so older ones are missing");
  } else if (history["shortfall"].is("too_many")) {
    note("there are too many events to go further back; name a service, or add --until " + history["since"].text());
  }
  if (const std::int64_t left_out = history["totals"]["left_out"].number(); left_out > 0)
    note(counted(left_out, "older episode") + " did not fit; name a service or a shorter period");
  const std::string lack = lack_text(gaps);
  if (lack.empty()) return;
  const std::optional<Gap>& gap = told.known_elsewhere;
  note(lack + (gap ? "; to see what another node has recorded, add --since " + time_text(gap->from) + " --until " +
                         time_text(gap->until)
                   : ", and no other node could fill that in"));
}

int show_history(const Arguments& arguments) {
  Session session(arguments);
  const bool is_json = session.json(), lists_all = arguments.has("--all");
  const char* const summary_lines = arguments.has("--problems") ? all_lines : screen_lines;
  const Told told = ask_for_history(session, arguments,
                                    {{"summary_limit", is_json     ? all_lines
                                                       : lists_all ? "0"
                                                                   : summary_lines},
                                     {"episode_limit", is_json || lists_all ? all_lines : "0"},
                                     {"problems", arguments.has("--problems") ? "true" : "false"},
                                     {"reserves", arguments.has("--with-reserves") ? "true" : "false"}});
  const Document& history = told.history;
  Gaps gaps;
  add_gaps(history, gaps);
  const bool is_empty = history["totals"]["events"].number() + history["totals"]["episodes"].number() == 0;
  if (is_empty && arguments.has("SERVICE") && !history["reserves_left_out"] && !history["shortfall"].is("unreadable")) {
    if (const std::string doubt = session.doubt_about(arguments.text("SERVICE")); !doubt.empty()) {
      note_what_is_missing(told, gaps, /*tells_start=*/false, /*knows_other_nodes=*/false);
      throw Failure(exit_failed, doubt);
    }
  }
  if (is_json) {
    std::string text = history.json();  // adding members to its tree would copy that
    text.back() = ',';
    print_line(text + json_of(told).json().substr(1));
  } else {
    print_history(arguments, told, gaps);
  }
  note_what_is_missing(told, gaps, !is_json, arguments.settings().nodes.size() > 1);
  return exit_done;
}

}  // namespace
}  // namespace history

Command history_command() {
  return {
      .name = "history",
      .summary = "Tell what has happened in the last day",
      .description =
          "Sums up the events on one screen, in local time. Problems come first, such as outages, failovers, "
          "crash loops, lost nodes and drains without an end. Deployments and other routine follow. If the node "
          "was away, the node that has missed the least is asked. `muster events` has the single events.",
      .parameters = {{.name = "SERVICE", .help = "Only this service"},
                     {.name = "--since",
                      .value = "TIME",
                      .help = "The start, as an age (7d) or a time (03:15); 24h before the end by default"},
                     {.name = "--until", .value = "TIME", .help = "The end, as an age (2h) or a time (04:00)"},
                     {.name = "--problems", .help = "Only problems, and all of them"},
                     {.name = "--all", .help = "Fold nothing: one line for each episode, the oldest first"},
                     {.name = "--with-reserves", .help = "Also what has happened to the instances that are reserves"}},
      .examples = {"muster history", "muster history orders --since 7d",
                   "muster history --problems --since 22:00 --until 06:00"},
      .run = history::show_history};
}

}  // namespace muster::cli
