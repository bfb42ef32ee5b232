#include <algorithm>

#include "client/cli/history/episodes.hpp"
#include "client/cli/output.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/session.hpp"
#include "client/cli/show/commands.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

constexpr std::size_t history_events_max = 100'000;

struct EventHistory {
  std::vector<Document> events = {};  ///< the oldest first
  Document page = {};                 ///< the last that was read
  Moment since = {};                  ///< from when on they are complete, except for the gaps
  bool node_lacks_start = false;      ///< the node's record begins after the time that was asked for
};

EventHistory read_history(Session& session, const Arguments& arguments) {
  EventHistory out;
  out.since = current_moment() - arguments.duration("--since").value_or(std::chrono::hours(24));
  Progress progress;
  do {
    Admin::Query query{{"since", time_text(out.since)}, {"order", "newest"}, {"limit", "1000"}};
    if (arguments.has("SERVICE")) query.emplace_back("service", arguments.text("SERVICE"));
    if (out.page) query.emplace_back("before", out.page["previous"].text());
    const Document page = session.read(session.ask_events(query, /*with_absent=*/true, out.page ? session.node() : ""));
    if (out.page && !page["boot"].is(out.page["boot"].text()))
      throw Failure(exit_failed, "the node has restarted meanwhile; try again");
    out.page = page;
    for (const Document& event : page["events"].items()) out.events.push_back(event);
    progress.show("read " + counted(std::ssize(out.events), "event"));
  } while (out.page["previous"] && out.events.size() < history_events_max);
  std::ranges::reverse(out.events);
  const Document oldest = out.page["previous"] ? out.events.front()["at"] : out.page["kept_since"];
  out.node_lacks_start = !out.page["previous"] && moment_of(oldest) > out.since;
  out.since = std::max(out.since, moment_of(oldest).value_or(out.since));
  // Of earlier times, a node that has started empty knows only each instance's last change, which tells a false story.
  std::erase_if(out.events, [&](const Document& event) { return moment_of(event["at"]) < out.since; });
  return out;
}

int show_history(const Arguments& arguments) {
  Session session(arguments);
  session.prefer_ready_node();
  const EventHistory history = read_history(session, arguments);
  if (history.events.empty() && arguments.has("SERVICE")) {
    if (const std::string doubt = session.doubt_about(arguments.text("SERVICE")); !doubt.empty())
      throw Failure(exit_failed, doubt);
  }
  Table table({"FROM", "UNTIL", "WHAT", "WHERE", "DETAILS"});
  std::vector<Document> rows;
  for (const Episode& one : episodes_of(history.events, history.page["gaps"])) {
    table.add({clock_text(one.from), one.until - one.from < std::chrono::seconds(1) ? "-" : clock_text(one.until),
               one.kind, one.subject, one.text});
    rows.push_back(Document::object({{"from", time_text(one.from)},
                                     {"until", time_text(one.until)},
                                     {"kind", one.kind},
                                     {"subject", one.subject},
                                     {"text", one.text}}));
  }
  if (session.json()) {
    session.print(Document::object(
        {{"episodes", rows}, {"since", time_text(history.since)}, {"gaps", history.page["gaps"].items()}}));
  } else {
    table.print();
    print_line(
        (rows.empty() ? "No instance or node has come, failed or left since " : "This is what has happened since ") +
        clock_text(history.since) + ", as seen by " + session.node() + ".");
    if (history.node_lacks_start) note("this node has no earlier events; another node may, so choose one with --nodes");
  }
  if (const std::string gaps = gaps_text(history.page); !gaps.empty()) note(gaps);
  return exit_done;
}

}  // namespace

Command history_command() {
  return {.name = "history",
          .summary = "Tell what has happened in the last day",
          .description =
              "Sums up the last 100,000 events at most, with one line for each deployment, outage, flapping instance, "
              "drain, lost node and rolling restart. The oldest comes first, in local time. `muster events` has the "
              "single events.",
          .parameters = {{.name = "SERVICE", .help = "Only this service"},
                         {.name = "--since", .value = "TIME", .help = "How far to look back; 24h by default"}},
          .examples = {"muster history", "muster history orders --since 7d"},
          .run = show_history};
}

}  // namespace muster::cli
