#include <algorithm>
#include <utility>

#include "client/cli/output.hpp"
#include "client/cli/session.hpp"
#include "client/cli/show/callers.hpp"
#include "client/cli/show/commands.hpp"
#include "client/cli/show/drained_hosts.hpp"
#include "client/cli/show/java_peers.hpp"
#include "client/cli/show/overdue_hosts.hpp"
#include "client/cli/show/releases.hpp"
#include "client/cli/show/states.hpp"
#include "client/cli/show/troubled_services.hpp"
#include "client/cli/show/troubles.hpp"
#include "client/cli/show/unusable_nodes.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

constexpr std::size_t troubles_max = 8;

/// Returns `3 down, 1 ok`.
std::string service_states_text(const Document& summary) {
  const Document counts = summary["service_states"] ? summary["service_states"] : summary["health"];
  std::vector<std::string> parts;
  for (const char* state :
       {"down", "gone", "ended", "not_responding", "failed_over", "degraded", "on_reserve", "reduced", "ok"}) {
    if (counts[state].number() > 0) parts.push_back(counts[state].text() + " " + in_words(state));
  }
  return joined(parts);
}

/// Each kind of alert keeps a line, however many there are.
void print_troubles(const std::vector<Trouble>& troubles) {
  std::size_t hidden = 0;
  std::string advice;
  Table table({"", ""});
  for (std::size_t at = 0; at < troubles.size(); ++at) {
    const Trouble& trouble = troubles[at];
    if (trouble.advice != advice && !advice.empty()) table.add({"", advice});
    const bool repeats = std::exchange(advice, trouble.advice) == trouble.advice && !advice.empty();
    if (at >= troubles_max && repeats) {
      ++hidden;
    } else {
      table.add(
          {trouble.severity, trouble.ends_with_cure ? trouble.text : shortened(trouble.text, trouble_columns_max)});
    }
  }
  if (!advice.empty()) table.add({"", advice});
  table.print();
  if (hidden > 0) print_line("And " + std::to_string(hidden) + " more: see `muster status --json`.");
}

/// A node that waits for the cluster's data serves clients, so only its alert shows that /readyz fails.
bool is_reported_unready(const Document& status, const Document& node) {
  return std::ranges::any_of(status["alerts"].items(), [&](const Document& alert) {
    return joined(alert["names"]) == "MusterNodeDown" && !alert["node_absent"] &&
           alert["node"].is(node["address"].text());
  });
}

void print_totals(Session& session, const Document& status) {
  const Document summary = status["summary"];
  auto peers = status["peers"]["peers"].items();
  std::erase_if(peers, [](const Document& peer) { return bool(peer["former"]); });
  const auto is_ready = [&](const Document& peer) { return peer["ready"] && !is_reported_unready(status, peer); };
  const auto ready = std::ranges::count_if(peers, is_ready) + (is_reported_unready(status, status["peers"]) ? 0 : 1);
  const auto all = std::max<std::int64_t>(std::ssize(peers), status["peers"]["expected"].number());
  const std::string health = service_states_text(summary);
  const auto services =
      summary["services"].number() + summary["health"]["gone"].number() + summary["health"]["ended"].number();
  Table table({"", ""});
  table.add(
      {"Nodes", std::to_string(ready) + " of " + std::to_string(all + 1) + " ready, as seen by " + session.node()});
  if (const std::string java = java_peers_text(status["peers"]); !java.empty()) table.add({"Eureka servers", java});
  table.add({"Services", joined({std::to_string(services), health}, ": ")});
  table.add({"Instances", joined({summary["instances"].text(), count_states(session, summary).text()}, ": ")});
  table.print();
}

void add_stale_copies(Session& session, std::vector<Trouble>& out) {
  const auto page = session.admin().instances({{"meta.muster-stale", "true"}, {"limit", "0"}});
  const std::int64_t count = page ? Document::parse(page->body)["total"].number() : 0;
  if (count == 0) return;
  out.push_back({"Stale copies: muster-sync cannot read the source of " + counted(count, "instance"),
                 "Its log says why. `muster instances --meta muster-stale=true` lists them."});
}

