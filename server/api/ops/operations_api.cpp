#include "server/api/ops/operations_api.hpp"

#include <utility>

#include "proto/v1/openapi.hpp"
#include "server/api/http/document.hpp"
#include "server/api/http/exchange.hpp"
#include "server/api/http/problem.hpp"
#include "server/api/ops/console_files.hpp"

namespace muster::api::ops {
namespace {

constexpr std::string_view plain_text = "text/plain; charset=utf-8";
/// The reason may name other nodes.
constexpr std::string_view reason_needs_role =
    "the node is starting or stopping; a token with the role read gets the reason";

/// A response that must not be cached.
Response momentary(unsigned status, std::string text, std::string_view type) {
  Response response;
  response.status = status;
  response.content_type = type;
  response.text = std::move(text);
  response.add_header("Cache-Control", "no-store");
  return response;
}

void health(const Sources&, const Exchange& exchange) {
  exchange.respond(momentary(200, "ok\n", plain_text));
}

void readiness(const Sources& sources, const Exchange& exchange) {
  const std::string refusal = sources.readyz_refusal();
  if (refusal.empty()) return exchange.respond(momentary(200, "ready\n", plain_text));
  Response response = problem_response({.status = 503,
                                        .type = "not-ready",
                                        .title = "Not ready",
                                        .detail = exchange.request.may_read ? refusal : std::string(reason_needs_role),
                                        .field = {},
                                        .in = {},
                                        .limit = {}});
  response.add_header("Cache-Control", "no-store");
  exchange.respond(std::move(response));
}

// Spring's health pages. Health checks of images and compose files for Spring's Eureka server request them.
void spring_liveness(const Sources&, const Exchange& exchange) {
  exchange.respond(momentary(200, R"({"status":"UP"})", "application/json"));
}

void spring_readiness(const Sources& sources, const Exchange& exchange) {
  if (sources.ready()) return spring_liveness(sources, exchange);
  exchange.respond(momentary(503, R"({"status":"OUT_OF_SERVICE"})", "application/json"));
}

void metrics(const Sources& sources, const Exchange& exchange) {
  sources.metrics([&responder = *exchange.responder](std::string text) {
    responder.respond(momentary(200, std::move(text), "text/plain; version=0.0.4; charset=utf-8"));
  });
}

void description(const Sources&, const Exchange& exchange) {
  static const std::string etag = etag_of(muster::v1::openapi_json());
  std::string body(muster::v1::openapi_json());
  exchange.respond(document_response(exchange.request, etag, std::move(body), "application/json"));
}

/// Whether the text has only characters of a host and port. Other characters could be dangerous, since users paste the
/// commands of this page into a shell.
bool is_plain(std::string_view host) {
  constexpr std::string_view plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-:[]";
  constexpr std::size_t host_bytes_max = 255;
  return !host.empty() && host.size() <= host_bytes_max && host.find_first_not_of(plain) == std::string_view::npos;
}

constexpr std::string_view front_text = R"(muster: a service registry.

Register an instance of a service, renew it, find it, remove it:

