#include "server/api/nacos/http_api.hpp"

#include <utility>
#include <vector>

#include "server/api/common/cut_off.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/routes.hpp"
#include "server/api/http/uri.hpp"
#include "server/api/nacos/configuration.hpp"
#include "server/api/nacos/http_call.hpp"

namespace muster::api::nacos {
namespace {

constexpr std::string_view nacos_json_type = "application/json;charset=UTF-8";
constexpr std::string_view nacos_text_type = "text/plain;charset=UTF-8";
/// A token does not expire. This is how often clients log in again.
constexpr std::uint64_t login_period_s = 18'000;

Response nacos_response(std::string_view type, std::string text, unsigned status = 200) {
  Response out;
  out.status = status;
  out.content_type = type;
  out.text = std::move(text);
  return out;
}

struct HttpAction {
  void (HttpCall::*run)();
  Traffic traffic = Traffic::read;
};

/// `{version}` is v1 or v2.
constexpr Route<HttpAction> nacos_routes[] = {
    {{"/nacos/{version}/ns/instance/beat", Method::put, Role::register_},
     {&HttpCall::renew_instance, Traffic::heartbeat}},
    {{"/nacos/{version}/ns/instance/list", Method::get, Role::read}, {&HttpCall::list_instances}},
    {{"/nacos/{version}/ns/instance", Method::get, Role::read}, {&HttpCall::read_instance}},
    {{"/nacos/{version}/ns/instance", Method::post, Role::register_}, {&HttpCall::register_instance, Traffic::write}},
    {{"/nacos/{version}/ns/instance", Method::put, Role::register_or_operate},
     {&HttpCall::replace_mark, Traffic::write}},
    {{"/nacos/{version}/ns/instance", Method::patch, Role::register_or_operate},
     {&HttpCall::patch_mark, Traffic::write}},
    {{"/nacos/{version}/ns/instance", Method::delete_, Role::register_or_operate},
     {&HttpCall::cancel_instance, Traffic::write}},
    {{"/nacos/{version}/ns/instance/metadata/batch", Method::put, Role::register_or_operate},
     {&HttpCall::add_metadata, Traffic::write}},
    {{"/nacos/{version}/ns/instance/metadata/batch", Method::delete_, Role::register_or_operate},
     {&HttpCall::remove_metadata, Traffic::write}},
    {{"/nacos/v1/ns/cluster", Method::put, Role::register_}, {&HttpCall::set_checker, Traffic::write}},
    {{"/nacos/{version}/ns/health", Method::put, Role::register_or_operate}, {&HttpCall::set_health, Traffic::write}},
    {{"/nacos/{version}/ns/health/instance", Method::put, Role::register_or_operate},
     {&HttpCall::set_health, Traffic::write}},
    {{"/nacos/v1/ns/instance/statuses", Method::get, Role::read}, {&HttpCall::list_statuses}},
    {{"/nacos/v2/ns/instance/statuses/{key}", Method::get, Role::read}, {&HttpCall::list_statuses}},
    {{"/nacos/{version}/ns/service", Method::get, Role::read}, {&HttpCall::read_service}},
    {{"/nacos/{version}/ns/service", Method::post, Role::register_}, {&HttpCall::define_service, Traffic::write}},
    {{"/nacos/{version}/ns/service", Method::put, Role::register_}, {&HttpCall::define_service, Traffic::write}},
    {{"/nacos/{version}/ns/service", Method::delete_, Role::register_or_operate},
     {&HttpCall::remove_service, Traffic::write}},
    {{"/nacos/{version}/ns/service/list", Method::get, Role::read}, {&HttpCall::list_services, Traffic::full_read}},
    {{"/nacos/v1/ns/service/names", Method::get, Role::read}, {&HttpCall::search_services, Traffic::full_read}},
    {{"/nacos/{version}/ns/catalog/instances", Method::get, Role::read}, {&HttpCall::list_all_instances}},
    {{"/nacos/v1/ns/catalog/service", Method::get, Role::read}, {&HttpCall::read_catalog_service}},
    {{"/nacos/v1/ns/catalog/services", Method::get, Role::read},
     {&HttpCall::list_catalog_services, Traffic::full_read}},
    {{"/nacos/{version}/ns/operator/metrics", Method::get, Role::open}, {&HttpCall::report_status}},
    {{"/nacos/v2/ns/ops/metrics", Method::get, Role::open}, {&HttpCall::report_status}},
    {{"/nacos/v3/client/ns/instance", Method::post, Role::register_}, {&HttpCall::register_or_renew, Traffic::write}},
    {{"/nacos/v3/client/ns/instance", Method::delete_, Role::register_or_operate},
     {&HttpCall::cancel_instance, Traffic::write}},
    {{"/nacos/v3/client/ns/instance/list", Method::get, Role::read}, {&HttpCall::list_instances}},
    {{"/nacos/v3/admin/ns/instance", Method::get, Role::read}, {&HttpCall::read_instance}},
    {{"/nacos/v3/admin/ns/instance", Method::post, Role::register_}, {&HttpCall::register_instance, Traffic::write}},
    {{"/nacos/v3/admin/ns/instance", Method::put, Role::register_or_operate},
     {&HttpCall::replace_mark, Traffic::write}},
    {{"/nacos/v3/admin/ns/instance", Method::delete_, Role::register_or_operate},
     {&HttpCall::cancel_instance, Traffic::write}},
    {{"/nacos/v3/admin/ns/instance/partial", Method::put, Role::register_or_operate},
     {&HttpCall::patch_mark, Traffic::write}},
    {{"/nacos/v3/admin/ns/instance/metadata/batch", Method::put, Role::register_or_operate},
     {&HttpCall::add_metadata, Traffic::write}},
    {{"/nacos/v3/admin/ns/instance/metadata/batch", Method::delete_, Role::register_or_operate},
     {&HttpCall::remove_metadata, Traffic::write}},
    {{"/nacos/v3/admin/ns/instance/list", Method::get, Role::read}, {&HttpCall::list_all_instances}},
    {{"/nacos/v3/admin/ns/cluster", Method::put, Role::register_}, {&HttpCall::set_checker, Traffic::write}},
    {{"/nacos/v3/admin/ns/health/instance", Method::put, Role::register_or_operate},
     {&HttpCall::set_health, Traffic::write}},
    {{"/nacos/v3/admin/ns/service", Method::get, Role::read}, {&HttpCall::read_service}},
    {{"/nacos/v3/admin/ns/service", Method::post, Role::register_}, {&HttpCall::define_service, Traffic::write}},
    {{"/nacos/v3/admin/ns/service", Method::put, Role::register_}, {&HttpCall::define_service, Traffic::write}},
    {{"/nacos/v3/admin/ns/service", Method::delete_, Role::register_or_operate},
     {&HttpCall::remove_service, Traffic::write}},
    {{"/nacos/v3/admin/ns/service/list", Method::get, Role::read},
     {&HttpCall::list_catalog_services, Traffic::full_read}},
    {{"/nacos/v3/admin/ns/ops/metrics", Method::get, Role::open}, {&HttpCall::report_status}},
};

/// Those that are not about naming: the health of the node, logins and configuration.
constexpr Route<HttpAction> server_routes[] = {
    {{"/nacos", Method::get, Role::open}, {&HttpCall::report_readiness}},
    {{"/nacos/index.html", Method::get, Role::open}, {&HttpCall::report_readiness}},
    {{"/nacos/{version}/console/health/liveness", Method::get, Role::open}, {&HttpCall::report_liveness}},
    {{"/nacos/{version}/console/health/readiness", Method::get, Role::open}, {&HttpCall::report_readiness}},
    {{"/nacos/v3/admin/core/state/liveness", Method::get, Role::open}, {&HttpCall::report_liveness}},
    {{"/nacos/v3/admin/core/state/readiness", Method::get, Role::open}, {&HttpCall::report_readiness}},
    {{"/nacos/v1/auth/users/login", Method::get, Role::open}, {&HttpCall::log_in}},
    {{"/nacos/v1/auth/users/login", Method::post, Role::open}, {&HttpCall::log_in}},
    {{"/nacos/v1/auth/login", Method::get, Role::open}, {&HttpCall::log_in}},
    {{"/nacos/v1/auth/login", Method::post, Role::open}, {&HttpCall::log_in}},
    {{"/nacos/v3/auth/user/login", Method::get, Role::open}, {&HttpCall::log_in}},
    {{"/nacos/v3/auth/user/login", Method::post, Role::open}, {&HttpCall::log_in}},
    {{"/nacos/v1/cs/configs/listener", Method::post, Role::open}, {&HttpCall::listen_to_configuration}},
    {{"/nacos/{version}/cs/{rest...}", Method::get, Role::open}, {&HttpCall::refuse_configuration}},
    {{"/nacos/{version}/cs/{rest...}", Method::post, Role::open}, {&HttpCall::refuse_configuration}},
    {{"/nacos/{version}/cs/{rest...}", Method::delete_, Role::open}, {&HttpCall::refuse_configuration}},
    {{"/nacos/v3/client/cs/{rest...}", Method::get, Role::open}, {&HttpCall::refuse_configuration}},
    {{"/nacos/v3/admin/cs/{rest...}", Method::get, Role::open}, {&HttpCall::refuse_configuration}},
    {{"/nacos/v3/admin/cs/{rest...}", Method::post, Role::open}, {&HttpCall::refuse_configuration}},
    {{"/nacos/v3/admin/cs/{rest...}", Method::put, Role::open}, {&HttpCall::refuse_configuration}},
    {{"/nacos/v3/admin/cs/{rest...}", Method::delete_, Role::open}, {&HttpCall::refuse_configuration}},
};

/// None if the client may have used `Authorization`. Node's client sends its password with each request.
std::optional<std::string_view> token_of(const Request& request, const Parameters& parameters) {
  for (const std::string_view token :
       {parameters.text("password"), parameters.text("accessToken"), request.header("accessToken")})
    if (!token.empty()) return token;
  if (request.has_header("Authorization")) return std::nullopt;
  return std::string_view();
}

/// None if the path is not that of an API of Nacos.
std::optional<Edition> edition_of(const std::vector<std::string_view>& segments) {
  if (segments.empty() || segments[0] != "nacos") return std::nullopt;
  // Nacos has its console there, which the health checks of containers often fetch.
  if (segments.size() == 1 || (segments.size() == 2 && segments[1] == "index.html")) return Edition::v1;
  if (segments.size() < 3) return std::nullopt;
  if (segments[1] == "v1") return Edition::v1;
  if (segments[1] == "v2") return Edition::v2;
  if (segments[1] != "v3") return std::nullopt;
  return segments[2] == "client" ? Edition::v3_client : Edition::v3_admin;
}

/// What to use in place of the paths that contain these texts. The first match counts.
constexpr std::pair<std::string_view, std::string_view> replacements[] = {
    {"/actuator/health", "Use /nacos/v1/console/health/readiness."},
    {"/actuator", "Metrics are at /metrics on the main port."},
    {"/prometheus", "Set prometheus.http_sd = true, and give Prometheus /prometheus/targets on the main port."},
    {"/namespace", "A namespace need not be created. /nacos/v1/ns/service/names lists those that have services."},
    {"/subscribers", "Use `muster watchers`, or /v1/watchers on the main port."},
    {"/ns/client", "Use /v1/instances and /v1/watchers on the main port."},
    {"/switches", "The settings of a node are in its configuration file."},
    {"/core/cluster", "Use `muster nodes`, or /v1/peers on the main port."},
    {"/serverlist", "List the nodes, or a load balancer, in the client's serverAddr."},
    {"/server", "Use `muster nodes`, or /v1/peers on the main port."},
    {"/raft", "There is no leader. Use `muster nodes`, or /v1/peers on the main port."},
    {"/auth/", "Tokens replace users and roles: see `musterd token new`."},
    {"/cs/", "It stores no configuration, so send these requests to Nacos: see docs/guides/migrating-from-nacos.md."},
};

std::string advice_for(std::string_view path) {
  for (const auto& [part, advice] : replacements)
    if (path.find(part) != std::string_view::npos) return std::string(advice);
  return "docs/reference/nacos-api.md lists the routes that it has. Its console is at /ui/ on the main port.";
}

/// A script must not take this for a service that is missing.
wire::Failure unserved_route(const Request& request) {
  constexpr std::size_t shown_path_bytes = 200;
  return {wire::Code::not_implemented, "muster does not serve " + std::string(request.method_name) + ' ' +
                                           std::string(request.path().substr(0, shown_path_bytes)) + ". " +
                                           advice_for(request.path())};
}

Response wrong_method(Method method, const std::vector<std::string_view>& allowed, bool ready) {
  Response out = plain_text_error(405, "this path has only the methods " + allow_header(allowed));
  if (method == Method::options) out = nacos_response({}, {}, ready || !is_health_check(method, allowed) ? 204 : 503);
  out.add_header("Allow", allow_header(allowed));
  return out;
}

}  // namespace

Response plain_text_error(unsigned status, std::string_view detail, std::string_view) {
  Response out = nacos_response(nacos_text_type, std::string(detail), status);
  out.add_header("X-Content-Type-Options", "nosniff");
  return out;
}

Response text_response(std::string text) {
  return nacos_response(nacos_text_type, std::move(text));
}

Response json_response(std::string text, unsigned status) {
  return nacos_response(nacos_json_type, std::move(text), status);
}

Response result_response(Edition edition, std::string data) {
  return json_response(edition == Edition::v1 ? std::move(data) : std::string(wire::result_head) + data + '}');
}

Response failure_response(Naming& naming, Edition edition, const wire::Failure& failure) {
  if (failure.code != wire::Code::not_found) ++naming.counts.failures[failure.code];
  const unsigned status = failure.code == wire::Code::not_ready ? 503 : static_cast<unsigned>(failure.code);
  return edition == Edition::v1 ? plain_text_error(status, failure.message)
                                : json_response(wire::failed_result(failure), status);
}

Response cut_off_response() {
  Response out = plain_text_error(503, cut_off_reason);
  out.close = true;  // so a balancer of connections chooses again
  return out;
}

void HttpCall::report_liveness() {
  edition == Edition::v1 ? respond(text_response("OK")) : succeed(R"("ok")");
}

void HttpCall::report_readiness() {
  if (const auto failure = naming.check_ready()) return respond(plain_text_error(503, failure->message));
  report_liveness();
}

/// The password is a token, and serves as the access token. So every node accepts it, and none keeps a session.
void HttpCall::log_in() {
  // While anonymous clients may register, those with their old password may too. Some give up if their login fails.
  if (!naming.access.has_role(request, Role::register_, {})) {
    Standing standing;
    if (const auto problem = naming.access.describe(request, standing); problem && problem->type != "too-many-requests")
      return fail(forbidden_failure(*problem));
    if (standing.authenticated_by.empty())
      return fail({wire::Code::forbidden, "Send a token of muster as the password."});
  }
  std::string text;
  muster::v1::JsonWriter out(text);
  out.open_object().text("accessToken", request.token.value_or("")).count("tokenTtl", login_period_s);
  out.boolean("globalAdmin", false).text("username", parameters.text("username")).close_object();
  Response response = json_response(std::move(text));
  response.add_header("Cache-Control", "no-store");
  respond(std::move(response));
}

void HttpCall::refuse_configuration() {
  const std::string_view group = parameters.text(is_v3() ? "groupName" : "group");
  const ConfigurationRequest asked = configuration_request({std::string(parameters.text("dataId")), std::string(group)},
                                                           request.header("Client-AppName"));
  naming.on_configuration_request(request, asked);
  fail(configuration_failure(asked.kind));
}

void HttpCall::listen_to_configuration() {
  // The byte 1 ends each item, and the byte 2 separates its fields. The first item stands for all.
  std::string_view items = parameters.text("Listening-Configs");
  std::string_view fields = split_off(items, '\1');
  wire::ConfigurationId id;
  id.data_id = split_off(fields, '\2');
  id.group = split_off(fields, '\2');
  naming.on_configuration_request(request, configuration_request(id, request.header("Client-AppName")));
  if (request.header("Long-Pulling-Timeout-No-Hangup") == "true") return respond({});
  polls.hold(*responder);
}

void HttpApi::handle(const Request& request, Responder& responder) {
  const std::string_view path = request.path();
  const std::vector<std::string_view> segments = parse_target(path).value_or(Target{}).segments;
  const std::optional<Edition> named = edition_of(segments);
  if (!named)
    return responder.respond(plain_text_error(
        404,
        "muster serves the naming of Nacos under /nacos/v1, v2 and v3, and nothing at this path. " + advice_for(path)));
  auto found = find_route(nacos_routes, request.method, segments);
  if (found.route == nullptr && found.allowed.empty()) found = find_route(server_routes, request.method, segments);
  const std::string_view area = segments.size() > 2 ? segments[2] : "";
  const bool lacks_client_or_admin = area == "ns" && segments[1] == "v3";
  if (lacks_client_or_admin || (found.route == nullptr && found.allowed.empty()))
    return responder.respond(failure_response(naming_, *named, unserved_route(request)));
  if (found.route == nullptr)
    return responder.respond(wrong_method(request.method, found.allowed, naming_.registry.ready()));
  // Logins and refusals of configuration have no envelope.
  const Edition edition = area == "auth" || area == "cs" ? Edition::v1 : *named;
  std::string storage;
  const auto form = body_of(request, naming_.settings.body_bytes_max, storage);
  if (const auto* error = std::get_if<BodyError>(&form)) {
    if (*error == BodyError::too_large) naming_.access.note_refused_head(request, inflated_body_refusal());
    return responder.respond(
        failure_response(naming_, edition,
                         {wire::Code::invalid, "the body must be plain or gzip, and within http.inflated_body_bytes"}));
  }
  const std::string_view query = request.target.substr(std::min(path.size() + 1, request.target.size()));
  HttpCall call{{request, &responder},
                naming_,
                polls_,
                lapsed_,
                edition,
                Parameters(query, std::get<std::string_view>(form), edition != Edition::v1)};
  // Nacos ignores a JSON body beside a complete query.
  if (std::get<std::string_view>(form).starts_with('{') && path.find("/cs/") == std::string_view::npos &&
      call.parameters.text("serviceName").empty() && call.parameters.text("password").empty())
    return call.fail({wire::Code::invalid, "send the parameters in the query or as a form (a=1&b=2), not as JSON"});
  call.request.token = token_of(request, call.parameters);
  if (const auto failure = naming_.admit(call.request, found.route->role, found.route->handler.traffic))
    return call.fail(*failure);
  (call.*found.route->handler.run)();
}

}  // namespace muster::api::nacos
