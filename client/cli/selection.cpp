#include "client/cli/selection.hpp"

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
  Selected selected;
  session.read_pages("/v1/instances", selection_query(arguments), [&](const Document& page) {
    for (const Document& instance : page["instances"].items()) take(instance);
    for (const auto& [name, counts] : page["services"].members()) selected.services[name] = counts.with("name", name);
    if (arguments.has("SERVICE")) selected.doubt = doubt_in(page, arguments.text("SERVICE"));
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

std::vector<Document> leave_out_reserves(const Arguments& arguments, Selected& selected) {
  std::vector<Document> reserves;
  if (names_reserves(arguments)) return reserves;
  std::vector<Document> own;
  for (const Document& instance : selected.instances) {
    const bool is_apart = is_reserve(instance) && !has_only_reserves(selected.services[instance["service"].text()]);
    (is_apart ? reserves : own).push_back(instance);
  }
  selected.instances = std::move(own);
  return reserves;
}

void keep_own_instances(const Arguments& arguments, Selected& selected) {
  if (leave_out_reserves(arguments, selected).empty()) return;
  if (selected.instances.empty())
    throw Failure(exit_failed, "only reserves match; nothing was changed. Add --with-reserves to include them");
  note("the reserve is left out; --with-reserves includes it");
}

}  // namespace muster::cli
