#include <algorithm>
#include <deque>
#include <thread>
#include <unordered_set>

#include "client/cli/history/event_pages.hpp"
#include "client/cli/history/period.hpp"
#include "client/cli/hosts.hpp"
#include "client/cli/output.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/session.hpp"
#include "client/cli/show/commands.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

constexpr std::int64_t events_max = 1'000'000;
constexpr std::int64_t events_by_default = 50;
constexpr std::chrono::milliseconds between_polls(500);
/// Nodes get events in different orders. So another node is asked for a little more, and repeats are dropped.
constexpr std::chrono::seconds failover_overlap(10);
constexpr std::size_t remembered_events_max = 100'000;

Admin::Query event_filter(const Arguments& arguments) {
  check_host_options(arguments);
  Admin::Query query;
  const Admin::Query names{{"SERVICE", "service"}, {"ID", "id"},   {"--address", "address"},
                           {"--host", "host"},     {"--by", "by"}, {"--cause", "cause"}};
  for (const auto& [parameter, name] : names) {
    if (arguments.has(parameter)) query.emplace_back(name, joined(arguments.texts(parameter), ","));
  }
  return query;
}

/// Prints events as their pages arrive, so that it never holds more than a few pages.
class EventPrinter {
 public:
  explicit EventPrinter(const Arguments& arguments)
      : session_(arguments),
        filter_(event_filter(arguments)),
        period_(history::period_of(arguments)),
        follows_(arguments.has("--follow")) {
    session_.prefer_ready_node();
  }

  Session& session() { return session_; }
  bool has_printed() const { return has_printed_; }
  /// Whether the node could not read some of the events that were asked for.
  bool is_partial() const { return is_partial_; }
  /// Prints the last `count` events, or else all of the period. The oldest comes first.
  void print_past(std::optional<std::int64_t> count);
  /// Prints events that were not printed before, from whichever node responds. Returns whether more are waiting.
  bool print_new();

 private:
  Result<Admin::Response> ask(Admin::Query query, const std::string& node = "");
  Document print_between(std::int64_t after, std::int64_t last, history::Gaps& gaps);
  bool accepts(const Document& page, std::int64_t after);
  bool is_new(const Document& event);
  void print(const std::vector<Document>& events);

  Session session_;
  const Admin::Query filter_;
  history::Period period_;
  const bool follows_;
  Table table_{{"TIME", "EVENT", "SERVICE", "ID", "BY", "DETAILS"}};
  std::optional<Moment> newest_;
  std::string numbering_;
  std::int64_t after_ = 0;
  history::Retries retries_;
  bool has_printed_ = false;
  bool is_partial_ = false;
  bool lost_ = false;
  bool replaying_ = false;                ///< Whether the node has ever changed, so that events may repeat.
  std::unordered_set<std::size_t> seen_;  ///< hashes
  std::deque<std::size_t> seen_in_order_;
};

Result<Admin::Response> EventPrinter::ask(Admin::Query query, const std::string& node) {
  query.insert(query.end(), filter_.begin(), filter_.end());
  if (period_.since) query.emplace_back("since", time_text(*period_.since));
  if (period_.until) query.emplace_back("until", time_text(*period_.until));
  return session_.ask_events(query, /*with_opt_in_events=*/!session_.json(), node);
}

