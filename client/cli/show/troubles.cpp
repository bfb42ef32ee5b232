#include "client/cli/show/troubles.hpp"

#include <algorithm>
#include <cctype>
#include <map>

#include "client/cli/register/port.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/show/commands.hpp"
#include "client/cli/show/overdue_hosts.hpp"
#include "client/cli/show/unusable_nodes.hpp"
#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

/// The early warning about a node's memory adds nothing once that memory is full.
bool is_superseded(const Document& alert, const Document& alerts) {
  return joined(alert["names"]) == "MusterNodeNearLimit" && alert["limit"].is("memory") &&
         std::ranges::any_of(alerts.items(), [&](const Document& other) {
           return joined(other["names"]) == "MusterMemoryFull" && other["node"].is(alert["node"].text());
         });
}

void add_alerts(const Document& alerts, std::vector<Trouble>& out) {
  for (const Document& alert : alerts.items()) {
    // Each drained host has a line of its own.
    if (is_superseded(alert, alerts) || joined(alert["names"]) == "MusterDrainForgotten") continue;
    const std::string since = alert["since"] ? "last heard " + time_since(alert["since"]) : "";
    const std::string advice = joined({alert["advice"].text(), "[" + joined(alert["names"]) + "]"}, " ");
    out.push_back({joined({joined({alert["summary"].text(), since}), alert["detail"].text()}, ": "), advice,
                   alert["severity"].text("warning"),
                   is_one_of(joined(alert["names"]), {"MusterConfigurationRequested", "MusterRegistrationRefused"})});
  }
}

bool is_reported_absent(const Document& alerts, const std::string& url) {
  return std::ranges::any_of(alerts.items(), [&](const Document& alert) {
    return alert["node_absent"] && (url + "/").find("//" + alert["node"].text() + "/") != std::string::npos;
  });
}

/// Each node reports its own preservations. Those of one scope share a line.
void add_preservations(const Document& preservation, std::vector<Trouble>& out) {
  std::map<std::string, Document> largest;
  for (const Document& scope : preservation["scopes"].items()) {
    const std::string name = shown_service(scope["name"].text());
    Document& kept = largest[scope["kind"].is("node")  ? "that last renewed at node " + name
                             : scope["kind"].is("all") ? "of the whole registry"
                                                       : "of " + scope["kind"].text() + " " + name];
    if (scope["preserved_count"].number() > kept["preserved_count"].number()) kept = scope;
  }
  for (const auto& [name, scope] : largest) {
    if (!scope) continue;  // a doubt that keeps nothing yet
    out.push_back({"Preserved: " + counted(scope["preserved_count"].number(), "instance") + " " + name + "; ends " +
                       time_until(scope["until"]) + "; " + scope["reason"].text(),
                   "", "note"});
  }
  if (const auto down = preservation["shown_down"].number(); down > 0)
    out.push_back({"Shown as DOWN by this node: " + counted(down, "instance") + " that cannot be reached", "", "note"});
}

}  // namespace

std::string option_for_host(const std::string& address) {
  if (const auto ip = normal_address(address)) return "--address " + *ip;
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_'; };
  const bool is_name = !address.empty() && !address.starts_with('-') && std::ranges::all_of(address, is_plain);
  return "--host " + (is_name ? address : "NAME");
}

std::vector<Trouble> troubles_in(const Document& status) {
  std::vector<Trouble> out;
  add_alerts(status["alerts"], out);
  for (const std::string& trouble : node_troubles_without_alert(status["peers"])) out.push_back({"Node " + trouble});
  for (const Document& node : status["unusable_nodes"].items())
    if (!is_reported_absent(status["alerts"], node["url"].text())) out.push_back({unusable_text(node)});
  for (const Document& warning : status["other_warnings"].items()) out.push_back({warning.text()});
  add_overdue_hosts(status["summary"]["overdue_hosts"].items(), out);
  add_preservations(status["self_preservation"], out);
  for (const Document& one : status["notes"].items())
    out.push_back({one["summary"].text() + " " + time_since(one["at"]) + ": " + one["detail"].text(),
                   one["advice"].text(), "note"});
  std::stable_partition(out.begin(), out.end(), [](const Trouble& one) { return one.severity == "critical"; });
  return out;
}

}  // namespace muster::cli
