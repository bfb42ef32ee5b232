#include <algorithm>
#include <map>

#include "client/cli/absent_overrides.hpp"
#include "client/cli/output.hpp"
#include "client/cli/selection.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/service_rows.hpp"
#include "client/cli/show/commands.hpp"
#include "client/cli/show/releases.hpp"
#include "client/cli/show/states.hpp"
#include "client/cli/split/instances.hpp"
#include "client/cli/split/words.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"
#include "proto/model/service_name.hpp"

namespace muster::cli {
namespace {

/// `2 up, 1 down, 1 flapping, 3 reserves`.
std::string states_cell(const Document& service) {
  const StateCounts own = state_counts_in(service["own_states"]);
  const std::int64_t reserves = service["instances"].number() - own.total();
  return joined({own.text(), service["flapping"] ? service["flapping"].text() + " flapping" : "",
                 service["avoided"] ? std::to_string(service["avoided"].items().size()) + " avoided" : "",
                 service["own"] && reserves > 0 ? counted(reserves, "reserve") : ""});
}

int show_services(const Arguments& arguments) {
  Session session(arguments);
  Admin::Query query;
  if (arguments.has("TEXT")) query.emplace_back("q", model::name_without_slashes(arguments.text("TEXT")));
  const Document alerts = try_to_read_alerts(session);
  const std::string wanted = joined(arguments.texts("--health"), ",");
  // The node may call a service with an avoided instance ok.
  const bool widens = wanted.contains("degraded") && !alerts["avoided"].items().empty();
  if (!wanted.empty()) query.emplace_back("health", wanted + (widens ? ",ok,reduced" : ""));
  const bool is_filtered = !query.empty();
  if (!session.json()) query.emplace_back("details", "true");
  std::vector<Document> services;
  std::string suggestion;
  session.read_pages("/v1/services", query, [&](const Document& page) {
    for (const Document& listed : page["services"].items()) {
      const Document service = with_avoided(listed, alerts["avoided"]);
      const bool may_differ = !wanted.empty() && (widens || service["avoided"]);
      if (!may_differ || wanted.contains(service["health"].text())) services.push_back(service);
    }
    suggestion = shown_service(page["suggestion"].text());
  });
  if (services.empty())
    note(is_filtered ? "no service matches" + did_you_mean(suggestion) : "no service is registered");
  if (session.json()) {
    session.print(Document::object({{"services", services}}));
    return exit_done;
  }
  const bool grouped =
      std::ranges::any_of(services, [](const Document& one) { return !nacos_parts(one["name"].text()).empty(); });
  Table table({grouped ? "[NAMESPACE/GROUP/]SERVICE" : "SERVICE", "HEALTH", "INSTANCES", "STATES"});
  std::ranges::stable_sort(services, {}, rank_of_state);
  std::map<std::string, std::string> splits;
  for (const Document& split : alerts["splits"].items())
    splits[split["service"].text()] = "split: " + shares_text(split);
  for (const Document& one : services) {
    const std::string name = one["name"].text();
    table.add({shown_service(name), state_of_service(one), one["instances"].text(),
               joined({states_cell(one), splits[name]}, "; ")});
  }
  table.print();
  return exit_done;
}

/// Keeps only the text of each row: the documents of 100,000 instances would take hundreds of megabytes.
int show_instances(const Arguments& arguments) {
  Session session(arguments);
  Table table({"SERVICE", "ID", "ADDRESS", "ZONE", "WEIGHT", "VERSION", "STATUS", "WHY"});
  constexpr std::size_t version_column = 5;
  bool has_versions = false;
  std::string rows;
  std::map<std::string, std::string> avoided;
  if (!session.json())
    for (const Document& one : try_to_read_alerts(session)["avoided"].items())
      avoided[key_of(one)] = one["text"].text();
  const Selected selected = read_selection(session, arguments, [&](const Document& one) {
    if (session.json()) {
      rows.append(rows.empty() ? "" : ",").append(escaped(one.json()));
      return;
    }
    const auto avoidance = avoided.find(key_of(one));
    table.add({shown_service(one["service"].text()), one["id"].text(), endpoint_of(one), one["zone"].text("-"),
               own_weight(one) + (one["metadata_overrides"]["weight"] ? "*" : ""), one["metadata"]["version"].text("-"),
               one["status"].text(),
               joined({reason_of(one), avoidance == avoided.end() ? "" : avoidance->second}, "; ")});
    has_versions = has_versions || one["metadata"]["version"];
  });
  std::vector<Document> absent;
  if (arguments.has("--drained")) {
    const SelectedAbsent found = select_absent(session, arguments);
    if (!found.doubtful.empty()) note(doubtful_text(found.doubtful));
    absent = found.rows;
  }
  if (rows.empty() && table.empty() && absent.empty()) {
    if (!selected.doubt.empty()) throw Failure(exit_failed, selected.doubt);
    const bool named = arguments.has("ID");
    note(joined(
        {"no instance matches", named ? session.doubt_about(arguments.text("SERVICE"), arguments.text("ID")) : ""},
        "; "));
  }
  if (session.json()) {
    print_own(R"({"instances":[)");
    print_own(rows);
    const std::string drains = arguments.has("--drained") ? R"(,"absent":)" + Document(absent).json() : "";
    print_line("]" + drains + R"(,"source":)" + session.source().json() + "}");
    return exit_done;
  }
  for (const Document& one : absent) {
    table.add({shown_service(one["service"].text()), one["id"].text(), "-", "-", "-", "-", "not registered",
               override_text(one["override"])});
  }
  if (!has_versions || !is_for_people()) table.remove_column(version_column);
  table.print();
  return exit_done;
}

int show_watchers(const Arguments& arguments) {
  Session session(arguments);
  session.prefer_ready_node();
  const std::string service = arguments.text("SERVICE");
  const Document found = session.read(session.admin().watchers(service));
  Table table({"IDENTITY", "ADDRESS", "COUNT", "KIND", "VIA", "SINCE", "NODE", "CLIENT"});
  for (const Document& one : found["watchers"].items()) {
    table.add({one["identity"].text("-"), one["address"].text("-"), one["count"].text(), one["kind"].text(),
               one["via"].text(), time_since(one["since"]), one["node_address"].text(), one["client"].text("-")});
  }
  if (table.empty()) note(joined({"no watcher was found", session.doubt_about(service)}, "; "));
  if (session.json()) {
    session.print(found);
  } else {
    table.print();
  }
  for (const Document& missing : found["missing_nodes"].items()) {
    note("the watchers of " + missing["node_address"].text() + " are missing: " + in_words(missing["reason"]));
  }
  if (found["truncated"])
    note("the list is cut short; there are at least " + counted(found["total"].number(), "watcher"));
  note("Eureka clients are not listed, since they fetch the whole registry; nor are DNS clients");
  return exit_done;
}

int show_whoami(const Arguments& arguments) {
  Session session(arguments);
  const Document me = session.read(session.admin().whoami());
  if (session.json()) {
    session.print(me);
    return exit_done;
  }
  const std::string roles = joined(me["roles"]);
  Table table({"", ""});
  table.add({"Identity", me["identity"] ? me["identity"].text() + ", by " + me["authenticated_by"].text() : "none"});
  table.add({"Roles", roles.empty() ? "none" : roles + (me["access_control"] ? "" : " (the node checks no tokens)")});
  if (me["expires_at"]) table.add({"Expires", me["expires_at"].text()});
  if (me["networks"]) table.add({"Networks", joined(me["networks"])});
  table.add({"Address", me["address"].text()});
  table.add({"Node", session.node()});
  table.print();
  return exit_done;
}

}  // namespace

Command services_command() {
  return {.name = "services",
          .summary = "List the services, the troubled ones first",
          .parameters = {{.name = "TEXT", .help = "Only services whose name contains this"},
                         {.name = "--health",
                          .value = "HEALTH",
                          .help = "Only services in this state",
                          .repeats = true,
                          .choices = {"down", "gone", "degraded", "reduced", "ok", "ended"}}},
          .examples = {"muster services shop", "muster services --health down --json"},
          .run = show_services};
}

Command instances_command() {
  return {.name = "instances",
          .summary = "List instances, of one service or of all",
          .description =
              "An instance must match all that you name, and one value of an option that you repeat. A star "
              "marks a weight that overrides the registered one. --drained also lists the drains of instances that are "
              "not registered now. On a terminal, it also shows versions.",
          .parameters = with_selection(
              {{.name = "--health",
                .value = "HEALTH",
                .help = "Only instances in this state; late, preserved and not responding ones are failing",
                .repeats = true,
                .choices = {"failing", "paused", "ok"}},
               {.name = "--search", .value = "TEXT", .help = "Words to find in names, addresses, zones and metadata"}}),
          .examples = {"muster instances orders", "muster instances --address 10.0.0.7",
                       "muster instances --zone eu-1a --health failing"},
          .run = show_instances};
}

Command watchers_command() {
  return {.name = "watchers",
          .summary = "List who watches or polls a service",
          .description = "Covers all nodes, and names those that did not respond. Shows at most 1000 rows.",
          .parameters = {{.name = "SERVICE", .help = "The service", .required = true}},
          .examples = {"muster watchers orders"},
          .run = show_watchers};
}

Command whoami_command() {
  return {.name = "whoami",
          .summary = "Show your identity and roles",
          .examples = {"MUSTER_TOKEN_FILE=/etc/muster/admin.token muster whoami"},
          .run = show_whoami};
}

}  // namespace muster::cli