  curl -X PUT    http://HOST/v1/services/demo/instances/a -d '{"port": 8080}'
  curl -X PUT    http://HOST/v1/services/demo/instances/a/renew
  curl           http://HOST/v1/services/demo
  curl -X DELETE http://HOST/v1/services/demo/instances/a

/ui/                    the console, for a browser
/v1/services            all services, and how many instances each has
/v1/services/{service}  its instances; ?status=UP&zone=a&meta.version=2 filters them
/v1/instances           a search in all services; ?q=10.0.0.7, ?health=failing or ?drained=true
/v1/hosts               the addresses that have instances, with their states and drains
/v1/summary             how many instances are in which state, and which services are in trouble
/v1/whoami              your identity and roles
/v1/watch               a stream of changes, for curl -N or a browser's EventSource; ?service=demo selects services
/v1/events              the latest changes, and their causes
/v1/history             outages, crashes and deployments of the last day
/v1/watchers            who watches a service; needs ?service=demo
/v1/calls               who calls a service, and what it calls, as in ?service=demo
/v1/overrides           statuses that operators set for instances that are not registered now
/v1/deregistrations     deregistrations of the last hour that can be undone
/v1/self-preservation   instances that stay listed although they stopped renewing, and why
/v1/peers               the other nodes of the cluster, and whether they are reachable
/v1/diff                whether the other nodes have the same registry
/v1/alerts              what needs attention, and what to do about it
/v1/snapshot            a backup of the registry; `muster snapshot save` writes it to a file
/v1/node                this node and its configuration
/eureka/                for Eureka clients: serviceUrl.defaultZone = http://HOST/eureka/
/openapi.json           the description of the native API, for programs
/healthz /readyz        whether the process is alive, and whether it is ready
/metrics                for Prometheus
)";

/// The page at /, as plain text: the first commands to try, and a list of all paths. `host` is the Host header as sent.
std::string front_page(std::string_view host, bool secure) {
  constexpr std::string_view mark = "://HOST";
  if (!is_plain(host)) host = "127.0.0.1:8761";
  std::string page;
  std::string_view rest = front_text;
  for (auto place = rest.find(mark); place != std::string_view::npos; place = rest.find(mark)) {
    page.append(rest.substr(0, place)).append(secure ? "s://" : "://").append(host);
    rest.remove_prefix(place + mark.size());
  }
  return page.append(rest);
}

void front(const Sources&, const Exchange& exchange) {
  std::string page = front_page(exchange.request.header("Host"), exchange.request.connection->secure);
  const std::string etag = etag_of(page);
  Response response = document_response(exchange.request, etag, std::move(page), plain_text);
  response.add_header("Vary", "Accept");
  exchange.respond(std::move(response));
}

void console(const Sources&, const Exchange& exchange) {
  exchange.respond(console_response(exchange.request));
}

using RouteHandler = void (*)(const Sources&, const Exchange&);

constexpr Route<RouteHandler> routes[] = {
    {"/", Method::get, Role::read, front},
    {"/healthz", Method::get, Role::open, health},
    {"/readyz", Method::get, Role::open, readiness},
    {"/metrics", Method::get, Role::read_all, metrics},
    {"/openapi.json", Method::get, Role::read, description},
    {"/actuator/health", Method::get, Role::open, spring_readiness},
    {"/actuator/health/liveness", Method::get, Role::open, spring_liveness},
    {"/actuator/health/readiness", Method::get, Role::open, spring_readiness},
    {"/ui", Method::get, Role::open, console},
    {"/ui/{file...}", Method::get, Role::open, console},
};

/// Returns the segments of a path. Returns an empty list if the text does not begin with a slash.
std::vector<std::string_view> segments_of(std::string_view path) {
  std::vector<std::string_view> segments;
  while (path.starts_with('/')) {
    path.remove_prefix(1);
    segments.push_back(path.substr(0, path.find('/')));
    path.remove_prefix(segments.back().size());
  }
  return segments;
}

}  // namespace

OperationsApi::OperationsApi(Access& access, Sources sources) : access_(access), sources_(std::move(sources)) {}

void OperationsApi::handle(const Request& request, Responder& responder) {
  std::string_view path = request.target;
  path = path.substr(0, path.find_first_of("?#"));
  if (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
  if (path.empty() || (path == "*" && request.method == Method::options)) path = "/";
  const auto [route, allowed] = find_route(routes, request.method, segments_of(path));
  const bool of_liveness = path == "/healthz" || path == "/actuator/health/liveness";
  const auto is_ready = [&] { return path == "/readyz" ? sources_.readyz_refusal().empty() : sources_.ready(); };
  if (is_health_check(request.method, allowed) && !of_liveness && !is_ready())
    return responder.respond(momentary(503, "not ready\n", plain_text));
  if (route == nullptr) return responder.respond(allowed.empty() ? no_such_path(path) : only_allowed(request, allowed));
  // Before the check of the token, since the console has its own form for that.
  if (request.path() == "/" && prefers_console(request)) return responder.respond(redirect_to_console());
  Exchange exchange{request, &responder};
  if (const auto problem = access_.admit(exchange.request, route->role, Traffic::read, Overload::refuse))
    return exchange.respond(problem_response(*problem));
  route->handler(sources_, exchange);
}

std::vector<Endpoint> OperationsApi::endpoints() {
  return {std::begin(routes), std::end(routes)};
}

}  // namespace muster::api::ops
