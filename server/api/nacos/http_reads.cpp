#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "server/api/common/client_kind.hpp"
#include "server/api/common/cut_off.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/uri.hpp"
#include "server/api/nacos/http_call.hpp"

// The HTTP requests that read instances and services. Callers get cached lists. The other routes are for operators:
// they also show instances that are disabled or dead, with their exact weights.
namespace muster::api::nacos {
namespace {

using Json = muster::v1::JsonWriter;

/// Nacos's defaults. muster has no settings for a service.
constexpr std::string_view no_selector = R"({"type":"none","contextType":"NONE"})";
constexpr std::uint64_t default_check_port = 80;
constexpr std::uint64_t v2_page_size = 20, v2_page_size_max = 500, v3_page_size = 100;

struct ClusterContent {
  std::size_t size = 0, healthy = 0;
  std::string hosts;                  ///< JSON objects with commas between them
  std::optional<model::Check> check;  ///< if it has persistent instances

  std::uint64_t check_port() const { return checks_own_port() ? default_check_port : check->port; }
  bool checks_own_port() const { return !check || check->port == 0; }
};
using Clusters = std::map<std::string, ClusterContent>;

/// Empty if the service is unknown.
Clusters clusters_of(Lists& lists, const ListQuery& query, bool with_hosts) {
  Clusters out;
  const std::string grouped = wire::grouped_name(query.names);
  lists.for_each_host(query.service, [&](const core::EntryPtr&, const wire::HostOut& host) {
    ClusterContent& cluster = out[std::string(host.cluster)];
    ++cluster.size;
    cluster.healthy += host.healthy ? 1 : 0;
    if (!cluster.check && host.is_persistent_of_nacos()) cluster.check = model::read_stored_check(host.check);
    if (!with_hosts) return;
    if (!cluster.hosts.empty()) cluster.hosts.push_back(',');
    Json json(cluster.hosts);
    wire::open_host(json, host, grouped);
    json.boolean("valid", host.healthy).close_object();  // the name of health in version 1
  });
  return out;
}

void write_service_settings(Json& out, const wire::Names& names) {
  out.text("groupName", names.group).key("protectThreshold").raw("0.0");
  out.key("selector").raw(no_selector).key("metadata").raw("{}");
}

void write_cluster_settings(Json& out, const ClusterContent& cluster) {
  wire::write_checker(out.key("healthChecker"), cluster.check.value_or(wire::usual_check()));
  out.key("metadata").raw("{}");
}

/// Nacos's ServiceDetailInfo.
void write_service_detail(Json& out, const wire::Names& names, const Clusters& clusters, bool v3) {
  out.open_object().text(v3 ? "namespaceId" : "namespace", names.namespace_id).text("serviceName", names.service);
  write_service_settings(out, names);
  const bool ephemeral = std::ranges::none_of(clusters, [](const auto& each) { return each.second.check.has_value(); });
  out.boolean("ephemeral", ephemeral).key("clusterMap").open_object();
  for (const auto& [name, cluster] : clusters) {
    out.key(name).open_object().text("clusterName", name);
    write_cluster_settings(out, cluster);
    if (v3)
      out.count("healthyCheckPort", cluster.check_port()).boolean("useInstancePortForCheck", cluster.checks_own_port());
    out.key("hosts").raw(cluster.hosts.empty() ? "null" : '[' + cluster.hosts + ']').close_object();
  }
  out.close_object().close_object();
}

/// Nacos's ServiceView.
void write_service_view(Json& out, const wire::Names& names, const Clusters& clusters) {
  std::size_t size = 0, healthy = 0;
  for (const auto& [name, cluster] : clusters) size += cluster.size, healthy += cluster.healthy;
  out.open_object().text("name", names.service).text("groupName", names.group).count("clusterCount", clusters.size());
  out.count("ipCount", size).count("healthyInstanceCount", healthy);
  out.text("triggerFlag", healthy == 0 ? "true" : "false").close_object();
}

wire::Failure unknown_service(const wire::Names& names, wire::Code code) {
  return {code, "service " + wire::grouped_name(names) + " is not found in the namespace " + names.namespace_id,
          code == wire::Code::invalid ? wire::Detail::unknown_service : wire::Detail::none};
}

/// Nacos takes the pattern for a regular expression. Here only `*` and `.*` are special.
bool contains_pattern(std::string_view text, std::string_view pattern) {
  while (!pattern.empty()) {
    const bool has_star = pattern.find('*') != std::string_view::npos;
    std::string_view part = split_off(pattern, '*');
    if (has_star && part.ends_with('.')) part.remove_suffix(1);
    const std::size_t at = text.find(part);
    if (at == std::string_view::npos) return false;
    text.remove_prefix(at + part.size());
  }
  return true;
}

}  // namespace

std::optional<ListQuery> HttpCall::list_query(wire::Names names, std::string_view clusters) {
  const bool healthy_only = parameters.boolean("healthyOnly", false);
  if (const auto failure = naming.check_ready()) return fail(*failure), std::nullopt;
  return checked(naming.list_query(std::move(names), std::string(clusters), healthy_only));
}

void HttpCall::read_instance() {
  const wire::Host address = parameters.address_and_cluster();
  const auto query = list_query(parameters.names());
  if (!query) return;
  const std::vector<core::EntryPtr> entries = naming.lists.named_by(query->service, address);
  if (entries.empty()) return fail({wire::Code::not_found, "the instance is not registered"});
  const std::string grouped = wire::grouped_name(query->names);
  std::string json;
  Json out(json);
  wire::open_host(out, *naming.lists.describe(*entries.front(), query->service), grouped);
  if (edition == Edition::v1) out.text("service", grouped);
  out.close_object();
  succeed(std::move(json));
}

/// A subscriber names a port for pushes. It polls, chooses any node each time, and keeps its list after a failure.
bool HttpCall::sends_reader_away(const ListQuery& query, std::string_view push_port, std::string_view hosts) const {
  core::SendAway& rule = naming.send_away;
  const core::Monotonic now = naming.registry.monotonic();
  if (push_port.empty()) return fails_list_read(rule, request, query.service.key, false, now);
  if (!rule.active() || client_kind(request).script) return false;
  const auto client = core::SendAway::client({request.caller->address, push_port, query.service.key, query.clusters});
  return rule.fails_roamer(client, std::chrono::milliseconds(wire::poll_period_ms),
                           std::hash<std::string_view>{}(hosts), now);
}

void HttpCall::list_instances() {
  std::string_view clusters = parameters.text(edition == Edition::v1 ? "clusters" : "clusterName");
  if (clusters.empty() && is_v3()) clusters = wire::default_cluster;
  const auto query = list_query(parameters.names(), clusters);
  if (!query) return;
  const auto hosts = naming.lists.hosts(*query);
  const std::string_view push_port = parameters.text("udpPort") == "0" ? "" : parameters.text("udpPort");
  if (sends_reader_away(*query, push_port, hosts->json)) return respond(cut_off_response());
  if (naming.earlier_readers.refuses_poll(*request.caller, client_kind(request), push_port, hosts->empty()) &&
      !client_kind(request).script)
    return fail(refilling_failure());
  naming.on_poll(request, query->service.key);
  Response response = json_response(edition == Edition::v1 ? "" : std::string(wire::result_head));
  if (!is_v3()) {
    Json out(response.text);
    wire::open_service_info(out, wire::grouped_name(query->names), query->names.group, query->clusters,
                            naming.lists.next_time());
  }
  // The list ends with two braces. Version 1 has no envelope, and version 3 no `serviceInfo`.
  const std::size_t size = hosts->json.size() - (edition == Edition::v2 ? 0 : 1);
  response.shared.push_back({hosts, std::string_view(hosts->json).substr(0, size)});
  respond(std::move(response));
}

/// The catalog of versions 1 and 2, and the administrator's list of version 3. Version 2 knows no clusters, and its
/// filters select either value.
void HttpCall::list_all_instances() {
  const bool v2 = edition == Edition::v2;
  const auto healthy = parameters.boolean("healthyOnly"), enabled = parameters.boolean("enabledOnly");
  const wire::Page page = is_v3() ? wire::Page() : parameters.page();
  std::string_view cluster = v2 ? "" : parameters.text("clusterName");
  if (cluster.empty() && is_v3()) cluster = wire::default_cluster;
  const auto query = list_query(parameters.names());
  if (!query) return;
  const std::string grouped = wire::grouped_name(query->names);
  std::string json;
  Json out(json);
  if (!is_v3()) out.open_object().key(v2 ? "instances" : "list");
  out.open_array();
  std::uint64_t in_service = 0, in_cluster = 0, count = 0;
  naming.lists.for_each_host(query->service, [&](const core::EntryPtr&, const wire::HostOut& host) {
    ++in_service;
    if (!cluster.empty() && !wire::is_in_cluster(host, cluster)) return;
    ++in_cluster;
    if (v2 && (healthy.value_or(host.healthy) != host.healthy || enabled.value_or(host.enabled) != host.enabled))
      return;
    if (is_v3() && query->healthy_only && !host.healthy) return;
    if (page.has(count++)) wire::write_host(out, host, grouped);
  });
  out.close_array();
  if (!is_v3()) out.count("count", count).close_object();
  if (!v2 && in_service == 0) return fail(unknown_service(query->names, wire::Code::not_found));
  if (!v2 && in_cluster == 0) return fail({wire::Code::not_found, "cluster " + std::string(cluster) + " is not found"});
  succeed(std::move(json));
}

/// The key is `NAMESPACE##GROUP@@name`. Version 2 has it in the path, and no envelope.
void HttpCall::list_statuses() {
  if (edition == Edition::v1) parameters.require("key");
  const std::string_view path = request.path();
  const std::string whole = edition == Edition::v1
                                ? std::string(parameters.text("key"))
                                : percent_decode(path.substr(path.rfind('/') + 1), false).value_or("");
  std::string_view key = whole, namespace_id;
  if (const std::size_t at = key.find("##"); at != std::string_view::npos) {
    namespace_id = key.substr(0, at);
    key.remove_prefix(at + 2);
  }
  const auto query = list_query(Parameters::names(namespace_id, {}, key));
  if (!query) return;
  std::string json;
  Json out(json);
  out.open_object().key("ips").open_array();
  naming.lists.for_each_host(query->service, [&](const core::EntryPtr&, const wire::HostOut& host) {
    out.text(std::string(host.ip) + ':' + std::to_string(host.port) + (host.healthy ? "_true" : "_false"));
  });
  out.close_array().close_object();
  respond(json_response(std::move(json)));
}

void HttpCall::read_service() {
  const auto query = list_query(parameters.names());
  if (!query) return;
  const Clusters clusters = clusters_of(naming.lists, *query, /*with_hosts=*/false);
  if (clusters.empty()) return fail(unknown_service(query->names, wire::Code::invalid));
  std::string json;
  Json out(json);
  if (edition != Edition::v1) {
    write_service_detail(out, query->names, clusters, is_v3());
    return succeed(std::move(json));
  }
  out.open_object().text("namespaceId", query->names.namespace_id).text("name", query->names.service);
  write_service_settings(out, query->names);
  out.key("clusters").open_array();
  for (const auto& [name, cluster] : clusters) {
    write_cluster_settings(out.open_object().text("name", name), cluster);
    out.close_object();
  }
  out.close_array().close_object();
  succeed(std::move(json));
}

void HttpCall::read_catalog_service() {
  const auto query = list_query(parameters.names());
  if (!query) return;
  const Clusters clusters = clusters_of(naming.lists, *query, /*with_hosts=*/false);
  if (clusters.empty()) return fail(unknown_service(query->names, wire::Code::not_found));
  std::string json;
  Json out(json);
  write_service_settings(out.open_object().key("service").open_object().text("name", query->names.service),
                         query->names);
  out.close_object().key("clusters").open_array();
  for (const auto& [name, cluster] : clusters) {
    write_cluster_settings(out.open_object().text("name", name).text("serviceName", wire::grouped_name(query->names)),
                           cluster);
    out.count("defaultPort", default_check_port).count("defaultCheckPort", cluster.check_port());
    out.boolean("useIPPort4Check", cluster.checks_own_port()).close_object();
  }
  out.close_array().close_object();
  succeed(std::move(json));
}

void HttpCall::list_services() {
  const bool v2 = edition == Edition::v2;
  auto page = checked<wire::Page>(v2 ? parameters.page(v2_page_size) : parameters.page());
  if (!page) return;
  if (const auto failure = naming.check_ready()) return fail(*failure);
  if (v2) page->size = std::min(page->size, v2_page_size_max);
  std::string json;
  Json out(json);
  out.open_object();
  naming.lists.write_services(out, v2 ? "services" : "doms",
                              wire::scope_prefix(parameters.names(), naming.settings.shared), *page);
  out.close_object();
  succeed(std::move(json));
}

/// The services of all groups of a namespace.
void HttpCall::list_catalog_services() {
  const bool with_hosts = parameters.boolean("withInstances", false);
  const auto page = checked<wire::Page>(is_v3() ? parameters.page(v3_page_size) : parameters.page());
  if (!page) return;
  if (const auto failure = naming.check_ready()) return fail(*failure);
  const std::string namespace_id = parameters.names().namespace_id;
  const bool bare_array = with_hosts && !is_v3();
  std::string json;
  Json out(json);
  if (!bare_array) out.open_object().key(is_v3() ? "pageItems" : "serviceList");
  out.open_array();
  std::uint64_t count = 0;
  for (const ListQuery& query : naming.lists.all_services(naming.settings.shared)) {
    if (query.names.namespace_id != namespace_id ||
        !contains_pattern(query.names.group, parameters.text("groupNameParam")) ||
        !contains_pattern(query.names.service, parameters.text("serviceNameParam")) || !page->has(count++))
      continue;
    const Clusters clusters = clusters_of(naming.lists, query, with_hosts);
    with_hosts ? write_service_detail(out, query.names, clusters, is_v3())
               : write_service_view(out, query.names, clusters);
  }
  out.close_array();
  if (is_v3()) {
    out.count("totalCount", count).count("pageNumber", page->number);
    out.count("pagesAvailable", page->size == 0 ? 0 : (count + page->size - 1) / page->size).close_object();
  } else if (!bare_array) {
    out.count("count", count).close_object();
  }
  succeed(std::move(json));
}

/// Without `namespaceId`, it searches all namespaces.
void HttpCall::search_services() {
  if (const auto failure = naming.check_ready()) return fail(*failure);
  const std::string_view wanted = parameters.text("namespaceId");
  std::map<std::string, std::vector<std::string>> found;
  if (!wanted.empty()) found.try_emplace(std::string(wanted));
  for (const ListQuery& query : naming.lists.all_services(naming.settings.shared)) {
    if (!wanted.empty() && query.names.namespace_id != wanted) continue;
    std::vector<std::string>& names = found[query.names.namespace_id];
    if (std::string name = wire::grouped_name(query.names); contains_pattern(name, parameters.text("expr")))
      names.push_back(std::move(name));
  }
  std::string json;
  Json out(json);
  std::uint64_t count = 0;
  out.open_object().key("META-INF/services").open_object();  // Nacos has this name
  for (const auto& [namespace_id, names] : found) {
    out.key(namespace_id).open_array();
    for (const std::string& name : names) out.text(name);
    out.close_array();
    count += names.size();
  }
  out.close_object().count("count", count).close_object();
  succeed(std::move(json));
}

void HttpCall::report_status() {
  const bool ready = naming.registry.ready();
  Response response = result_response(edition, ready ? R"({"status":"UP"})" : R"({"status":"DOWN"})");
  if (!ready) response.status = 503;
  respond(std::move(response));
}

}  // namespace muster::api::nacos