/// The newest page is kept. Of older ones, it only looks for the first event, and then reads them again from there.
void EventPrinter::print_past(std::optional<std::int64_t> count) {
  history::OlderEvents pages([this](Admin::Query query, bool is_first) {
    Document page = session_.read(ask(std::move(query), is_first ? "" : session_.node()));
    if (is_first) after_ = page["next"].number();
    return page;
  });
  const std::int64_t kept_max = std::min(count.value_or(events_max), history::page_events_max);
  std::vector<Document> newest;
  while (pages.has_more() && std::ssize(newest) < kept_max)
    for (const Document& event : pages.next(kept_max - std::ssize(newest))) newest.push_back(event);
  std::ranges::reverse(newest);
  numbering_ = history::numbering_of(pages.page());

  Document first = newest.empty() ? Document() : newest.front();
  std::int64_t found = std::ssize(newest);
  for (Progress progress; count && pages.has_more() && found < *count;) {
    const std::vector<Document> older = pages.next(*count - found);
    found += std::ssize(older);
    if (!older.empty()) first = older.back();
    progress.show("read " + counted(found, "event"));
  }
  const bool is_cut = count && pages.has_more();
  history::Gaps gaps = pages.gaps();
  Document oldest_page = pages.page();
  is_partial_ = pages.is_partial();
  if (count ? found > std::ssize(newest) : pages.has_more()) {
    const Document page =
        print_between(count ? first["number"].number() - 1 : 0, newest.front()["number"].number() - 1, gaps);
    if (!count) oldest_page = page;
  }
  print(newest);

  const auto kept_since = moment_of(oldest_page["kept_since"]);
  if (is_cut) {
    note("these are the last " + std::to_string(found) + " events; --limit or --since shows more");
    if (const auto at = moment_of(first["at"]); at && !history::is_ahead(*at)) {
      gaps = history::without(gaps, {{Moment::min(), *at}});
      period_.since = std::max(period_.since, at);  // another node must not bring back the events that were left out
    }
  } else if (!is_partial_ && period_.since && kept_since && kept_since > period_.since &&
             !history::is_ahead(*kept_since)) {
    note("the node's events reach back only to " + event_time_text(oldest_page["kept_since"]));
  }
  if (is_partial_) note("the node cannot read its stored events at the moment, so older ones are missing");
  if (const std::string lack = history::lack_text(history::credible(gaps)); !lack.empty())
    note(lack + "; `muster history` asks the other nodes too");
}

/// Whether to go on from a page that was read forwards. A partial page stops before the events that the node
/// could not read.
bool EventPrinter::accepts(const Document& page, std::int64_t after) {
  if (page["partial"] && page["next"].number() == after) {
    if (retries_.wait()) return false;
    is_partial_ = true;
  }
  retries_.reset();
  return true;
}

/// Prints the events after one number and up to another. Returns the last page.
Document EventPrinter::print_between(std::int64_t after, std::int64_t last, history::Gaps& gaps) {
  Document page;
  std::optional<Moment> reached;
  while (after < last) {
    page = session_.read(ask({{"limit", std::to_string(history::page_events_max)},
                              {"after", std::to_string(after)},
                              {"before", std::to_string(last + 1)}},
                             session_.node()));
    if (history::numbering_of(page) != numbering_)
      throw Failure(exit_failed, "the node has changed meanwhile; try again");
    if (!accepts(page, after)) continue;
    history::add_gaps(page, gaps);
    if (page["dropped"] && reached && moment_of(page["kept_since"]) > reached)
      note("some events were lost: the node no longer has them");
    const std::vector<Document> events = page["events"].items();
    print(events);
    if (!events.empty()) reached = moment_of(events.back()["at"]);
    if (page["next"].number() <= after) break;
    after = page["next"].number();
  }
  return page;
}

bool EventPrinter::print_new() {
  const auto response = ask({{"limit", std::to_string(history::page_events_max)}, {"after", std::to_string(after_)}});
  if (!response && response.error().kind == ErrorKind::unavailable) {
    if (!std::exchange(lost_, true)) note(response.error().message + "; trying again");
    return false;
  }
  const Document page = session_.read(response);
  if (std::exchange(lost_, false)) note(session_.node() + " responds again");
  if (history::numbering_of(page) != numbering_) {
    numbering_ = history::numbering_of(page);
    after_ = 0;
    if (newest_) period_.since = std::max(period_.since, std::optional(*newest_ - failover_overlap));
    replaying_ = true;
    return false;
  }
  const bool was_partial = std::exchange(is_partial_, is_partial_ && page["partial"]);
  if (!accepts(page, after_)) return true;
  if (is_partial_ && !was_partial) note("the node cannot read its stored events at the moment, so some are missing");
  if (page["dropped"] && after_ != 0) note("some events were lost: the node no longer has them");
  after_ = page["next"].number();
  const std::vector<Document> events = page["events"].items();
  print(events);
  return std::ssize(events) >= history::page_events_max;
}

