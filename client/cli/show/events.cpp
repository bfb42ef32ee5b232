#include <algorithm>
#include <deque>
#include <set>
#include <thread>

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

constexpr std::int64_t events_per_page = 1'000;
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

/// Event numbers hold only for one start of one node.
std::string numbering_of(const Document& page) {
  return page["node"].text() + " " + page["boot"].text();
}

class EventReader {
 public:
  explicit EventReader(const Arguments& arguments) : session_(arguments), filter_(event_filter(arguments)) {
    if (const auto length = arguments.duration("--since")) since_ = current_moment() - *length;
    session_.prefer_ready_node();
  }

  Session& session() { return session_; }
  /// Returns the last events, the oldest first.
  std::vector<Document> last(std::int64_t count);
  /// Returns events that were not returned before, from whichever node responds.
  std::vector<Document> more();
  void print(const std::vector<Document>& events);

 private:
  Result<Admin::Response> ask(Admin::Query query, const std::string& node = "");
  std::vector<Document> unseen(const std::vector<Document>& events);

  Session session_;
  const Admin::Query filter_;
  Table table_{{"TIME", "EVENT", "SERVICE", "ID", "BY", "DETAILS"}};
  std::optional<Moment> since_;
  std::optional<Moment> newest_;
  std::string numbering_;
  std::string after_;
  bool lost_ = false;
  bool replaying_ = false;  ///< Whether the node has ever changed, so that events may repeat.
  std::set<std::string> seen_;
  std::deque<std::string> seen_in_order_;
};

Result<Admin::Response> EventReader::ask(Admin::Query query, const std::string& node) {
  query.insert(query.end(), filter_.begin(), filter_.end());
  if (since_) query.emplace_back("since", time_text(*since_));
  return session_.ask_events(query, /*with_absent=*/!session_.json(), node);
}

std::vector<Document> EventReader::last(std::int64_t count) {
  Document page = session_.read(ask({{"limit", std::to_string(std::min(count, events_per_page))}}));
  numbering_ = numbering_of(page);
  after_ = page["next"].text("0");
  std::deque<Document> events;
  Progress progress;
  while (true) {
    const auto older = page["events"].items();
    events.insert(events.begin(), older.begin(), older.end());
    const std::int64_t left = std::min(count - std::ssize(events), events_per_page);
    if (left <= 0 || !page["previous"] || older.empty()) break;
    progress.show("read " + counted(std::ssize(events), "event"));
    page = session_.read(ask({{"limit", std::to_string(left)}, {"before", page["previous"].text()}}, session_.node()));
    if (numbering_of(page) != numbering_) throw Failure(exit_failed, "the node has changed meanwhile; try again");
  }
  progress.clear();
  const auto kept_since = moment_of(page["kept_since"]);
  if (page["previous"]) {
    note("these are the last " + std::to_string(events.size()) + " events; --limit or --since shows more");
  } else if (since_ && kept_since && *kept_since > *since_) {
    note("the node's events reach back only to " + page["kept_since"].text());
  }
  if (const std::string gaps = gaps_text(page); !gaps.empty()) note(gaps);
  std::vector<Document> found(events.begin(), events.end());
  unseen(found);
  // Another node must not bring back the events that were left out.
  if (page["previous"] && !found.empty()) since_ = std::max(since_, moment_of(found.front()["at"]));
  return found;
}

std::vector<Document> EventReader::more() {
  const auto response = ask({{"limit", std::to_string(events_per_page)}, {"after", after_}});
  if (!response && response.error().kind == ErrorKind::unavailable) {
    if (!std::exchange(lost_, true)) note(response.error().message + "; trying again");
    return {};
  }
  const Document page = session_.read(response);
  if (std::exchange(lost_, false)) note(session_.node() + " responds again");
  if (numbering_of(page) != numbering_) {
    numbering_ = numbering_of(page);
    after_ = "0";
    if (newest_) since_ = std::max(since_, std::optional(*newest_ - failover_overlap));
    replaying_ = true;
    return {};
  }
  if (page["dropped"] && after_ != "0") note("some events were lost: the node no longer has them");
  after_ = page["next"].text(after_);
  const auto events = page["events"].items();
  const auto fresh = unseen(events);
  return replaying_ ? fresh : events;
}

/// Remembers the events, and returns those that were new.
std::vector<Document> EventReader::unseen(const std::vector<Document>& events) {
  std::vector<Document> fresh;
  for (const Document& event : events) {
    newest_ = std::max(newest_, moment_of(event["at"]));
    const std::string key =
        joined({event["at"].text(), event["cause"].text(), event["service"].text(),
                event["id"].text(event["absent_id"].text()), event["name"].text(), details_of(event)},
               "\n");
    if (!seen_.insert(key).second) continue;
    fresh.push_back(event);
    seen_in_order_.push_back(key);
    if (seen_in_order_.size() <= remembered_events_max) continue;
    seen_.erase(seen_in_order_.front());
    seen_in_order_.pop_front();
  }
  return fresh;
}

void EventReader::print(const std::vector<Document>& events) {
  for (const Document& event : events) {
    if (session_.json()) {
      print_json(event);
      continue;
    }
    const std::string scope = joined({event["kind"].text(), event["name"].text()}, " ");
    table_.add({event["at"].text(), event_words(event), shown_service(event["service"].text(scope)),
                event["id"].text(event["absent_id"].text("-")), event["by"].text("-"), details_of(event)});
  }
  table_.print();
}

int show_events(const Arguments& arguments) {
  const auto limit = arguments.number("--limit", 1, events_max);
  EventReader reader(arguments);
  const auto events = reader.last(limit.value_or(arguments.has("--since") ? events_max : events_by_default));
  if (events.empty()) {
    const std::string doubt = arguments.has("SERVICE") ? reader.session().doubt_about(arguments.text("SERVICE")) : "";
    note(joined({"no event matches", doubt}, "; "));
  }
  reader.print(events);
  while (arguments.has("--follow")) {
    const auto fresh = reader.more();
    reader.print(fresh);
    end_if_output_is_closed();
    if (std::ssize(fresh) < events_per_page) std::this_thread::sleep_for(between_polls);
  }
  return exit_done;
}

}  // namespace

Command events_command() {
  return {.name = "events",
          .summary = "Show why instances came, changed and left",
          .description = "The oldest event comes first. With --json, each is one line.",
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
                                      "node_started"}},
                         {.name = "--since", .value = "TIME", .help = "All events of this last period, such as 2h"},
                         {.name = "--limit", .value = "N", .help = "The last N events; 50 without --since"},
                         {.name = "--follow", .help = "Go on with new events, also when a node fails"}},
          .examples = {"muster events orders --follow", "muster events --cause expired --since 2h"},
          .run = show_events};
}

}  // namespace muster::cli
