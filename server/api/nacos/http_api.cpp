#include "server/api/nacos/http_api.hpp"

#include <chrono>
#include <functional>
#include <utility>
#include <vector>

#include "proto/nacos/read.hpp"
#include "server/api/content.hpp"
#include "server/api/cut_off.hpp"
#include "server/api/exchange.hpp"
#include "server/api/nacos/parameters.hpp"
#include "server/api/routes.hpp"
#include "server/api/uri.hpp"
#include "server/core/status_rules.hpp"

namespace muster::api::nacos {
namespace {

constexpr std::string_view nacos_json_type = "application/json;charset=UTF-8";
constexpr std::string_view nacos_text_type = "text/plain;charset=UTF-8";
/// A token does not expire. This is how often clients log in again.
constexpr std::uint64_t login_period_s = 18'000;
constexpr unsigned beat_accepted = 10'200, beat_of_unknown = 20'404;

Response nacos_response(std::string_view type, std::string text, unsigned status = 200) {
  Response out;
  out.status = status;
  out.content_type = type;
  out.text = std::move(text);
  return out;
}

Response counted_failure(Naming& naming, const wire::Failure& failure) {
  ++naming.counts.failures[failure.code];
  return plain_text_error(failure.code == wire::Code::not_ready ? 503 : static_cast<unsigned>(failure.code),
                          failure.message);
}

Response cut_off_response() {
  Response out = plain_text_error(503, cut_off_reason);
  out.close = true;  // so a balancer of connections chooses again
  return out;
}

/// Java's client adopts the interval of the response.
Response beat_response(unsigned code, const core::EntryPtr& entry) {
  const std::uint64_t interval_s = entry ? entry->record.registration->lease.interval_s : 5;
  std::string text;
  muster::v1::JsonWriter out(text);
  out.open_object().count("code", code).count("clientBeatInterval", interval_s * 1000);
  out.boolean("lightBeatEnabled", true).close_object();
  return nacos_response(nacos_json_type, std::move(text));
}

/// The override ends with its instance. A drain would also keep out the next process at this address.
void add_status_command(const core::Entry& entry, bool enabled, std::vector<core::Command>& commands) {
  using core::Status;
  constexpr core::OverrideKind kind = core::OverrideKind::status;
  const core::Record& record = entry.record;
  const Status overridden = core::override_value(record).value_or(Status::up);
  if (!enabled)
    commands.emplace_back(core::SetOverride{.key = entry.key(), .value = Status::out_of_service, .kind = kind});
  else if (record.registration->reported == Status::out_of_service && !core::is_reported_status_replaced(record))
    commands.emplace_back(core::SetOverride{.key = entry.key(), .value = Status::up, .kind = kind});
  else if (overridden != Status::up && overridden != Status::down)
    commands.emplace_back(core::ClearOverride{.key = entry.key(), .kind = kind});
}

/// One request, with a function for each route.
struct HttpCall : Exchange {
  Naming& naming;
  HeldPolls& polls;
  Parameters parameters;

  void fail(const wire::Failure& failure) const { respond(counted_failure(naming, failure)); }

  /// Responds with the failure, if there is one. Otherwise returns the value.
  template <class Value>
  std::optional<Value> checked(wire::OrFailure<Value> read) const {
    const wire::Failure* failure = parameters.failure() ? &*parameters.failure() : std::get_if<wire::Failure>(&read);
    if (failure == nullptr) return std::get<Value>(std::move(read));
    fail(*failure);
    return std::nullopt;
  }

  std::optional<wire::ServiceName> service_to_write(Role role) const {
    return checked(naming.service_to_write(request, role, parameters.names()));
  }

  std::optional<core::Register> registration(const wire::ServiceName& service, wire::Host host) const {
    const model::LeaseRequest lease = wire::heartbeat_lease(host.metadata);
    auto command = checked(naming.registration(request, service, std::move(host)));
    if (command) command->lease = lease;
    return command;
  }

  std::optional<ListQuery> list_query() {
    const bool healthy_only = parameters.boolean("healthyOnly", false);
    if (const auto failure = naming.check_ready()) return fail(*failure), std::nullopt;
    return checked(naming.list_query(parameters.names(), std::string(parameters.text("clusters")), healthy_only));
  }

  Done respond_ok() const {
    return [&shared = naming, &to = *responder](const std::optional<wire::Failure>& failure) {
      to.respond(failure ? counted_failure(shared, *failure) : nacos_response(nacos_text_type, "ok"));
    };
  }

  void register_instance() {
    const auto service = service_to_write(Role::register_);
    if (!service) return;
    auto command = registration(*service, parameters.host(naming.settings.depth_max));
    if (!command) return;
    naming.registry.execute(request.caller, std::move(*command),
                            [done = respond_ok()](const core::Outcome& outcome) { done(write_failure(outcome)); });
  }

