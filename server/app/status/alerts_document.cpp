#include "server/app/status/alerts_document.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <ranges>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "config/printable.hpp"
#include "proto/model/service_name.hpp"
#include "proto/model/sorting.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/app/status/missing_nodes.hpp"
#include "server/app/status/near_limits.hpp"

namespace muster::app {
namespace {

struct AlertRule {
  std::string_view name;
  bool critical = false;
  std::string_view section;  ///< of docs/troubleshooting.md
  std::string_view advice;
};

constexpr std::string_view about_nodes = "why-is-a-node-not-ready-or-not-linked";
constexpr std::string_view about_reserves = "why-does-a-service-live-on-its-reserve";

/// In the order in which they are shown: causes come before their effects.
constexpr auto alert_rules = std::to_array<AlertRule>({
    {"MusterUnavailable", true, about_nodes, "Start the other nodes, or wait until this one is ready."},
    {"MusterNodeDown", false, about_nodes,
     "Start it again, if need be with an empty disk. If it is gone for good, remove it from cluster.peers, send "
     "SIGHUP, and run `muster retire --node NAME`."},
    {"MusterNodeIsolated", true, about_nodes, "Start the other nodes, or repair the network."},
    {"MusterNodesMissing", false, about_nodes, "Bring it back, or end this alert with `muster retire --node NAME`."},
    {"MusterLinkMissing", false, about_nodes, "Check the network and the firewalls between the two."},
    {"MusterCertificateExpires", false, "what-if-a-certificate-expires",
     "Overwrite tls.certificate_file and tls.key_file, or the files of checks; that needs no restart."},
    {"MusterTokenExpires", false, "what-if-a-token-expires",
     "Give the clients a new token, and revoke the old one. Or move its date in the tokens file of every node."},
    {"MusterDataDamaged", true, "what-if-data-is-damaged",
     "Check the checked instances and the drains, or restore a backup. Then remove the damaged files."},
    {"MusterSnapshotsFail", false, "why-can-a-node-not-use-a-file",
     "Check the free space and the rights of data_dir; the node tries again by itself."},
    {"MusterFileUnusable", false, "why-can-a-node-not-use-a-file",
     "Check the file, its rights and the free space; the node tries again by itself."},
    {"MusterConfigurationNotApplied", false, "why-has-a-change-of-the-configuration-no-effect",
     "Check the files with `musterd --check-config`. Then reload or restart the node, or undo the change."},
    {"MusterNodeOverloaded", false, "why-is-a-node-slow", "Give it more CPU, or spread its clients over the nodes."},
    {"MusterMemoryFull", true, "what-if-memory-is-short",
     "Give all nodes more memory, or deregister what has grown: see `muster services`."},
    {"MusterNodeFull", false, "why-is-a-node-full", "Raise that limit, so that one node can take all clients."},
    {"MusterNodeNearLimit", false, "why-is-a-node-full", "Raise that limit before it is reached."},
    {"MusterRegistrationRefused", false, "why-was-a-registration-refused",
     "After the cure, restart the program, since some clients never register again."},
    {"MusterConfigurationRequested", false, "a-program-asks-for-configuration-or-keys",
     "Send such requests to Nacos or Consul, or turn them off if the program needs none. Then restart it."},
    {"MusterChecksTimeOut", true, "why-do-the-checks-of-a-service-time-out",
     "Callers still get its instances. See `muster why NAME`: they hang or are dead, or a firewall blocks the nodes."},
    {"MusterServiceMostlySilent", false, "why-is-most-of-a-service-hidden",
     "If `muster instances NAME` lists live ones as DOWN, let the nodes through the firewall. Deregister the dead "
     "ones."},
    {"MusterAddressTaken", false, "why-does-another-instance-hide-mine",
     "See `muster instances NAME` and `muster why NAME`. If the older instance is dead, deregister it. If it still "
     "runs, register it again."},
    {"MusterServiceDown", true, "why-has-a-service-no-instance-up",
     "`muster why NAME` has the cause. After a failed deployment, roll it back. If the service is gone for good, "
     "run `muster retire NAME`."},
    {"MusterServiceFailedOver", true, about_reserves,
     "`muster why NAME` has the cause. If the service is to run only elsewhere from now on, deregister its own "
     "instances, and run `muster retire NAME`."},
    {"MusterServiceOnReserve", false, about_reserves,
     "See `muster why NAME`. The calls return when enough of its own instances work."},
    {"MusterServiceStopped", false, "why-has-a-service-no-instance-up",
     "It may have callers that no node sees. `muster why NAME` says who has stopped it. If it is gone for good, run "
     "`muster retire NAME`."},
    {"MusterInstancesPreserved", false, "why-is-a-dead-instance-still-listed",
     "If they are dead, see `muster preservation list`, and release them."},
    {"MusterInstanceFlapping", false, "why-is-an-instance-flapping",
     "See `muster why NAME`, and read the application's log. If a deployment has brought this, roll it back."},
    {"MusterVersionFails", false, "what-if-a-release-is-bad",
     "`muster split NAME` has the counts. Give that version a share of 0, and stop or replace its instances."},
    {"MusterInstanceAvoided", false, "what-if-a-release-is-bad",
     "Its calls fail, or its callers cannot reach it. See `muster why NAME`, and read its log. Drain it meanwhile."},
    {"MusterDrainForgotten", false, "what-if-a-drain-was-forgotten",
     "If the work is done, end the drain with `muster undrain`. Otherwise give it an end."},
    {"MusterSettingsDiffer", false, "why-do-nodes-differ", "Make them equal on all nodes, and send SIGHUP."},
    {"MusterRegistriesDiffer", false, "why-do-nodes-differ", "`muster diff` names the records."},
    {"MusterRequestsRefused", false, "why-are-requests-refused", "Its log names the clients; check their tokens."},
    {"MusterClientsThrottled", false, "why-are-requests-refused",
     "Its log names the clients; slow them down, or raise rate_limits."},
    {"MusterJavaPeerBehind", false, "why-does-a-java-server-get-no-changes",
     "If that server is switched off, remove it from eureka.peers, and send SIGHUP."},
});

struct Alert {
  std::string name;
  std::string node;  ///< empty unless it is about one
  std::string summary;
  std::string detail = {};
  core::WallMs since_ms = 0;
  bool lacks_link = false;       ///< it is also why MusterLinkMissing fires
  std::string subject = {};      ///< the one service or absent node that it is about
  std::string_view advice = {};  ///< in place of that of its rule
  std::vector<std::string> services = {};
  std::vector<std::string> emptied = {};  ///< the services that have no instance UP once the advice is followed
};

/// Past the end for an alert of a later release.
auto rule_of(const Alert& alert) {
  return std::ranges::find(alert_rules, alert.name, &AlertRule::name);
}

Alert about_node(std::string name, const std::string& node, const std::string& what, std::string detail = {}) {
  return {std::move(name), node, "Node " + node + " " + what, std::move(detail)};
}

Alert about_absent_node(const std::string& node, const std::string& what, std::string detail) {
  Alert alert = about_node("MusterNodeDown", node, what, std::move(detail));
  alert.subject = node;
  return alert;
}

Alert about_unready_node(const std::string& node, std::string detail) {
  Alert alert = about_node("MusterNodeDown", node, "is not ready", std::move(detail));
  alert.advice = "If that lasts for more than a minute, read its log.";
  return alert;
}

/// A node reports MusterNodeDown about itself only while it waits for the cluster's data. The usual advice for an
/// absent node, an empty disk, could then destroy the last copy.
void protect_last_copy(const AlertFacts& facts, std::vector<Alert>& alerts) {
  const auto waits = [](const std::vector<peer::Fault>& faults) {
    return std::ranges::count(faults, "MusterNodeDown", &peer::Fault::alert) > 0;
  };
  if (!waits(facts.own) && std::ranges::none_of(facts.of_peers, [&](const auto& one) { return waits(one.second); }))
    return;
  for (Alert& alert : alerts)
    if (alert.name == "MusterNodeDown")
      alert.advice = "Bring the unreachable nodes back, and replace no disk until then.";
}

/// Puts the subject into the commands, so that they can be pasted. A name that would need quotes is left out.
std::string advice_about(std::string advice, const std::string& subject) {
  const auto is_plain = [](char letter) {
    return std::isalnum(static_cast<unsigned char>(letter)) != 0 ||
           std::string_view("._:/@-").find(letter) != std::string_view::npos;
  };
  if (subject.empty() || subject.starts_with('-') || !std::ranges::all_of(subject, is_plain)) return advice;
  constexpr std::string_view placeholder = "NAME";
  for (std::size_t at = 0; (at = advice.find(placeholder, at)) != std::string::npos; at += subject.size())
    advice.replace(at, placeholder.size(), subject);
  return advice;
}

/// The tokens are compared under the name of their file's setting, but they need another cure.
void add_differences(const std::string& node, std::vector<std::string> settings, std::vector<Alert>& out) {
  if (std::erase(settings, "access.tokens_file") > 0) {
    out.push_back(about_node("MusterSettingsDiffer", node, "has other tokens"));
    out.back().advice = "Copy the tokens file to every node. The nodes read it by themselves.";
  }
  if (!settings.empty())
    out.push_back(about_node("MusterSettingsDiffer", node, "has a different configuration",
                             some_names(settings, settings.size())));
}

void add_peer_alerts(const AlertFacts& facts, const core::PeerView& peer, std::vector<Alert>& out) {
  const ClusterFacts& cluster = facts.cluster;
  if (is_former(cluster, peer)) return;
  const bool left = peer.reach == core::Reach::left;
  if (left || !peer.reachable) {
    Alert alert = about_absent_node(peer.address, left ? "was shut down" : "is unreachable",
                                    left ? "" : "it has died or hangs, or the network is partitioned");
    alert.since_ms = last_heard_ms(cluster, peer);
    alert.lacks_link = cluster.links.links.size() < cluster.expected;
    return out.push_back(std::move(alert));
  }
  if (peer.linked && !peer.ready) out.push_back(about_unready_node(peer.address, "its /readyz says why"));
  if (const auto names = cluster.differing_settings.find(peer.origin);
      names != cluster.differing_settings.end() && !names->second.empty())
    add_differences(peer.address, names->second, out);
  if (const auto faults = facts.of_peers.find(peer.origin); peer.linked && faults != facts.of_peers.end())
    for (const peer::Fault& fault : faults->second)
      out.push_back(about_node(fault.alert, peer.address, fault.summary, fault.detail));
}

void add_node_alerts(const AlertFacts& facts, std::vector<Alert>& out) {
  const ClusterFacts& cluster = facts.cluster;
  if (!facts.not_ready.empty()) {
    if (std::ranges::none_of(cluster.peers, &core::PeerView::ready))
      out.push_back({"MusterUnavailable", "", "No node that this one reaches serves clients"});
    out.push_back(about_unready_node(cluster.address, facts.not_ready));
  }
  for (const peer::Fault& fault : facts.own)
    out.push_back(about_node(fault.alert, cluster.address, fault.summary, fault.detail));
  for (const core::PeerView& peer : cluster.peers) add_peer_alerts(facts, peer, out);
  for (const auto& [address, reason] : unmet_addresses(cluster)) {
    out.push_back(about_absent_node(address, "is unreachable",
                                    "it is configured, but has had no link since this node started: " + reason));
    out.back().lacks_link = true;
  }
  protect_last_copy(facts, out);
  if (facts.nodes_missing == 0) return;
  out.push_back({"MusterNodesMissing", facts.missing_names.empty() ? "" : facts.missing_names.front(),
                 "The cluster has " + std::to_string(facts.nodes_wanted - facts.nodes_missing) + " of the " +
                     std::to_string(facts.nodes_wanted) + " nodes that it had in the last day",
                 facts.missing_names.empty() ? "" : "missing: " + some_names(facts.missing_names)});
  out.back().subject = out.back().node;
}

std::string name_of_instance(const model::Key& key) {
  return instance_label(key.service, key.id);
}

std::string some_services(std::vector<std::string> names) {
  for (std::string& name : names) name = model::name_with_slashes(name);
  return some_names(names);
}

Alert about_services(const char* name, const char* summary, const std::vector<std::string>& services) {
  return {.name = name,
          .node = "",
          .summary = summary + some_services(services),
          .subject = services.size() == 1 ? model::name_with_slashes(services.front()) : "",
          .services = services};
}

void add_flapping_alert(const std::vector<FlappingInstance>& flapping, std::vector<Alert>& out) {
  if (flapping.empty()) return;
  std::set<std::string_view> seen;
  std::vector<std::string> services, texts;
  for (const FlappingInstance& one : flapping) {
    if (seen.insert(one.service).second) services.push_back(one.service);
    texts.push_back(flapping_text(one));
  }
  out.push_back(about_services("MusterInstanceFlapping",
                               flapping.size() == 1 ? "An instance is flapping in " : "Instances are flapping in ",
                               services));
  out.back().detail = some_names(texts, 3);
  if (std::ranges::all_of(flapping, &FlappingInstance::is_version_replaced))
    out.back().advice = "The version that failed has been replaced. This alert ends 15 minutes after the last failure.";
}

void add_release_alerts(const AlertFacts& facts, std::vector<Alert>& out) {
  std::vector<std::string> services, texts;
  const auto add = [&](const char* name, const char* summary) {
    if (services.empty()) return;
    services.erase(std::ranges::unique(services).begin(), services.end());
    out.push_back(about_services(name, summary, std::exchange(services, {})));
    out.back().detail = some_names(std::exchange(texts, {}), 3);
  };
  for (const JudgedSplit& one : facts.splits) {
    for (const std::string& text : failures_of(one)) {
      services.push_back(one.split.fact.name);
      texts.push_back(model::name_with_slashes(one.split.fact.name) + ' ' + text);
    }
  }
  add("MusterVersionFails", "A version fails more often than the others in ");
  for (const AvoidedInstance& one : facts.avoided) {
    if (!one.is_avoided_by_half()) continue;
    services.push_back(one.key.service);
    texts.push_back(one.text());
    texts.back().pop_back();  // its full stop
  }
  add("MusterInstanceAvoided", "Callers avoid an instance that is UP in ");
}

void write_releases(v1::JsonWriter& out, const AlertFacts& facts) {
  constexpr std::size_t avoided_max = 1000;
  out.key("avoided").open_array();
  for (const AvoidedInstance& one : facts.avoided | std::views::take(avoided_max)) {
    out.open_object().text("service", one.key.service).text("id", one.key.id);
    out.count("avoided_by", one.avoided_by).count("callers", one.callers).text("text", one.text()).close_object();
  }
  out.close_array().key("splits").open_array();
  for (const JudgedSplit& one : facts.splits) write_split(out, one);
  out.close_array();
}

void add_reserve_alerts(const std::vector<api::v1::DisruptedService>& disrupted, std::vector<Alert>& out) {
  std::vector<std::string> failed, others;
  for (const api::v1::DisruptedService& service : disrupted)
    if (service.has_reserve_up) (service.has_failed() ? failed : others).push_back(service.name);
  if (!failed.empty()) out.push_back(about_services("MusterServiceFailedOver", "Only the reserve is left in ", failed));
  if (!others.empty()) out.push_back(about_services("MusterServiceOnReserve", "The reserve gets calls for ", others));
}

void add_drain_alert(const AlertFacts& facts, std::vector<Alert>& out) {
  std::vector<std::string> hosts;
  for (const DrainedHost& host : facts.drains)
    if (host.is_forgotten(facts.cluster.now_ms)) hosts.push_back(host.name());
  if (!hosts.empty())
    out.push_back({"MusterDrainForgotten", "", "Drained for over an hour, without an end: " + some_names(hosts)});
}

void add_troubled_services(const AlertFacts& facts, std::vector<Alert>& out) {
  const core::TroubledServices& troubled = facts.troubled;
  const auto add = [&](const char* alert, const char* summary, const std::vector<std::string>& names) {
    if (!names.empty()) out.push_back(about_services(alert, summary, names));
  };
  add("MusterChecksTimeOut", "Checks time out in ", troubled.checks_time_out);
  add("MusterServiceMostlySilent", "Timeouts hide most instances of ", troubled.mostly_silent);
  add("MusterAddressTaken", "Another instance may have taken the address of ", troubled.address_taken);
  if (troubled.suspected.empty()) return;
  std::vector<std::string> pairs;
  pairs.reserve(troubled.suspected.size());
  for (const auto& [key, successor] : troubled.suspected)
    pairs.push_back(name_of_instance(key) + " (by " +
                    (successor.id.empty() ? "another service" : name_of_instance(successor)) + ")");
  out.back().detail = "possibly replaced: " + some_names(pairs, 3);
  out.back().emptied = facts.services_only_suspected;
}

void add_service_alerts(const AlertFacts& facts, std::vector<Alert>& out) {
  if (facts.not_ready.empty()) {
    add_troubled_services(facts, out);
    add_reserve_alerts(facts.disrupted, out);
    add_flapping_alert(facts.flapping, out);
    add_release_alerts(facts, out);
    add_drain_alert(facts, out);
    if (!facts.services_stopped.empty())
      out.push_back(
          about_services("MusterServiceStopped", "All instances have deregistered in ", facts.services_stopped));
  }
  std::vector<std::string> names;
  for (const auto* services : {&facts.services_down, &facts.services_only_preserved, &facts.services_empty})
    names.insert(names.end(), services->begin(), services->end());
  if (!names.empty() && facts.not_ready.empty())
    out.push_back(about_services(
        "MusterServiceDown",
        facts.services_only_preserved.empty() ? "No instance is UP in " : "No instance is UP and renews in ", names));
  if (facts.preserved == 0) return;
  out.push_back({"MusterInstancesPreserved", "",
                 std::to_string(facts.preserved) + (facts.preserved == 1 ? " instance is" : " instances are") +
                     " still listed without renewals"});
  out.back().emptied = facts.services_only_preserved;
}

void write_alert(v1::JsonWriter& out, const Alert& alert) {
  constexpr std::size_t services_max = 1000;
  const auto found = rule_of(alert);
  const AlertRule rule = found == alert_rules.end() ? AlertRule{} : *found;
  out.open_object().key("names").open_array().text(alert.name);
  if (alert.lacks_link) out.text("MusterLinkMissing");
  out.close_array().text("severity", rule.critical ? "critical" : "warning").text_or_null("node", alert.node);
  out.text("summary", alert.summary).text_or_null("detail", alert.detail).time_or_null("since", alert.since_ms);
  out.boolean("node_absent", !alert.node.empty() && alert.subject == alert.node);
  std::string advice = advice_about(std::string(alert.advice.empty() ? rule.advice : alert.advice), alert.subject);
  if (!alert.emptied.empty())
    advice += " Removing them leaves no instance UP in " + some_services(alert.emptied) + ", so callers find none.";
  out.text_or_null("advice", advice);
  if (is_near_memory_limit(alert.name, alert.detail)) out.text("limit", "memory");
  if (!alert.services.empty()) {
    out.key("services").open_array();
    for (const std::string& service : std::span(alert.services).first(std::min(alert.services.size(), services_max)))
      out.text(service);
    out.close_array();
  }
  out.text_or_null("section", rule.section).close_object();
}

}  // namespace

std::string alerts_document(const AlertFacts& facts) {
  std::vector<Alert> alerts;
  add_node_alerts(facts, alerts);
  add_service_alerts(facts, alerts);
  model::stable_sort(alerts, {}, rule_of);
  std::string text;
  v1::JsonWriter out(text);
  out.open_object().key("alerts").open_array();
  for (const Alert& alert : alerts) write_alert(out, alert);
  write_notes(out.close_array().key("notes"), facts.notes, facts.cluster.now_ms);
  write_flapping(out, facts.flapping);
  write_releases(out, facts);
  write_drains(out, facts.drains, facts.cluster.now_ms);
  write_refusals(out, facts.refusals, facts.cluster.now_ms);
  out.key("warnings").open_array();
  for (const std::string& each : facts.warnings)
    if (const std::string warning = config::without_passwords(each);
        std::ranges::count(facts.own, warning, &peer::Fault::detail) == 0)
      out.text(warning);
  out.close_array().boolean("started_empty", facts.may_lack).close_object();
  return text;
}

}  // namespace muster::app
