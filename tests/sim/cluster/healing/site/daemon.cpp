#include "tests/sim/cluster/healing/site/daemon.hpp"

#include <algorithm>
#include <utility>

#include <protozero/pbf_writer.hpp>

#include "proto/nacos/payload.hpp"
#include "server/api/apis.hpp"
#include "server/api/consul/consul_api.hpp"
#include "server/api/dns/dns_api.hpp"
#include "server/api/nacos/nacos_api.hpp"
#include "tests/sim/cluster/healing/site/machine_registry.hpp"

namespace muster::sim::healing {
namespace {

api::Apis::Settings api_settings(const Machine& machine, const ApiOptions& options, std::uint64_t seed) {
  api::Apis::Settings out;
  out.eureka.repair_period = options.repair_period;
  out.eureka.large_bytes_min = 1;
  out.eureka.seed = seed;
  out.native.checks_allow = machine.settings().checks.allow;
  if (const auto proxy = model::parse_ip_network(options.trusted_proxy)) out.filter.trusted_proxies = {*proxy};
  return out;
}

void give_tokens(api::Access& access, const ApiOptions& options) {
  if (options.roles_by_token.empty()) return;
  std::string file;
  for (const auto& [token, roles] : options.roles_by_token)
    file.append(token).append(" ").append(api::token_hash(token)).append(" ").append(roles).append("\n");
  api::AccessSettings settings;
  settings.anonymous.add("read");
  access.reconfigure(std::move(settings));
  access.set_tokens(std::make_shared<const api::Tokens>(std::get<api::Tokens>(api::Tokens::parse(file))));
}

/// The fields of Nacos's Payload have the numbers of its nacos_grpc_service.proto.
std::string grpc_message_of(const Call& call) {
  std::string header, metadata, body, out;
  protozero::pbf_writer(header).add_string(1, "accessToken");
  protozero::pbf_writer(header).add_string(2, call.token);
  protozero::pbf_writer(metadata).add_string(3, call.target);
  if (!call.token.empty()) protozero::pbf_writer(metadata).add_message(7, header);
  protozero::pbf_writer(body).add_bytes(2, call.body);
  protozero::pbf_writer(out).add_message(2, metadata);
  protozero::pbf_writer(out).add_message(3, body);
  return out;
}

api::Method method_named(const std::string& name) {
  using enum api::Method;
  return name == "GET" ? get : name == "PUT" ? put : name == "POST" ? post : name == "PATCH" ? patch : delete_;
}

}  // namespace

struct Daemon::Parts {
  Parts(Machine& host, Schedule& schedule, const ApiOptions& options, std::uint64_t seed, Machine::Check run_check)
      : machine(host),
        check(std::move(run_check)),
        registry(host, schedule),
        apis(registry, registry, access, api_settings(host, options, seed), {}) {
    give_tokens(access, options);
  }

  void try_port(const std::string& host, std::uint16_t port,
                const std::function<void(const model::CheckResult&)>& done) {
    registry.after(1ms, [done, result = check({{}, host, host, port})] { done(result); });
  }

  Machine& machine;
  Machine::Check check;
  MachineRegistry registry;
  api::Access access{{}, {.now = [this] { return registry.monotonic(); }}};
  api::Apis apis;
  api::consul::ConsulApi consul{registry,         registry,        access,
                                apis.watch_hub(), apis.new_slot(), std::bind_front(&Parts::try_port, this)};
  api::nacos::NacosApi nacos{registry,
                             registry,
                             access,
                             apis.send_away(),
                             apis.watch_hub().schedule,
                             {apis.new_slot(), apis.new_slot()},
                             {.shared = {}, .instance = {}, .allows_checks = true},
                             [](const std::string&) {}};
  api::dns::DnsApi dns{registry, registry, apis.new_slot(), {.allow = machine.settings().checks.allow, .services = {}}};
  api::Handler& consul_port = apis.mount("consul", {}, consul);
  api::Handler& nacos_port = apis.mount("nacos", {}, nacos.http());
  bool isolated = false;
};

class Daemon::Session final : api::Responder, api::ResponseStream, api::grpc::Channel {
 public:
  Session(Parts& parts, core::Caller caller, Send send)
      : parts_(parts), caller_(std::make_shared<const core::Caller>(std::move(caller))), send_(std::move(send)) {}

  void receive(const Call& call) {
    if (!send_) return;
    call_ = call;
    call.port == Port::grpc ? receive_grpc() : call.port == Port::dns ? receive_dns(false) : receive_http();
  }

  void end(bool by_client) {
    if (!send_) return;
    std::exchange(send_, nullptr)({.closes = true});
    if (waiting_ != nullptr) std::exchange(waiting_, nullptr)->on_client_gone();
    grpc_.reset();
    parts_.registry.after(0s, [&machine = parts_.machine, number = caller_->connection, by_client] {
      if (machine.node().follows(number)) machine.deliver(core::ConnectionClosed{number, by_client});
    });
    caller_.reset();
    if (!owes_response_) request_ = {}, connection_ = {};
  }

