#include "client/cli/selection.hpp"

#include <set>

#include "client/cli/hosts.hpp"
#include "client/cli/terminal_text.hpp"

namespace muster::cli {

std::vector<Parameter> with_selection(const std::vector<Parameter>& others) {
  std::vector<Parameter> all{
      {.name = "SERVICE", .help = "Only instances of this service"},
      {.name = "ID", .help = "Only the instance with this id"},
      {.name = "--address",
       .value = "IP",
       .help = "Only instances with this address, or in this network",
       .repeats = true},
      {.name = "--host",
       .value = "NAME",
       .help = "Only instances with this host name, and those without one at their addresses",
       .repeats = true},
      {.name = "--zone", .value = "ZONE", .help = "Only instances in this zone", .repeats = true},
      {.name = "--status",
       .value = "STATUS",
       .help = "Only instances with this status",
       .repeats = true,
       .choices = {"UP", "DOWN", "STARTING", "OUT_OF_SERVICE", "UNKNOWN"}},
      {.name = "--meta", .value = "KEY=VALUE", .help = "Only instances with this metadata", .repeats = true},
      {.name = "--renews-at",
       .value = "IP",
       .help = "Only instances that renew at this Eureka server; '*' is any",
       .repeats = true},
      {.name = "--drained", .help = "Only drained instances"}};
  all.insert(all.end(), others.begin(), others.end());
  return all;
}

Admin::Query selection_query(const Arguments& arguments) {
  check_host_options(arguments);
  Admin::Query query;
  const Admin::Query names{{"SERVICE", "service"}, {"ID", "id"},           {"--address", "address"}, {"--host", "host"},
                           {"--zone", "zone"},     {"--status", "status"}, {"--health", "health"},   {"--search", "q"}};
  for (const auto& [parameter, name] : names) {
    for (const std::string& value : arguments.texts(parameter)) query.emplace_back(name, value);
  }
  for (const auto& [key, value] : arguments.pairs("--meta")) query.emplace_back("meta." + key, value);
  for (const std::string& server : arguments.texts("--renews-at")) query.emplace_back("renews_at", server);
  if (arguments.has("--drained")) query.emplace_back("drained", "true");
  return query;
}

Selected read_selection(Session& session, const Arguments& arguments,
                        const std::function<void(const Document&)>& take) {
  const Admin::Query query = selection_query(arguments);
  Selected selected;
  std::set<std::string> on_hosts;
  session.read_pages("/v1/instances", query, [&](const Document& page) {
    for (const Document& instance : page["instances"].items()) {
      if (arguments.has("--host")) on_hosts.insert(key_of(instance));
      take(instance);
    }
    for (const auto& [name, counts] : page["services"].members()) selected.services[name] = counts.with("name", name);
    if (arguments.has("SERVICE")) selected.doubt = doubt_in(page, arguments.text("SERVICE"));
  });
  // Nodes of 0.2.0 do not find these themselves.
  read_at_addresses_of_hosts(session, query, [&](const Document& page) {
    for (const Document& instance : page["instances"].items()) {
      // Another name may mean another host: hosts behind NAT share an address.
      const bool has_name = !instance["host_name"].is(instance["address"].text());
      if (!has_name && on_hosts.insert(key_of(instance)).second) take(instance);
    }
    for (const auto& [name, counts] : page["services"].members()) selected.services[name] = counts.with("name", name);
  });
  return selected;
}

Selected select_for_write(Session& session, const Arguments& arguments) {
  if (selection_query(arguments).empty()) {
    throw Failure(exit_usage,
                  "select instances: name a SERVICE, or use --address, --host, --zone, --status, --meta or --drained");
  }
  std::vector<Document> instances;
  Selected selected = read_selection(session, arguments, [&](const Document& one) { instances.push_back(one); });
  warn_of_partial_hosts(session, selection_query(arguments), instances);
  selected.instances = std::move(instances);
  return selected;
}

std::vector<Document> leave_out_reserves(Session& session, const Arguments& arguments, Selected& selected) {
  std::vector<Document> reserves;
  if (names_reserves(arguments)) return reserves;
  std::map<std::string, bool> counts_reserves;
  std::vector<Document> own;
  for (const Document& instance : selected.instances) {
    const std::string name = instance["service"].text();
    if (is_reserve(instance) && !counts_reserves.contains(name))
      counts_reserves[name] = has_only_reserves(session, selected.services[name]);
    (is_reserve(instance) && !counts_reserves[name] ? reserves : own).push_back(instance);
  }
  selected.instances = std::move(own);
  return reserves;
}

void keep_own_instances(Session& session, const Arguments& arguments, Selected& selected) {
  if (leave_out_reserves(session, arguments, selected).empty()) return;
  if (selected.instances.empty())
    throw Failure(exit_failed, "only reserves match; nothing was changed. Add --with-reserves to include them");
  note("the reserve is left out; --with-reserves includes it");
}

}  // namespace muster::cli
