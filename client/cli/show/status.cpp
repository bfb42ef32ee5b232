#include <algorithm>

#include "client/cli/output.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/session.hpp"
#include "client/cli/show/commands.hpp"
#include "client/cli/show/java_peers.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

// With these limits, the worst case fits on 24 lines.
constexpr std::size_t troubled_services_max = 10;
constexpr std::size_t troubles_max = 6;
constexpr std::size_t trouble_columns_max = 200;

/// Returns `3 late, 1 preserved` for those of the members that are not 0.
std::string counts_in(const Document& counts, std::initializer_list<const char*> names) {
  std::vector<std::string> parts;
  for (const char* name : names) {
    if (counts[name].number() > 0) parts.push_back(counts[name].text() + " " + name);
  }
  return joined(parts);
}

/// Explains the worst instance of the service, or how its last one left.
std::string why_troubled(Session& session, const Document& service) {
  const std::string name = service["name"].text();
  if (service["health"].is("gone")) {
    std::string left = "its last instance left " + time_since(service["gone_since"]);
    const auto events = session.read(session.admin().events({{"service", name}, {"limit", "20"}}))["events"].items();
    const auto last = std::find_if(events.rbegin(), events.rend(),
                                   [](const Document& event) { return event["old_status"] && !event["new_status"]; });
    if (last == events.rend()) return left;
    const std::string by = by_text((*last)["by"].text());
    return left + ": " + joined({(*last)["id"].text(), in_words((*last)["cause"]), by}, " ");
  }
  const Document page = session.read(session.admin().instances(
      {{"service", name}, {"health", "failing,paused"}, {"order", "health"}, {"limit", "1"}}));
  const auto instances = page["instances"].items();
  if (instances.empty()) return "";
  const auto others = page["total"].number() - 1;
  return instances.front()["id"].text() + (others > 0 ? " (and " + std::to_string(others) + " more)" : "") + ": " +
         joined(reasons_of(instances.front()), "; ");
}

std::vector<std::string> troubles_in(const Document& status) {
  std::vector<std::string> troubles;
  for (const std::string& trouble : node_troubles(status["peers"])) troubles.push_back("Node " + trouble);
  for (const Document& warning : status["warnings"].items()) troubles.push_back("Warning: " + warning.text());
  for (const Document& scope : status["self_preservation"]["scopes"].items()) {
    troubles.push_back(joined({"Preserved:", counted(scope["preserved_count"].number(), "instance"), "of",
                               scope["kind"].text(), scope["name"].text()},
                              " ") +
                       ", at " + scope["node_address"].text("a node") + "; ends " + time_until(scope["until"]) + "; " +
                       scope["reason"].text());
  }
  if (const auto down = status["self_preservation"]["shown_down"].number(); down > 0)
    troubles.push_back("Shown as DOWN by this node: " + counted(down, "instance") +
                       " with no renewal and a closed port");
  const std::size_t room = java_peers_text(status["peers"]).empty() ? troubles_max : troubles_max - 1;
  if (troubles.size() > room) {
    const std::string more = std::to_string(troubles.size() - room + 1);
    troubles.resize(room);
    troubles.back() = "And " + more + " more: see `muster nodes` and `muster preservation list`.";
  }
  return troubles;
}

void print_totals(const Document& status, const std::string& node) {
  const Document summary = status["summary"];
  const auto peers = status["peers"]["peers"].items();
  const auto ready = std::ranges::count_if(peers, [](const Document& peer) { return bool(peer["ready"]); });
  const auto all = std::max<std::int64_t>(std::ssize(peers), status["peers"]["expected"].number());
  const std::string marks = counts_in(summary, {"unreachable", "late", "preserved", "drained"});
  const std::string statuses = counts_in(summary["statuses"], {"UP", "DOWN", "STARTING", "OUT_OF_SERVICE", "UNKNOWN"});
  const std::string health = counts_in(summary["health"], {"down", "degraded", "reduced", "ok"});
  Table table({"", ""});
  table.add({"Nodes", std::to_string(ready + 1) + " of " + std::to_string(all + 1) + " ready, as seen by " + node});
  if (const std::string java = java_peers_text(status["peers"]); !java.empty()) table.add({"Java servers", java});
  table.add({"Services", joined({joined({summary["services"].text(), health}, ": "),
                                 counts_in(summary["health"], {"gone", "ended"})},
                                "; ")});
  table.add({"Instances", joined({joined({summary["instances"].text(), statuses}, ": "), marks}, "; ")});
  table.print();
}

void print_status(const Document& status, const std::string& node) {
  const auto troubles = troubles_in(status);
  for (const std::string& trouble : troubles) print_line(shortened(trouble, trouble_columns_max));
  if (!troubles.empty()) print_line();
  print_totals(status, node);
  const Document summary = status["summary"];
  Table table({"SERVICE", "HEALTH", "UP", "WHY"});
  const auto services = status["troubled"].items();
  for (const Document& service : services) {
    table.add({shown_service(service["name"].text()), service["health"].text(),
               service["statuses"]["UP"].text("0") + "/" + service["instances"].text(),
               shortened(service["why"].text(), trouble_columns_max)});
  }
  if (troubles.empty() || !services.empty()) print_line();
  table.print();
  const Document health = summary["health"];
  const auto more =
      health["down"].number() + health["gone"].number() + health["degraded"].number() - std::ssize(services);
  if (more > 0) print_line("And " + std::to_string(more) + " more: see `muster services`.");
  if (troubles.empty() && services.empty()) {
    print_line(summary["instances"].number() > 0
                   ? "Nothing needs attention."
                   : "Nothing is registered. Try: muster register orders --port 8080 -- ./server");
  }
  if (summary["drained"].number() > 0) print_line("`muster instances --drained` lists the drains.");
}

int show_status(const Arguments& arguments) {
  Session session(arguments);
  const Document summary = session.read(session.admin().summary());
  const Document peers = session.read(session.admin().peers());
  const Document self = session.read(session.admin().request({.path = "/v1/node"}));
  const Document preservation = session.read(session.admin().self_preservation());
  std::vector<Document> troubled = summary["troubled"].items();
  troubled.resize(std::min(troubled.size(), troubled_services_max));
  for (Document& service : troubled) service = service.with("why", why_troubled(session, service));
  const Document status = Document::object({{"summary", summary},
                                            {"troubled", troubled},
                                            {"peers", peers},
                                            {"self_preservation", preservation},
                                            {"warnings", self["warnings"]}});
  if (session.json()) {
    session.print(status);
  } else {
    print_status(status, session.node());
  }
  return exit_done;
}

}  // namespace

Command status_command() {
  return {.name = "status",
          .summary = "Show what is down, and why",
          .description =
              "Shows what is wrong with the nodes, the totals, and the ten services that are worst off. A service is "
              "down if none of its instances is UP, degraded if one fails, and reduced if one starts or is out of "
              "service. One that lost its last instance in the past day is gone, or ended if that was cancelled.",
          .examples = {"muster status", "MUSTER_NODES=https://muster-1:8761,https://muster-2:8761 muster status"},
          .run = show_status};
}

}  // namespace muster::cli
