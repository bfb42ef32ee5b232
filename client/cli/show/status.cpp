#include <algorithm>
#include <functional>
#include <utility>

#include "client/cli/output.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/session.hpp"
#include "client/cli/show/callers.hpp"
#include "client/cli/show/commands.hpp"
#include "client/cli/show/drained_hosts.hpp"
#include "client/cli/show/flapping.hpp"
#include "client/cli/show/java_peers.hpp"
#include "client/cli/show/overdue_hosts.hpp"
#include "client/cli/show/states.hpp"
#include "client/cli/show/troubles.hpp"
#include "client/cli/show/unusable_nodes.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

constexpr std::size_t troubled_services_max = 10;
constexpr std::size_t troubles_max = 8;
constexpr std::size_t trouble_columns_max = 300;

/// Returns `3 down, 1 ok` for those of the members that are not 0.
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
  if (service["gone_since"]) {
    const auto events = session.read(session.admin().events({{"service", name}, {"limit", "20"}}))["events"].items();
    const Document last = last_departure(events);
    if (!last) return "its last instance left " + time_since(service["gone_since"]);
    return "its last instance, " + last["id"].text() + ", " + departure_text(events);
  }
  const char* const health = service["flapping"] && service["health"].is("degraded") ? "failing" : "failing,paused";
  const Document page = session.read(
      session.admin().instances({{"service", name}, {"health", health}, {"order", "health"}, {"limit", "1"}}));
  const auto instances = page["instances"].items();
  if (instances.empty()) return "";
  const auto others = page["total"].number() - 1;
  return instances.front()["id"].text() + (others > 0 ? " (and " + std::to_string(others) + " more)" : "") +
         (does_not_respond(instances.front()) ? " does not respond; " : ": ") + reason_of(instances.front());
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
  const std::string health = counts_in(summary["health"], {"down", "gone", "ended", "degraded", "reduced", "ok"});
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

void add_services_on_reserve(const Document& on_reserve, std::vector<Trouble>& out) {
  if (!on_reserve) return;
  std::vector<std::string> names;
  for (const Document& name : on_reserve["services"].items()) names.push_back(shown_service(name.text()));
  if (const auto more = on_reserve["total"].number() - std::ssize(names); more > 0)
    names.push_back("and " + std::to_string(more) + " more");
  out.push_back({"Living on the reserve, since too few of their own instances work: " + joined(names),
                 "Calls return by themselves when enough do. `muster why SERVICE` tells what has happened."});
}

/// A service whose instances work is not troubled, but people should still see that one of them is flapping.
void add_flapping_services(Session& session, const Document& flapping, std::vector<Document>& services) {
  for (const Document& one : flapping.items()) {
    const std::string name = one["service"].text();
    if (services.size() >= troubled_services_max) return;
    if (std::ranges::any_of(services, [&](const Document& service) { return service["name"].is(name); })) continue;
    const Document page = session.read(session.admin().instances({{"service", name}, {"limit", "1"}}));
    const Document service = page["services"][name];
    if (!is_one_of(service["health"].text(), {"ok", "reduced"})) continue;
    const Document named = service.with("name", name);
    services.push_back(named.with("why", flapping_of_service(flapping, named)));
  }
}

void print_status(Session& session, const Document& status) {
  auto troubles = troubles_in(status);
  add_services_on_reserve(status["summary"]["on_reserve"], troubles);
  add_stale_copies(session, troubles);
  add_unknown_names(session, troubles);
  print_totals(session, status);
  const std::vector<Trouble> drains = drains_in(status);
  const bool is_calm = troubles.empty() && std::ranges::count(drains, "warning", &Trouble::severity) == 0;
  troubles.insert(troubles.end(), drains.begin(), drains.end());
  if (!troubles.empty()) print_line();
  print_troubles(troubles);
  const Document summary = status["summary"];
  Table table({"SERVICE", "HEALTH", "UP", "WHY"});
  auto services = status["troubled"].items();
  const auto troubled = std::ssize(services);
  add_flapping_services(session, status["flapping"], services);
  for (const Document& service : services) {
    const std::string name = service["name"].text();
    const std::int64_t up = count_states(session, service, {{"service", name}}).up;
    table.add({shown_service(name), service["health"].text(), std::to_string(up) + "/" + service["instances"].text(),
               shortened(service["why"].text(), trouble_columns_max)});
  }
  if (is_calm || !services.empty()) print_line();
  table.print();
  for (const Document& service : services) print_affected_callers(session, service["name"].text());
  const Document health = summary["health"];
  const auto more = health["down"].number() + health["gone"].number() + health["degraded"].number() +
                    health["ended"].number() - troubled;
  if (more > 0) print_line("And " + std::to_string(more) + " more: see `muster services`.");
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

/// Returns null from a node of 0.2.0.
Document read_alerts(Session& session) {
  const auto response = session.admin().request({.path = "/v1/alerts", .node = session.node()});
  return !response && is_of_earlier_release(response.error()) ? Document() : session.read(response);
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

/// A failed deployment leaves a service that has ended, so these come before those that are only degraded.
std::vector<Document> troubled_services(Session& session, const Document& summary, const Document& flapping) {
  std::vector<Document> troubled = summary["troubled"].items();
  if (summary["health"]["ended"].number() > 0) {
    auto ended = session.read(session.admin().services({{"health", "ended"}, {"limit", "1000"}}))["services"].items();
    std::ranges::sort(ended, std::greater(), [](const Document& one) { return one["gone_since"].text(); });
    ended.resize(std::min(ended.size(), troubled_services_max / 2));
    const auto is_degraded = [](const Document& one) { return one["health"].is("degraded"); };
    troubled.insert(std::ranges::find_if(troubled, is_degraded), ended.begin(), ended.end());
  }
  troubled.resize(std::min(troubled.size(), troubled_services_max));
  for (Document& service : troubled)
    service =
        service.with("why", joined({flapping_of_service(flapping, service), why_troubled(session, service)}, ". "));
  return troubled;
}

int show_status(const Arguments& arguments) {
  Session session(arguments);
  UnusableNodes unusable(arguments);
  const Document summary = read_summary(session, arguments);
  const Document alerts = read_alerts(session);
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
                        {"refused_registrations", alerts["refused_registrations"]},
                        {"drains", alerts["drains"]},
                        {"drains_total", alerts["drains_total"]},
                        {"other_warnings", (alerts ? alerts : self)["warnings"]},
                        {"started_empty", alerts["started_empty"]},
                        {"unusable_nodes", unusable.wait()}});
  if (session.json()) {
    session.print(status);
  } else {
    print_status(session, status);
  }
  return exit_done;
}

}  // namespace

Command status_command() {
  return {.name = "status",
          .summary = "Show what is down, and why",
          .description =
              "Shows the totals, each alert with its cure and the critical ones first, each node that this command "
              "cannot use, hosts that may be "
              "dead, instances that were lost in the last hour, drained hosts, and "
              "the ten services that are worst off. A service is down if no instance is UP, or only preserved ones, "
              "degraded if one fails, and reduced if one starts or is out of service. One that lost its "
              "last instance "
              "in the past day is gone, or ended if that was deregistered.",
          .examples = {"muster status", "MUSTER_NODES=https://muster-1:8761,https://muster-2:8761 muster status"},
          .run = show_status};
}

}  // namespace muster::cli
