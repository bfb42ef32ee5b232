#include <malloc.h>

#include <algorithm>
#include <set>

#include "client/cli/history/episodes.hpp"
#include "client/cli/history/reading.hpp"
#include "client/cli/history/summary.hpp"
#include "client/cli/output.hpp"
#include "client/cli/session.hpp"
#include "client/cli/show/commands.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace history {
namespace {

/// With the titles and the last lines, they fill a terminal of 24 lines.
constexpr std::size_t screen_lines = 18;

Document document_of(const Episode& one, const Texts& texts) {
  const auto text_or_null = [&](Text text) { return text == Text::none ? Document() : Document(texts[text]); };
  Document common = Document::object(
      {{"from", time_text(one.from)},
       {"until", time_text(one.until)},
       {"kind", std::string(one.kind)},
       {"subject", one.subject},
       {"text", one.text},
       {"problem", Document::boolean(one.is_problem)},
       {"in_gap", Document::boolean(one.is_in_gap)},
       {"version", text_or_null(one.version)},
       {"previous_version", text_or_null(one.version == Text::none ? Text::none : one.previous_version)}});
  if (!one.downtime) return common;
  const Downtime& downtime = *one.downtime;
  Document named = common.with("served_by", downtime.reserves.empty() ? Document() : Document(served_by(downtime)));
  if (one.kind == "failback") return named;
  const auto seconds = [](Downtime::Length length) {
    return Document::whole(std::chrono::round<std::chrono::seconds>(length).count());
  };
  return named.with("times", Document::whole(downtime.times()))
      .with("seconds", seconds(downtime.length()))
      .with("reserve_seconds", seconds(downtime.on_reserve + downtime.beside_own))
      .with("cause", downtime.causes.empty() ? Document() : Document(std::string(downtime.causes.back())))
      .with("open", Document::boolean(one.is_open));
}

Document document_of(const Gap& gap) {
  return Document::object({{"from", time_text(gap.from)}, {"until", time_text(gap.until)}, {"reason", gap.reason}});
}

void print_json_list(const std::vector<Episode>& list, const Texts& texts) {
  print_own("[");
  for (const Episode& one : list) print_own((&one == list.data() ? "" : ",") + escaped(document_of(one, texts).json()));
  print_own("]");
}

/// The lists are printed item by item, since their JSON trees would take more memory than all events.
void print_history_json(const Session& session, const Episodes& episodes, const std::vector<Episode>& summary,
                        const Texts& texts, const Coverage& coverage) {
  std::vector<Document> gaps, filled;
  for (const Gap& gap : coverage.gaps) gaps.push_back(document_of(gap));
  for (const Filled& one : coverage.filled) filled.push_back(document_of(one.gap).with("url", one.url));
  print_own("{\"episodes\":");
  print_json_list(episodes.list, texts);
  print_own(",\"summary\":");
  print_json_list(summary, texts);
  const bool is_partial = coverage.shortfall == Coverage::Shortfall::unreadable ||
                          coverage.shortfall == Coverage::Shortfall::too_many || episodes.left_out > 0;
  const Document rest = Document::object({{"since", time_text(coverage.since)},
                                          {"until", coverage.until ? time_text(*coverage.until) : Document()},
                                          {"gaps", gaps},
                                          {"filled", filled},
                                          {"partial", Document::boolean(is_partial)},
                                          {"source", session.source()}});
  print_line("," + rest.json().substr(1));
}

void print_lines(const std::vector<Episode>& lines, bool parts_routine) {
  constexpr std::size_t rows_at_once = 1'000;
  Table table({"FROM", "UNTIL", "WHAT", "WHERE", "DETAILS"});
  for (std::size_t at = 0; at < lines.size(); ++at) {
    const Episode& one = lines[at];
    if (parts_routine && at > 0 && lines[at - 1].is_problem && !one.is_problem) table.add({});
    const bool has_end = one.until - one.from >= std::chrono::seconds(1) && !(one.downtime && one.is_open);
    table.add({clock_text(one.from), has_end ? clock_text(one.until) : "-",
               std::string(one.kind == "late" ? "not responding" : one.kind), one.subject, one.text});
    if ((at + 1) % rows_at_once == 0) table.print();
  }
  table.print();
}

std::string closing_line(const Arguments& arguments, const std::string& node, const Coverage& coverage, bool is_empty,
                         bool has_left_reserves_out) {
  const bool is_whole =
      coverage.shortfall != Coverage::Shortfall::unreadable && std::ranges::none_of(coverage.gaps, is_notable);
  std::string start = "No instance or node has come, failed or left";
  if (!is_empty) {
    start = "This is what has happened";
  } else if (arguments.has("--problems")) {
    start = "No problem is recorded";
  } else if (!is_whole) {
    start = "Nothing is recorded";
  } else if (has_left_reserves_out) {
    start = "No own instance or node has come, failed or left";
  }
  std::set<std::string> others;
  for (const Filled& one : coverage.filled)
    if (is_notable(one.gap)) others.insert(one.url);
  return start + " since " + clock_text(coverage.since) +
         (coverage.until ? " and until " + clock_text(*coverage.until) : "") + " " + zone_text() + ", as seen by " +
         node + (others.empty() ? "" : ", and in its gaps by " + joined(std::vector(others.begin(), others.end()))) +
         ".";
}

void note_what_is_missing(const Coverage& coverage, const Episodes& episodes, bool is_json, bool knows_other_nodes) {
  switch (coverage.shortfall) {
    case Coverage::Shortfall::none:
      break;
    case Coverage::Shortfall::not_kept:
      if (is_json) break;
      if (!knows_other_nodes && coverage.has_joined_late)
        note("this node has no earlier events; another node may, so name it in --nodes too");
      if (!coverage.unanswered.empty()) note(coverage.unanswered + " may have earlier events, but could not be asked");
      break;
    case Coverage::Shortfall::unreadable:
      note("the node cannot read its stored events at the moment, so older ones are missing");
      break;
    case Coverage::Shortfall::too_many:
      note("there are too many events to go further back; name a service, or add --until " + time_text(coverage.since));
      break;
  }
  if (episodes.left_out > 0)
    note(counted(episodes.left_out, "older episode") + " did not fit; name a service or a shorter period");
  if (const std::string lack = lack_text(coverage.gaps); !lack.empty())
    note(lack + ", and no other node could fill that in");
}

int show_history(const Arguments& arguments) {
  // Otherwise glibc raises this threshold with each large list that is freed, and then keeps the memory of later ones.
  mallopt(M_MMAP_THRESHOLD, 128 << 10);  // NOLINT(concurrency-mt-unsafe): no other thread runs yet
  Session session(arguments);
  PackedEvents events(arguments.has("--with-reserves"));
  const Coverage coverage = read_events(session, arguments, events);
  const bool is_unread = coverage.shortfall == Coverage::Shortfall::unreadable;
  const bool has_no_events = events.of_instances.empty() && events.of_outages.empty() && events.of_registry.empty();
  if (has_no_events && !events.has_left_reserves_out && arguments.has("SERVICE") && !is_unread) {
    if (const std::string doubt = session.doubt_about(arguments.text("SERVICE")); !doubt.empty()) {
      note_what_is_missing(coverage, {}, /*is_json=*/true, /*knows_other_nodes=*/false);
      throw Failure(exit_failed, doubt);
    }
  }
  Episodes episodes = episodes_of(events, coverage);
  if (arguments.has("--problems")) std::erase_if(episodes.list, [](const Episode& one) { return !one.is_problem; });
  if (session.json()) {
    print_history_json(session, episodes, summary_of(episodes.list, events.texts), events.texts, coverage);
  } else if (arguments.has("--all")) {
    print_lines(episodes.list, /*parts_routine=*/false);
    print_line(closing_line(arguments, session.node(), coverage, episodes.list.empty(), events.has_left_reserves_out));
  } else {
    std::vector<Episode> lines = summary_of(episodes.list, events.texts);
    const auto problems = std::ranges::count(lines, true, &Episode::is_problem);
    if (!arguments.has("--problems")) lines = most_notable(std::move(lines), screen_lines);
    print_lines(lines, /*parts_routine=*/true);
    print_line(closing_line(arguments, session.node(), coverage, lines.empty(), events.has_left_reserves_out));
    if (const auto more = problems - std::ranges::count(lines, true, &Episode::is_problem); more > 0)
      print_line("Add --problems to see " + counted(more, "more problem") + ".");
    if (lines.size() < episodes.list.size())
      print_line("Add --all to see each of the " + counted(std::ssize(episodes.list), "episode") + ".");
  }
  if (!session.json() && has_no_events && events.has_left_reserves_out)
    print_line("Add --with-reserves to see what has happened to reserves.");
  note_what_is_missing(coverage, episodes, session.json(), arguments.settings().nodes.size() > 1);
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
          "crash loops, lost nodes and drains without an end. Deployments and other routine follow. Where the node "
          "was away, the events of another node fill the gap. `muster events` has the single events.",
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