void print_status(Session& session, const Document& status) {
  auto troubles = troubles_in(status);
  add_stale_copies(session, troubles);
  add_unknown_names(session, troubles);
  print_totals(session, status);
  const std::vector<Trouble> drains = drains_in(session, status);
  const bool is_calm = troubles.empty() && std::ranges::count(drains, "warning", &Trouble::severity) == 0;
  troubles.insert(troubles.end(), drains.begin(), drains.end());
  troubles.append_range(splits_in(status));
  if (!troubles.empty()) print_line();
  print_troubles(troubles);
  const Document summary = status["summary"];
  const std::vector<Document> services = services_to_show(session, status);
  if (is_calm || !services.empty()) print_line();
  print_services(session, services, summary);
  if (summary["instances"].number() == 0 && services.empty()) {
    print_line(session.reads_only_some_services()
                   ? "Nothing is registered that your token may read. `muster whoami` shows its roles."
                   : "Nothing is registered. Try: muster register orders --port 8080 -- ./server");
  } else if (is_calm && services.empty()) {
    print_line("Nothing needs attention.");
  }
  if (status["started_empty"]) print_line("This registry is new. If it should have earlier data, restore a backup.");
  if (summary["instances"].number() > 0 || !services.empty())
    print_line("`muster history` tells what has happened in the last day.");
  if (summary["drained"].number() > 0) print_line("`muster instances --drained` lists the drains.");
}

/// If no node is ready, one that starts still knows why.
Document read_summary(Session& session, const Arguments& arguments) {
  const auto response = session.admin().summary();
  if (!response && response.error().status == 503) {
    Session fresh(arguments);  // the first one now avoids these nodes
    if (const auto alerts = fresh.admin().request({.path = "/v1/alerts"})) {
      for (const Trouble& trouble : troubles_in(Document::parse(alerts->body)))
        note(joined({trouble.text, trouble.advice}, " "));
    }
  }
  return session.read(response);
}

int show_status(const Arguments& arguments) {
  Session session(arguments);
  UnusableNodes unusable(arguments);
  const Document summary = read_summary(session, arguments);
  const Document alerts = session.read(session.admin().request({.path = "/v1/alerts", .node = session.node()}));
  const Document peers = session.read(session.admin().peers());
  const Document self = session.read(session.admin().request({.path = "/v1/node"}));
  const Document preservation = session.read(session.admin().self_preservation());
  const Document status =
      Document::object({{"summary", summary.with("overdue_hosts", read_overdue_hosts(session, summary))},
                        {"troubled", troubled_services(session, summary, alerts["flapping"])},
                        {"peers", peers},
                        {"self_preservation", preservation},
                        {"warnings", self["warnings"]},
                        {"alerts", alerts["alerts"]},
                        {"notes", alerts["notes"]},
                        {"flapping", alerts["flapping"]},
                        {"avoided", alerts["avoided"]},
                        {"splits", alerts["splits"]},
                        {"refused_registrations", alerts["refused_registrations"]},
                        {"drains", alerts["drains"]},
                        {"drains_total", alerts["drains_total"]},
                        {"other_warnings", alerts["warnings"]},
                        {"started_empty", alerts["started_empty"]},
                        {"unusable_nodes", unusable.wait()}});
  if (session.json()) {
    session.print(status);
  } else {
    print_status(session, status.with("summary", with_avoided_services(session, status["summary"], alerts["avoided"])));
  }
  return exit_done;
}

}  // namespace

Command status_command() {
  return {.name = "status",
          .summary = "Show what is down, and why",
          .description =
              "Shows the totals, each alert with its cure and the critical ones first, each node that this command "
              "cannot use, hosts that may be dead, instances that were lost in the last hour, drained hosts, splits, "
              "and the "
              "ten services that are worst off. The outage with the most callers comes first. A service is down if no "
              "instance is UP, or only preserved ones, degraded if one fails or callers avoid it, and reduced if one "
              "starts or is out of "
              "service. One that lost its last instance in the past day is gone, or ended if that was deregistered. A "
              "service is not responding if all its checks time out. While its reserve gets calls, it has failed over "
              "if its own instances have failed, and is otherwise on reserve.",
          .examples = {"muster status", "MUSTER_NODES=https://muster-1:8761,https://muster-2:8761 muster status"},
          .run = show_status};
}

}  // namespace muster::cli
