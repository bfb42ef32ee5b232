#include "server/api/consul/consul_api.hpp"

#include <algorithm>
#include <array>

#include "proto/model/ascii.hpp"
#include "proto/model/limits.hpp"
#include "server/api/http/routes.hpp"

namespace muster::api::consul {
namespace {

using Asked = Question::Kind;
using model::CheckState;

/// A route has either a read or a write.
struct Work {
  void (Reads::*read)(const Exchange&) = nullptr;
  void (Writes::*write)(const ExchangePtr&) = nullptr;
  Traffic traffic = Traffic::read;
};

constexpr Route<Work> get(const char* path, decltype(Work::read) read, Role role = Role::read) {
  return {{path, Method::get, role}, {.read = read}};
}

constexpr Route<Work> put(const char* path, decltype(Work::write) write, Traffic traffic = Traffic::write,
                          Role role = Role::register_) {
  return {{path, Method::put, role}, {.write = write, .traffic = traffic}};
}

constexpr Route<Work> consul_routes[] = {
    get("/v1/health/service/{name...}", &Reads::list<Asked::health>),
    get("/v1/health/checks/{name...}", &Reads::list<Asked::checks>),
    get("/v1/health/state/{state...}", &Reads::list<Asked::state>),
    get("/v1/health/node/{node...}", &Reads::list<Asked::node_checks>),
    get("/v1/catalog/services", &Reads::services, Role::open),
    get("/v1/catalog/service/{name...}", &Reads::list<Asked::catalog>),
    get("/v1/catalog/nodes", &Reads::list<Asked::nodes>),
    get("/v1/catalog/node/{node...}", &Reads::list<Asked::node>),
    get("/v1/catalog/node-services/{node...}", &Reads::list<Asked::node_services>),
    put("/v1/catalog/register", &Writes::register_in_catalog),
    put("/v1/catalog/deregister", &Writes::deregister_in_catalog, Traffic::write, Role::register_or_operate),
    get("/v1/catalog/datacenters", &Reads::datacenters),
    get("/v1/status/leader", &Reads::leader, Role::open),
    get("/v1/status/peers", &Reads::peers, Role::open),
    put("/v1/agent/check/pass/{id...}", &Writes::set_check<CheckState::passing>, Traffic::heartbeat),
    put("/v1/agent/check/warn/{id...}", &Writes::set_check<CheckState::warning>, Traffic::heartbeat),
    put("/v1/agent/check/fail/{id...}", &Writes::set_check<CheckState::failing>, Traffic::heartbeat),
    put("/v1/agent/check/update/{id...}", &Writes::update_check, Traffic::heartbeat),
    put("/v1/agent/check/register", &Writes::register_check),
    put("/v1/agent/check/deregister/{id...}", &Writes::deregister_check),
    put("/v1/agent/service/register", &Writes::register_service),
    put("/v1/agent/service/deregister/{id...}", &Writes::deregister_service, Traffic::write, Role::register_or_operate),
    put("/v1/agent/service/maintenance/{id...}", &Writes::maintenance, Traffic::write, Role::register_or_operate),
    get("/v1/agent/service/{id...}", &Reads::own_service),
    get("/v1/agent/services", &Reads::own_services),
    get("/v1/agent/checks", &Reads::own_checks),
    get("/v1/agent/health/service/name/{name...}", &Reads::own_health_by_name),
    get("/v1/agent/health/service/id/{id...}", &Reads::own_health_by_id),
    put("/v1/agent/maintenance", &Writes::host_maintenance, Traffic::write, Role::register_or_operate),
    get("/v1/agent/members", &Reads::list<Asked::members>),
    get("/v1/agent/self", &Reads::self),
};

/// Why muster lacks the paths that begin with these texts, and what to use.
constexpr std::array<std::pair<std::string_view, std::string_view>, 13> lacking_paths{{
    {"/v1/acl", "muster's tokens are in a file; see `musterd token new`"},
    {"/v1/connect", "muster has no service mesh"},
    {"/v1/config", "muster has no service mesh"},
    {"/v1/agent/connect", "muster has no service mesh"},
    {"/v1/health/connect", "muster has no service mesh"},
    {"/v1/query", "muster has no prepared queries; use /v1/health/service/NAME"},
    {"/v1/agent/metrics", "muster's metrics are at /metrics on its main port"},
    {"/v1/agent/reload", "send SIGHUP to musterd, and service definitions to /v1/agent/service/register"},
    {"/v1/agent/force-leave", "to remove a dead host with its services, use /v1/catalog/deregister"},
    {"/v1/snapshot", "use `muster snapshot save`"},
    {"/v1/operator", "muster has no Raft; `muster nodes` lists its nodes"},
    {"/v1/event", "muster has no user events; keep Consul for them"},
    {"/v1/coordinate", "muster measures no distances; select instances by a tag or by Meta"},
}};

bool is_about_keys(const std::vector<std::string_view>& segments) {
  return segments.size() >= 2 && segments[0] == "v1" &&
         (segments[1] == "kv" || segments[1] == "txn" || segments[1] == "session");
}

/// Leaves Request::token empty if the client sends none in Consul's ways. Then `Authorization` counts.
void find_token(Exchange& exchange) {
  const std::string_view in_query = exchange.target.parameter("token").value_or("");
  const std::string_view token = in_query.empty() ? exchange.request.header("X-Consul-Token") : in_query;
  if (!token.empty()) exchange.request.token = token;
}

/// Only a client without credentials, which does not wait for changes, gets an empty list of services.
Role role_for(const Route<Work>& route, const Exchange& exchange) {
  if (route.handler.read != &Reads::services) return route.role;
  const Request& request = exchange.request;
  const std::string_view index = exchange.target.parameter("index").value_or("");
  const bool waits = !index.empty() && index != "0";
  return request.token || request.has_header("Authorization") || waits ? Role::read : Role::open;
}

}  // namespace

/// Never 404, which means "no such key" to a program that reads its configuration.
void ConsulApi::refuse_keys(Exchange& exchange) {
  const std::string_view path = exchange.target.path, part = exchange.target.segments[1];
  constexpr std::string_view before_key = "/v1/kv/";
  // Only a key is shown in full. The path of a session contains its id, with which a reader could end that session.
  ConfigurationRequest asked{.kind = ConfigurationKind::consul, .name = "/v1/" + std::string(part)};
  if (path.starts_with(before_key) && path != before_key) {
    const std::string_view key = path.substr(before_key.size());
    asked.name = percent_decode(key).value_or(std::string(key));
  }
  ++unsupported_;
  find_token(exchange);
  access_.admit(exchange.request, Role::open, Traffic::read, Overload::delay);  // only finds the identity
  on_configuration_request_(exchange.request, asked);
  exchange.fail(501, std::string("Not implemented: muster ") +
                         (part == "session" ? "has no sessions and no locks. " : "stores no keys. ") +
                         std::string(texts_of(asked.kind).cure));
}

void ConsulApi::refuse_path(const Exchange& exchange) {
  const std::string_view path = exchange.target.path;
  if (!path.starts_with("/v1/")) return exchange.fail(404, "This port serves Consul's discovery API, under /v1/");
  const auto* const known = std::ranges::find_if(lacking_paths, [&](auto& one) { return path.starts_with(one.first); });
  const std::string_view why =
      known == lacking_paths.end()
          ? "muster serves only Consul's discovery; docs/guides/migrating-from-consul.md says what to use"
          : known->second;
  ++unsupported_;
  // The rest of a path may be a token.
  const std::string_view beginning = path.substr(0, path.find('/', path.find('/', 4) + 1));
  access_.warn(*exchange.request.caller, "unsupported Consul request", in_quotes(beginning) + ": " + std::string(why));
  exchange.fail(501, "Not implemented: " + std::string(why));
}

/// Ignoring these parameters would select the wrong instances.
bool ConsulApi::accepts_scope(const Exchange& exchange) {
  for (const auto& [name, value] : exchange.target.query) {
    std::string why;
    if (value.empty()) continue;
    if (name == "dc" && !settings_.is_own_datacenter(value)) {
      why = "This is the datacenter " + settings_.datacenter + ", and it knows no other: see consul.datacenter";
      writes_.note_other_datacenter(exchange, value);
    }
    if (name == "node-meta") why = "muster does not support node-meta; select by tag, or with filter";
    if (name == "peer" || name == "sameness-group" || ((name == "ns" || name == "partition") && value != "default"))
      why = "muster does not support " + name;
    if (why.empty()) continue;
    ++unsupported_;
    access_.warn(*exchange.request.caller, "unsupported Consul request", why);
    exchange.fail(400, why);
    return false;
  }
  return true;
}

void ConsulApi::handle(const Request& request, Responder& responder) {
  auto target = parse_target(request.target);
  if (!target) return responder.respond(plain_error(400, "The query has an invalid escape"));
  Exchange exchange{{request, &responder}, std::move(*target), {}};
  const auto [route, allowed] = find_route(consul_routes, request.method, exchange.target.segments);
  if (route == nullptr && allowed.empty())
    return is_about_keys(exchange.target.segments) ? refuse_keys(exchange) : refuse_path(exchange);
  if (route == nullptr) {
    Response response = plain_error(405, "The method is not allowed");
    return responder.respond(std::move(response.add_header("Allow", allow_header(allowed))));
  }
  const Work& work = route->handler;
  find_token(exchange);
  if (const auto problem = access_.admit(exchange.request, role_for(*route, exchange), work.traffic, Overload::delay))
    return exchange.fail(*problem);
  if (!accepts_scope(exchange)) return;
  if (const auto part = route->path.long_part()) {
    const std::string_view path = exchange.target.path;
    auto name =
        percent_decode(path.substr(static_cast<std::size_t>(exchange.target.segments[*part].data() - path.data())));
    if (!name || !model::valid_utf8(*name)) return exchange.fail(400, "The path has an invalid escape");
    exchange.name = std::move(*name);
  }
  // For a proxy, loopback is its own host, which need not be that of this node.
  const core::Caller& caller = *exchange.request.caller;
  const bool is_here = is_localhost(caller.address) && !caller.behind_proxy && !caller.through_proxy;
  exchange.host = is_here && !is_localhost(settings_.host_address) ? settings_.host_address : caller.address;
  if (work.read) return registry_.ready() ? (reads_.*work.read)(exchange) : exchange.fail(503, starting);
  if (work.traffic == Traffic::heartbeat) request.connection->renews = true;
  exchange.request.token.reset();  // it may point into the query, which moves
  (writes_.*work.write)(std::make_shared<Exchange>(std::move(exchange)));
}

}  // namespace muster::api::consul