  /// Writes overrides, so that the next registration of the client does not undo it.
  void update_instance() {
    const wire::Host address = parameters.address_and_cluster();
    const wire::Update update{parameters.enabled(), parameters.weight(),
                              parameters.metadata(naming.settings.depth_max)};
    const auto service = service_to_write(Role::register_or_operate);
    if (!service) return;
    const std::vector<core::EntryPtr> entries = naming.lists.all_at(*service, address);
    if (entries.empty())
      return fail(naming.check_ready().value_or(wire::Failure{wire::Code::invalid, "the instance is not registered"}));
    std::vector<core::Command> commands;
    for (const core::EntryPtr& entry : entries) {
      auto changes =
          checked(wire::to_changes(update, *naming.lists.describe(*entry, *service), naming.settings.instance));
      if (!changes) return;
      if (!changes->empty()) commands.emplace_back(core::PatchMetadata{entry->key(), std::move(*changes)});
      if (update.enabled) add_status_command(*entry, *update.enabled, commands);
    }
    naming.execute_all(request.caller, std::move(commands), respond_ok());
  }

  void cancel_instance() {
    const wire::Host address = parameters.address_and_cluster();
    const auto service = service_to_write(Role::register_or_operate);
    if (!service) return;
    if (!address.ephemeral) return fail(naming.refuse_persistent(*request.caller));
    naming.cancel(request.caller, naming.lists.named_by(*service, address), respond_ok());
  }

  /// Node's client never registers again, so a heartbeat that describes an unknown instance registers it.
  void renew_instance() {
    const std::string_view beat = parameters.text("beat");
    auto host =
        checked(beat.empty() ? parameters.address_and_cluster() : wire::read_beat(beat, naming.settings.depth_max));
    const auto service = host ? service_to_write(Role::register_) : std::nullopt;
    if (!service) return;
    request.connection->renews = true;
    core::Key key{service->key, wire::instance_id(*host)};
    const core::EntryPtr known = naming.registry.core().instance(key).entry;
    const std::string_view spelling = known ? naming.lists.spelling(*known) : std::string_view();
    const bool of_other_service = !spelling.empty() && spelling != service->spelled;
    if (of_other_service && beat.empty()) return respond(beat_response(beat_of_unknown, nullptr));
    std::optional<core::SendAway::Client> client;
    if (naming.send_away.active() && known && !is_from_script(request))
      client = core::SendAway::client({request.caller->address, key.service, key.id});
    core::Command command = core::Renew{std::move(key)};
    if (!beat.empty() && (!known || of_other_service || known->visible == core::Status::unknown)) {
      auto again = registration(*service, std::move(*host));
      if (!again) return;
      command = std::move(*again);
    }
    naming.registry.execute(
        request.caller, std::move(command),
        [&shared = naming, &to = *responder, known, client](const core::Outcome& outcome) {
          if (const auto failure = write_failure(outcome)) return to.respond(counted_failure(shared, *failure));
          const bool accepted = core::executed(outcome.result);
          if (accepted && client) {
            const std::chrono::seconds interval{known->record.registration->lease.interval_s};
            if (shared.send_away.fails_roamer(*client, interval, std::nullopt, shared.registry.monotonic()))
              return to.respond(cut_off_response());
          }
          to.respond(beat_response(accepted ? beat_accepted : beat_of_unknown, known ? known : outcome.state.entry));
        });
  }

  void read_instance() {
    const wire::Host address = parameters.address_and_cluster();
    const auto query = list_query();
    if (!query) return;
    const std::vector<core::EntryPtr> entries = naming.lists.named_by(query->service, address);
    if (entries.empty()) return respond(plain_text_error(404, "the instance is not registered"));
    Response response = nacos_response(nacos_json_type, {});
    muster::v1::JsonWriter out(response.text);
    wire::write_host(out, *naming.lists.describe(*entries.front(), query->service), wire::grouped_name(query->names));
    respond(std::move(response));
  }

  /// A subscriber names a port for pushes. It polls, chooses any node each time, and keeps its list after a failure.
  bool sends_reader_away(const ListQuery& query, std::string_view hosts) const {
    core::SendAway& rule = naming.send_away;
    const core::Monotonic now = naming.registry.monotonic();
    const std::string_view push_port = parameters.text("udpPort");
    if (push_port.empty() || push_port == "0") return fails_list_read(rule, request, query.service.key, false, now);
    if (!rule.active() || is_from_script(request)) return false;
    const auto client = core::SendAway::client({request.caller->address, push_port, query.service.key, query.clusters});
    return rule.fails_roamer(client, std::chrono::milliseconds(wire::poll_period_ms),
                             std::hash<std::string_view>{}(hosts), now);
  }

  void list_instances() {
    const auto query = list_query();
    if (!query) return;
    const auto hosts = naming.lists.hosts(*query);
    if (sends_reader_away(*query, hosts->json)) return respond(cut_off_response());
    naming.on_poll(request, query->service.key);
    Response response = nacos_response(nacos_json_type, {});
    muster::v1::JsonWriter out(response.text);
    wire::open_service_info(out, wire::grouped_name(query->names), query->names.group, query->clusters,
                            naming.lists.next_time());
    // No message is around the info, so its brace is left out.
    response.shared.push_back({hosts, std::string_view(hosts->json).substr(0, hosts->json.size() - 1)});
    respond(std::move(response));
  }

