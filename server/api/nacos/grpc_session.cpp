#include "server/api/nacos/grpc_session.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "proto/nacos/read.hpp"
#include "server/api/nacos/app_name.hpp"
#include "server/api/nacos/configuration.hpp"

namespace muster::api::nacos {
namespace {

/// As in Nacos. An idle client sends a health check every 5 to 10 s.
constexpr std::chrono::seconds client_silence_max{20};
constexpr std::chrono::seconds time_to_log_in{60};
constexpr std::size_t shown_type_bytes = 100;
constexpr std::string_view error_response = "ErrorResponse";
constexpr std::string_view deregistration = "deregisterInstance";
constexpr std::string_view batch_registration = "batchRegisterInstance";

core::CallerPtr connected_caller(const core::Caller& caller) {
  auto out = std::make_shared<core::Caller>(caller);
  out->keeps_connection = true;
  return out;
}

/// After an ErrorResponse, clients try again. After an error in the request's own response type, they fail at once.
bool is_worth_repeating(wire::Code code) {
  return code == wire::Code::not_ready || code == wire::Code::no_setup || code == wire::Code::server_error ||
         code == wire::Code::unknown_type || code == wire::Code::unreadable;
}

wire::Failure no_setup_failure(wire::Code code) {
  return {code, "This connection has had no ConnectionSetupRequest. A balancer must pass on whole TCP connections."};
}

}  // namespace

struct GrpcSession::Call {
  Reply reply;
  Request request;
  wire::Body body;
  const wire::Payload* payload = nullptr;
};

struct GrpcSession::CallType {
  std::string_view path;  ///< for the audit log: a slash and the type of the request
  std::string_view response;
  /// None for the requests that belong to connecting. They carry no token, and need no setup.
  std::optional<Role> role;
  Traffic traffic;
  void (GrpcSession::*handler)(Call&);
};

const GrpcSession::CallType* GrpcSession::find_type(std::string_view name) {
  using C = GrpcSession;
  constexpr Traffic read = Traffic::read, write = Traffic::write;
  static constexpr std::array<CallType, 12> types{{
      {"/InstanceRequest", "InstanceResponse", Role::register_, write, &C::write_instance},
      {"/ServiceQueryRequest", "QueryServiceResponse", Role::read, read, &C::query_service},
      {"/HealthCheckRequest", "HealthCheckResponse", std::nullopt, read, &C::check_health},
      {"/SubscribeServiceRequest", "SubscribeServiceResponse", Role::read, read, &C::subscribe},
      {"/BatchInstanceRequest", "BatchInstanceResponse", Role::register_, write, &C::write_batch},
      {"/ServiceListRequest", "ServiceListResponse", Role::read, Traffic::full_read, &C::list_services},
      {"/ServerCheckRequest", "ServerCheckResponse", std::nullopt, read, &C::check_server},
      {"/PersistentInstanceRequest", "InstanceResponse", Role::register_, write, &C::write_persistent},
      {"/ConfigQueryRequest", "ConfigQueryResponse", Role::open, read, &C::refuse_configuration},
      {"/ConfigPublishRequest", "ConfigPublishResponse", Role::open, write, &C::refuse_configuration},
      {"/ConfigRemoveRequest", "ConfigRemoveResponse", Role::open, write, &C::refuse_configuration},
      {"/ConfigBatchListenRequest", "ConfigChangeBatchListenResponse", Role::open, read, &C::listen_to_configuration},
  }};
  const auto* found = std::ranges::find_if(types, [&](const CallType& type) { return type.path.substr(1) == name; });
  return found == types.end() ? nullptr : found;
}

GrpcSession::GrpcSession(Naming& naming, PushSchedule& schedule, grpc::Channel& channel)
    : naming_(naming),
      channel_(channel),
      caller_(connected_caller(*channel.caller())),
      registrations_(naming, [this] { subscriber_.ask_for_life(); }),
      subscriber_(naming, schedule, channel, registrations_),
      connected_at_(naming.registry.monotonic()),
      stay_(naming.send_away.stay_of_connection(client(), connected_at_)),
      heard_at_(connected_at_) {
  ++naming_.counts.connections;
  // Renews nothing. The crash detector must also know the connections without instances, to recognize a balancer.
  naming_.registry.execute(caller_, core::RenewMany{}, [](const core::Outcome&) {});
}

GrpcSession::~GrpcSession() {
  --naming_.counts.connections;
}

// --- the connection

void GrpcSession::heard() {
  heard_at_ = naming_.registry.monotonic();
  asked_for_life_ = false;
  if (registrations_.has_lost()) registrations_.restore();
}

/// The question comes a whole tick before the end, so a node that was stopped first reads what has arrived meanwhile.
std::size_t GrpcSession::tick() {
  if (closed_) return 0;
  if (asked_for_life_) return close(), 0;
  const core::Monotonic now = naming_.registry.monotonic();
  asked_for_life_ = now - heard_at_ >= client_silence_max;
  const std::size_t renewals = registrations_.renew();
  // A ConnectResetRequest would not do: Go's client stays with a node that passes its health check.
  core::SendAway& rule = naming_.send_away;
  if (rule.active() && used_since_ && rule.closes_connection(client(), stay_, now - *used_since_, now))
    return close(), renewals;
  if (asked_for_life_ || registrations_.has_lost()) subscriber_.ask_for_life();
  subscriber_.repeat_unconfirmed();
  subscriber_.catch_up_after_refill();
  return renewals;
}

bool GrpcSession::is_stranger() {
  if (closed_ || naming_.registry.monotonic() - connected_at_ < time_to_log_in || !registrations_.empty()) return false;
  Request request;
  request.connection = &channel_.connection();
  return !naming_.access.has_role(request, Role::read, {}) && !naming_.access.has_role(request, Role::register_, {});
}

void GrpcSession::close() {
  closed_ = true;
  registrations_.release();
  subscriber_.clear();
  channel_.close();
}

/// The client connects again, and learns from its next requests what it may no longer do.
void GrpcSession::on_access_changed() {
  Connection& connection = channel_.connection();
  if (!subscriber_.is_allowed(connection) || !registrations_.are_allowed(connection)) close();
}

void GrpcSession::on_message(grpc::CallId stream, std::string_view message) {
  heard();
  const auto payload = wire::read_payload(message);
  const auto read = payload ? wire::read_body(payload->body, naming_.settings.depth_max)
                            : wire::Failure{wire::Code::unreadable, "the message is not a Payload of Nacos"};
  if (const auto* failure = std::get_if<wire::Failure>(&read)) {
    ++naming_.counts.failures[failure->code];
    channel_.finish(stream, grpc::Status::invalid_argument, failure->message);
    if (subscriber_.remove_stream(stream)) close();  // Python's client would not notice the end of the stream
  } else if (payload->type == "NotifySubscriberResponse") {
    subscriber_.confirm(std::get<wire::Body>(read).request_id);
  } else if (payload->type == "ConnectionSetupRequest") {
    subscriber_.add_stream(stream, std::get<wire::Body>(read));
  }
}

void GrpcSession::on_stream_ended(grpc::CallId stream) {
  if (!subscriber_.remove_stream(stream)) return;
  if (subscriber_.has_stream()) return subscriber_.on_writable();  // that stream may have held up the others
  subscriber_.clear();
  registrations_.release();
}

// --- calls

void GrpcSession::on_call(grpc::CallId id, std::string_view message) {
  heard();
  const auto payload = wire::read_payload(message);
  const CallType* const type = payload ? find_type(payload->type) : nullptr;
  ++naming_.counts.requests[type != nullptr ? type->path.substr(1) : "other"];
  if (!payload) return fail({id}, {wire::Code::unreadable, "the message is not a Payload of Nacos"});
  Call call;
  call.payload = &*payload;
  const std::optional<wire::Failure> refused = admit(type, *payload, call.request);
  const bool admitted = type != nullptr && !refused;
  wire::WantedHosts wanted;
  if (admitted) {
    wanted.instance = type->handler == &GrpcSession::write_instance || type->handler == &GrpcSession::write_persistent;
    // One more than allowed, so that the batch is refused and not cut.
    if (type->handler == &GrpcSession::write_batch)
      wanted.instances_max = naming_.settings.connection_instances_max + 1;
  }
  auto read = wire::read_body(payload->body, naming_.settings.depth_max, wanted);
  if (const auto* unreadable = std::get_if<wire::Failure>(&read))
    return fail({id}, type == nullptr ? *refused : *unreadable);
  call.body = std::get<wire::Body>(std::move(read));
  call.reply = {id, type == nullptr ? error_response : type->response, std::move(call.body.request_id)};
  if (!admitted) return fail(call.reply, *refused);
  if (!used_since_ && type->role.value_or(Role::open) != Role::open) used_since_ = heard_at_;
  (this->*type->handler)(call);
}

/// Fills `request`. A null `type` is an unknown one.
std::optional<wire::Failure> GrpcSession::admit(const CallType* type, const wire::Payload& payload, Request& request) {
  if (type == nullptr)
    return wire::Failure{wire::Code::unknown_type,
                         "muster serves only the naming of Nacos, and has no request of the type " +
                             std::string(payload.type.substr(0, shown_type_bytes)) +
                             ". Keep Nacos for configuration and locks, and subscribe to services by their names."};
  if (payload.has_too_many_headers())
    return wire::Failure{wire::Code::invalid,
                         "a message may have at most " + std::to_string(wire::payload_headers_max) + " headers"};
  request.method = type->traffic == Traffic::write ? Method::post : Method::get;
  request.method_name = "gRPC";
  request.target = type->path;
  request.caller = caller_;
  request.connection = &channel_.connection();
  request.token = payload.header("accessToken");
  if (!type->role) return std::nullopt;
  if (!subscriber_.has_stream()) return no_setup_failure(wire::Code::no_setup);
  return naming_.admit(request, *type->role, type->traffic);
}

/// `fields` are JSON members, each with a comma before it.
void GrpcSession::succeed(const Reply& reply, std::string_view fields) {
  std::string text;
  text.reserve(128 + fields.size());
  muster::v1::JsonWriter out(text);
  wire::open_response(out, reply.request_id);
  text.append(fields).push_back('}');
  channel_.respond(reply.id, {wire::write_payload(reply.type, text)});
}

void GrpcSession::fail(const Reply& reply, const wire::Failure& failure) {
  ++naming_.counts.failures[failure.code];
  std::string text;
  muster::v1::JsonWriter out(text);
  wire::open_response(out, reply.request_id, &failure);
  out.close_object();
  channel_.respond(reply.id,
                   {wire::write_payload(is_worth_repeating(failure.code) ? error_response : reply.type, text)});
}

/// Refuses while the node waits for its peers, so the client tries another node. Accepts while it waits for clients.
void GrpcSession::check_server(Call& call) {
  if (naming_.registry.core().state() != core::NodeState::warming)
    if (const auto failure = naming_.check_ready()) return fail(call.reply, *failure);
  succeed(call.reply,
          R"(,"supportAbilityNegotiation":true,"connectionId":")" + std::to_string(caller_->connection) + '"');
}

/// Python's client takes Code::no_setup for a passed check, and would stay unregistered.
void GrpcSession::check_health(Call& call) {
  if (subscriber_.has_stream()) return succeed(call.reply);
  // gRPC has connected again without the client's knowledge: after a restart, or because this node has sent it away.
  if (naming_.send_away.sent_away() == 0) naming_.earlier_readers.note_data_loss(*caller_);
  const bool again = std::exchange(checked_without_setup_, true);
  fail(call.reply, no_setup_failure(again ? wire::Code::server_error : wire::Code::no_setup));
}

void GrpcSession::write_instance(Call& call) {
  if (call.body.type == deregistration) return replace_hosts(call, R"(,"type":"deregisterInstance")");
  if (call.body.type != "registerInstance")
    return fail(call.reply, {wire::Code::invalid, "type must be registerInstance or deregisterInstance"});
  if (call.body.hosts.size() != 1) return fail(call.reply, {wire::Code::invalid, "the request needs one instance"});
  replace_hosts(call, R"(,"type":"registerInstance")");
}

void GrpcSession::write_persistent(Call& call) {
  if (!naming_.settings.allows_checks && call.body.type != deregistration) {
    const auto service = wire::service_name(call.body.names, naming_.settings.shared, naming_.settings.instance);
    core::Key key;
    if (const auto* name = std::get_if<wire::ServiceName>(&service)) key.service = name->key;
    if (!call.body.hosts.empty()) key.id = wire::instance_id(call.body.hosts.front());
    return fail(call.reply, naming_.refuse_persistent(call.request, key));
  }
  if (call.body.hosts.size() != 1) return fail(call.reply, {wire::Code::invalid, "the request needs one instance"});
  call.body.hosts.front().ephemeral = false;
  write_instance(call);
}

void GrpcSession::write_batch(Call& call) {
  if (call.body.type != batch_registration)
    return fail(call.reply, {wire::Code::invalid, "type must be batchRegisterInstance"});
  replace_hosts(call, R"(,"type":"batchRegisterInstance")");
}

/// `fields` is of static lifetime.
void GrpcSession::replace_hosts(Call& call, std::string_view fields) {
  const auto service = naming_.service_to_write(call.request, Role::register_, call.body.names);
  if (const auto* failure = std::get_if<wire::Failure>(&service)) return fail(call.reply, *failure);
  const auto& name = std::get<wire::ServiceName>(service);
  auto done = [self = weak(), reply = std::move(call.reply), fields](const std::optional<wire::Failure>& failure) {
    if (const auto session = self.lock()) failure ? session->fail(reply, *failure) : session->succeed(reply, fields);
  };
  std::vector<wire::Host>& hosts = call.body.hosts;
  // Nacos ignores the instance in the deregistration of an ephemeral one, so clients need not fill it in.
  const bool leaves_own =
      call.body.type == deregistration && call.request.target == "/InstanceRequest" && registrations_.has(name);
  if (hosts.size() == 1 && !hosts.front().ephemeral && call.body.type != batch_registration && !leaves_own) {
    if (call.body.type == deregistration) return naming_.cancel_program(caller_, name, hosts.front(), std::move(done));
    return naming_.register_program(call.request, name, hosts.front(), std::move(done));
  }
  channel_.connection().renews = true;
  if (call.body.type != deregistration)
    return registrations_.replace(call.request, name, std::move(hosts), std::move(done));
  registrations_.deregister(call.request, name, hosts.empty() ? wire::Host() : std::move(hosts.front()),
                            std::move(done));
}

void GrpcSession::send_list(const Reply& reply, const ListQuery& query, std::int64_t time_ms) {
  if (const auto failure = naming_.check_ready()) return fail(reply, *failure);
  std::string text;
  text.reserve(320);
  muster::v1::JsonWriter out(text);
  wire::open_response(out, reply.request_id);
  out.key("serviceInfo");
  wire::open_service_info(out, query.names.service, query.names.group, query.clusters, time_ms);
  naming_.lists.read_hosts(query, [self = weak(), reply, head = std::move(text)](const ListResult& result) {
    const auto session = self.lock();
    if (!session) return;
    if (!result.list) return session->fail(reply, too_many_lists());
    session->channel_.respond(reply.id, message_with_hosts(reply.type, head, result.as<HostList>()));
  });
}

/// A node that is not ready responds with an error, but keeps the subscription: Go's client does not repeat it.
void GrpcSession::subscribe(Call& call) {
  const auto read = naming_.list_query(call.request, std::move(call.body.names), std::move(call.body.clusters), false);
  if (const auto* failure = std::get_if<wire::Failure>(&read)) return fail(call.reply, *failure);
  const auto& query = std::get<ListQuery>(read);
  if (!call.body.subscribe) {
    subscriber_.unsubscribe(query);
    return send_list(call.reply, query, subscriber_.next_time());
  }
  subscriber_.set_app(service_of_app(call.payload->header("app"), query.service.key));
  const auto time_ms = subscriber_.subscribe(query, call.request.caller);
  if (const auto* failure = std::get_if<wire::Failure>(&time_ms)) return fail(call.reply, *failure);
  send_list(call.reply, query, std::get<std::int64_t>(time_ms));
}

void GrpcSession::query_service(Call& call) {
  const auto read = naming_.list_query(call.request, std::move(call.body.names), std::move(call.body.clusters),
                                       call.body.healthy_only);
  if (const auto* failure = std::get_if<wire::Failure>(&read)) return fail(call.reply, *failure);
  if (subscriber_.must_wait_for(std::get<ListQuery>(read))) return fail(call.reply, refilling_failure());
  send_list(call.reply, std::get<ListQuery>(read), subscriber_.next_time());
}

void GrpcSession::list_services(Call& call) {
  if (const auto failure = naming_.check_ready()) return fail(call.reply, *failure);
  auto done = [self = weak(), reply = std::move(call.reply)](const std::shared_ptr<const Report>& report) {
    const auto session = self.lock();
    if (!session) return;
    if (const auto* const failure = std::get_if<wire::Failure>(&report->json)) return session->fail(reply, *failure);
    const std::string_view object = std::get<std::string>(report->json);
    session->succeed(reply, std::string(",").append(object.substr(1, object.size() - 2)));
  };
  naming_.lists.report_on_services(
      only_readable(services_in_scope(wire::scope_prefix(call.body.names, naming_.settings.shared)),
                    call.request.readable()),
      Lists::page_of_names("serviceNames", call.body.page), std::move(done));
}

ConfigurationKind GrpcSession::note_configuration(const Call& call, const wire::ConfigurationId& id) {
  ConfigurationRequest asked = configuration_request(id, call.payload->header("Client-AppName"));
  asked.connection = weak();
  naming_.on_configuration_request(call.request, asked);
  return asked.kind;
}

void GrpcSession::refuse_configuration(Call& call) {
  const wire::ConfigurationId& id = call.body.configuration;
  const bool is_probe = id.group == "__check";  // Rust's client checks its connection in this way
  fail(call.reply, configuration_failure(is_probe ? ConfigurationKind::nacos : note_configuration(call, id)));
}

/// After an error, clients would listen again at once, without end.
void GrpcSession::listen_to_configuration(Call& call) {
  for (const wire::ConfigurationId& id : call.body.listened) note_configuration(call, id);
  succeed(call.reply, R"(,"changedConfigs":[])");
}

}  // namespace muster::api::nacos