/// Remembers the event.
bool EventPrinter::is_new(const Document& event) {
  // A time from a clock that was ahead would hide the next node's events until then.
  if (const auto at = moment_of(event["at"]); at && !history::is_ahead(*at)) newest_ = std::max(newest_, at);
  const std::size_t key = std::hash<std::string>()(
      joined({event["at"].text(), event["cause"].text(), event["service"].text(),
              event["id"].text(event["absent_id"].text()), event["name"].text(), details_of(event)},
             "\n"));
  if (!seen_.insert(key).second) return false;
  seen_in_order_.push_back(key);
  if (seen_in_order_.size() > remembered_events_max) {
    seen_.erase(seen_in_order_.front());
    seen_in_order_.pop_front();
  }
  return true;
}

void EventPrinter::print(const std::vector<Document>& events) {
  for (const Document& event : events) {
    if (follows_ && !is_new(event) && replaying_) continue;
    has_printed_ = true;
    if (session_.json()) {
      print_json(event);
      continue;
    }
    const std::string scope = joined({is_outage_event(event) ? "" : event["kind"].text(), event["name"].text()}, " ");
    table_.add({event_time_text(event["at"]), event_words(event), shown_service(event["service"].text(scope)),
                event["id"].text(event["absent_id"].text("-")), event["by"].text("-"), details_of(event)});
  }
  table_.print();
}

int show_events(const Arguments& arguments) {
  auto limit = arguments.number("--limit", 1, events_max);
  if (!limit && !arguments.has("--since")) limit = events_by_default;
  if (arguments.has("--until") && arguments.has("--follow"))
    throw Failure(exit_usage, "--follow goes on with new events, so it cannot be combined with --until");
  EventPrinter printer(arguments);
  printer.print_past(limit);
  if (!printer.has_printed() && !printer.is_partial()) {
    const std::string doubt = arguments.has("SERVICE") ? printer.session().doubt_about(arguments.text("SERVICE")) : "";
    note(joined({"no event matches", doubt}, "; "));
  }
  while (arguments.has("--follow")) {
    const bool has_more = printer.print_new();
    end_if_output_is_closed();
    if (!has_more) std::this_thread::sleep_for(between_polls);
  }
  return exit_done;
}

}  // namespace

Command events_command() {
  return {.name = "events",
          .summary = "Show why instances came, changed and left",
          .description =
              "The oldest event comes first. With --json, each is one line. A terminal shows local times; JSON and "
              "pipes have UTC.",
          .parameters = {{.name = "SERVICE", .help = "Only events of this service"},
                         {.name = "ID", .help = "Only events of this instance"},
                         {.name = "--address",
                          .value = "IP",
                          .help = "Only instances with this address, or in this network"},
                         {.name = "--host", .value = "NAME", .help = "Only instances with this host name or address"},
                         {.name = "--by", .value = "NAME", .help = "Only what this caller decided"},
                         {.name = "--cause",
                          .value = "CAUSE",
                          .help = "Only events with this cause; deregistered is cancelled, and evicted is expired",
                          .repeats = true,
                          .choices = {"registered",
                                      "changed",
                                      "drained",
                                      "undrained",
                                      "cancelled",
                                      "expired",
                                      "conflict",
                                      "unreachable",
                                      "reachable_again",
                                      "preservation_began",
                                      "preservation_ended",
                                      "preservation_expired",
                                      "preservation_released",
                                      "check_failing",
                                      "check_passing",
                                      "node_left",
                                      "node_unreachable",
                                      "node_relayed",
                                      "node_back",
                                      "node_joined",
                                      "node_started",
                                      "outage_began",
                                      "outage_ended",
                                      "failover_began",
                                      "failover_ended",
                                      "split_set",
                                      "split_ended",
                                      "version_taken_back"}},
                         {.name = "--since", .value = "TIME", .help = "All events since an age (2h) or a time (03:15)"},
                         {.name = "--until", .value = "TIME", .help = "Only events before this age or time"},
                         {.name = "--limit", .value = "N", .help = "The last N events; 50 without --since"},
                         {.name = "--follow", .help = "Go on with new events, also when a node fails"}},
          .examples = {"muster events orders --follow", "muster events --cause expired --since 2h"},
          .run = show_events};
}

}  // namespace muster::cli