  void list_services() {
    const auto page = checked<wire::Page>(parameters.page());
    if (!page) return;
    if (const auto failure = naming.check_ready()) return fail(*failure);
    std::string text;
    muster::v1::JsonWriter out(text);
    out.open_object();
    naming.lists.write_services(out, "doms", wire::scope_prefix(parameters.names(), naming.settings.shared), *page);
    out.close_object();
    respond(nacos_response(nacos_json_type, std::move(text)));
  }

  void report_status() {
    const bool ready = naming.registry.ready();
    respond(nacos_response(nacos_json_type, ready ? R"({"status":"UP"})" : R"({"status":"DOWN"})", ready ? 200 : 503));
  }

  void report_liveness() { respond(nacos_response(nacos_text_type, "OK")); }

  void report_readiness() {
    const auto failure = naming.check_ready();
    respond(failure ? plain_text_error(503, failure->message) : nacos_response(nacos_text_type, "OK"));
  }

  /// The password is a token, and serves as the access token. So every node accepts it, and none keeps a session.
  void log_in() {
    Standing standing;
    if (const auto problem = naming.access.describe(request, standing); problem && problem->type != "too-many-requests")
      return fail(forbidden_failure(*problem));
    if (standing.checked && standing.authenticated_by.empty())
      return fail({wire::Code::forbidden, "Send a token of muster as the password."});
    std::string text;
    muster::v1::JsonWriter out(text);
    out.open_object().text("accessToken", request.token.value_or("")).count("tokenTtl", login_period_s);
    out.boolean("globalAdmin", false).close_object();
    Response response = nacos_response(nacos_json_type, std::move(text));
    response.add_header("Cache-Control", "no-store");
    respond(std::move(response));
  }

  void refuse_configuration() { fail(naming.refuse_configuration(*request.caller)); }

  void listen_to_configuration() {
    naming.refuse_configuration(*request.caller);
    if (request.header("Long-Pulling-Timeout-No-Hangup") == "true") return respond({});
    polls.hold(*responder);
  }
};

struct HttpAction {
  void (HttpCall::*run)();
  Traffic traffic = Traffic::read;
};

constexpr Route<HttpAction> nacos_routes[] = {
    {{"/nacos/v1/ns/instance/beat", Method::put, Role::register_}, {&HttpCall::renew_instance, Traffic::heartbeat}},
    {{"/nacos/v1/ns/instance/list", Method::get, Role::read}, {&HttpCall::list_instances}},
    {{"/nacos/v1/ns/instance", Method::get, Role::read}, {&HttpCall::read_instance}},
    {{"/nacos/v1/ns/instance", Method::post, Role::register_}, {&HttpCall::register_instance, Traffic::write}},
    {{"/nacos/v1/ns/instance", Method::put, Role::register_or_operate}, {&HttpCall::update_instance, Traffic::write}},
    {{"/nacos/v1/ns/instance", Method::delete_, Role::register_or_operate},
     {&HttpCall::cancel_instance, Traffic::write}},
    {{"/nacos/v1/ns/service/list", Method::get, Role::read}, {&HttpCall::list_services, Traffic::full_read}},
    {{"/nacos/v1/ns/operator/metrics", Method::get, Role::open}, {&HttpCall::report_status}},
    {{"/nacos/v1/console/health/liveness", Method::get, Role::open}, {&HttpCall::report_liveness}},
    {{"/nacos/v1/console/health/readiness", Method::get, Role::open}, {&HttpCall::report_readiness}},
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
};

/// None if the client may have used `Authorization`. Node's client sends its password with each request.
std::optional<std::string_view> token_of(const Request& request, const Parameters& parameters) {
  for (const std::string_view token :
       {parameters.text("password"), parameters.text("accessToken"), request.header("accessToken")})
    if (!token.empty()) return token;
  if (request.has_header("Authorization")) return std::nullopt;
  return std::string_view();
}

Response without_route(Method method, const std::vector<std::string_view>& allowed, bool ready) {
  if (allowed.empty())
    return plain_text_error(404, "muster serves the naming of Nacos under /nacos/v1/ns, and has nothing at this path");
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

void HttpApi::handle(const Request& request, Responder& responder) {
  const std::string_view path = request.path();
  const auto found = find_route(nacos_routes, request.method, parse_target(path).value_or(Target{}).segments);
  if (found.route == nullptr)
    return responder.respond(without_route(request.method, found.allowed, naming_.registry.ready()));
  std::string storage;
  const auto form = body_of(request, naming_.settings.body_bytes_max, storage);
  if (!std::holds_alternative<std::string_view>(form))
    return responder.respond(counted_failure(
        naming_, {wire::Code::invalid, "the body must be plain or gzip, and within http.inflated_body_bytes"}));
  const std::string_view query = request.target.substr(std::min(path.size() + 1, request.target.size()));
  HttpCall call{{request, &responder}, naming_, polls_, Parameters(query, std::get<std::string_view>(form))};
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