 private:
  void receive_http() {
    headers_.clear();
    if (!call_.token.empty()) call_.headers.emplace_back("Authorization", "Bearer " + call_.token);
    for (const auto& [name, value] : call_.headers) headers_.push_back({name, value});
    request_ = {method_named(call_.method), call_.method, call_.target, headers_, call_.body, caller_, &connection_};
    owes_response_ = true;
    api::Handler& other = call_.port == Port::consul ? parts_.consul_port : parts_.nacos_port;
    (call_.port == Port::main ? parts_.apis.handler() : other).handle(request_, *this);
  }

  void receive_grpc() {
    constexpr api::grpc::CallId stream = 1;
    if (!grpc_) grpc_ = parts_.nacos.grpc_service().connect(*this);
    const std::string message = grpc_message_of(call_);
    call_.method == "CALL" ? grpc_->on_call(stream + ++calls_, message) : grpc_->on_message(stream, message);
  }

  void receive_dns(bool has_waited) {
    const auto client = caller_ ? model::parse_ip_address(caller_->address) : std::nullopt;
    if (!client) return;
    std::string out(dns::udp_bytes_max, '\0');
    const std::size_t size = parts_.dns.respond(call_.body, *client, api::dns::Transport::udp, out, has_waited);
    if (size == api::dns::DnsApi::later) return parts_.dns.when_ready([this] { receive_dns(true); });
    reply({200, out.substr(0, size)});
  }

  void reply(Reply message) {
    if (send_) send_(std::move(message));
  }

  void reply_grpc(api::grpc::Message message, bool is_part) {
    if (const auto payload = nacos::read_payload(message.text.append(message.shared.bytes)))
      reply({payload->type == "ErrorResponse" ? 500U : 200U, std::string(payload->body), std::string(payload->type),
             is_part});
  }

  void respond(api::Response response) override {
    waiting_ = nullptr;
    owes_response_ = false;
    for (const api::SharedBytes& part : response.shared) response.text += part.bytes;
    reply({response.status, std::move(response.text), std::move(response.header_lines), false, response.close});
    if (response.close) close();
  }
  bool wait(api::LongRequest& request) override {
    if (send_) waiting_ = &request;
    return waiting_ != nullptr;
  }
  api::ResponseStream* open_stream(api::Response head, api::LongRequest& request) override {
    reply({head.status, {}, std::move(head.header_lines)});
    return wait(request) ? this : nullptr;
  }
  bool write(std::shared_ptr<const void>, std::span<const std::string_view> pieces) override {
    Reply part{.status = 200, .is_part = true};
    for (const std::string_view piece : pieces) part.body += piece;
    reply(std::move(part));
    return true;
  }
  void finish() override { waiting_ = nullptr, close(); }

  const core::CallerPtr& caller() const override { return caller_; }
  api::Connection& connection() override { return connection_; }
  void respond(api::grpc::CallId, api::grpc::Message message) override { reply_grpc(std::move(message), false); }
  bool send(api::grpc::CallId, api::grpc::Message message) override {
    return reply_grpc(std::move(message), true), true;
  }
  void finish(api::grpc::CallId, api::grpc::Status, std::string_view) override { close(); }
  void close() override {
    parts_.registry.after(0s, [this] { end(/*by_client=*/false); });
  }

  Parts& parts_;
  core::CallerPtr caller_;
  Send send_;  ///< null once the connection has ended
  api::Connection connection_;
  Call call_;
  std::vector<api::Header> headers_;
  api::Request request_;
  bool owes_response_ = false;
  api::LongRequest* waiting_ = nullptr;
  std::unique_ptr<api::grpc::Client> grpc_;
  api::grpc::CallId calls_ = 0;
};

Daemon::Daemon(Machine& machine, Schedule& schedule, const ApiOptions& options, std::uint64_t seed,
               Machine::Check check)
    : parts_(std::make_unique<Parts>(machine, schedule, options, seed, std::move(check))) {}

Daemon::~Daemon() {
  parts_->registry.stop();
  for (const auto& session : sessions_) session->end(/*by_client=*/false);
  parts_.reset();
}

std::uint64_t Daemon::accept(const std::string& address, Send send) {
  const core::Caller caller{.address = address, .connection = sessions_.size() + 1};
  sessions_.push_back(std::make_unique<Session>(*parts_, caller, std::move(send)));
  return caller.connection;
}

void Daemon::receive(std::uint64_t connection, const Call& call) {
  sessions_.at(connection - 1)->receive(call);
}

void Daemon::close(std::uint64_t connection) {
  sessions_.at(connection - 1)->end(/*by_client=*/true);
}

void Daemon::overload(Time length) {
  Machine& machine = parts_->machine;
  parts_->registry.after(0s, [&machine] { machine.deliver(core::Backlog{true}); });
  parts_->registry.after(length, [&machine] { machine.deliver(core::Backlog{false}); });
}

void Daemon::update(std::size_t running_peers) {
  Machine& machine = parts_->machine;
  api::Apis& apis = parts_->apis;
  apis.set_refilling(machine.node().completeness() != core::Completeness::complete);
  const bool isolated = machine.node().gauges().announces_isolation;
  if (std::exchange(parts_->isolated, isolated) != isolated) apis.set_isolated(isolated);
  if (!isolated) return apis.send_away().set({});
  std::size_t silent = running_peers;
  for (const core::PeerView& peer : machine.node().peers(machine.now()))
    if (peer.reachable && silent > 0) --silent;
  apis.send_away().set({.isolated = true, .peers = machine.settings().peers, .silent = silent});
}

}  // namespace muster::sim::healing
