#include "tests/sim/cluster/callers/instance.hpp"

#include <memory>
#include <utility>

#include "tests/sim/apis.hpp"

namespace muster::sim::callers {
namespace {

constexpr int backoff_max = 10;

Api api_of(Manner manner) {
  return manner == Manner::muster ? Api::native : manner == Manner::eureka ? Api::eureka : Api::nacos;
}

model::NodeChoice node_choice_of(Api api) {
  if (api == Api::native) return model::NodeChoice::avoids_isolated;
  return api == Api::eureka ? model::NodeChoice::sticky : model::NodeChoice::any;
}

model::Check check_of(const InstanceOptions& options) {
  if (options.health == Health::ttl)
    return {.kind = model::CheckKind::ttl, .interval_s = options.lease.duration_s, .id = "ttl"};
  if (options.check) return *options.check;
  return {.kind = model::CheckKind::http, .interval_s = options.lease.interval_s, .timeout_s = 1, .path = "/"};
}

}  // namespace

Instance::Instance(Nodes& nodes, InstanceOptions options, Random random)
    : nodes_(nodes),
      options_(std::move(options)),
      key_{options_.service, std::to_string(options_.host.number)},
      random_(random),
      route_(nodes, options_.host, options_.manner, options_.order, random_.fork()) {
  route_.is_direct = !options_.behind_nat && options_.manner != Manner::proxied;
}

void Instance::start() {
  if (--kills_ > 0) return;
  if (!options_.registers_once) registered_ = false;
  dated_ms_ = SimClock().wall_ms(nodes_.now());
  act_after(1ms);
}

void Instance::kill() {
  ++kills_;
  route_.reset();
}

void Instance::freeze() {
  ++freezes_;
  route_.abandon();
}

void Instance::thaw() {
  if (--freezes_ == 0) act_after(1ms);
}

void Instance::leave() {
  ++kills_;
  route_.send([this](std::size_t node) { return response_of(node, ask(node, core::Cancel{key_})); },
              [this](bool) { route_.reset(); });
}

void Instance::act_after(Time delay) {
  nodes_.schedule().after(delay, [this, plan = ++plan_] {
    if (plan == plan_ && kills_ == 0 && freezes_ == 0) act();
  });
}

void Instance::act() {
  if (options_.service.empty() || (registered_ && options_.health == Health::check)) return;
  const auto request = [this, renews = registered_](std::size_t node) {
    if (renews && options_.health == Health::ttl) return pass_ttl(node);
    // A registration over gRPC belongs to its connection.
    const bool moved = options_.manner == Manner::nacos_grpc && route_.connection(node) != registered_over_;
    return renews && !moved ? renew(node) : enrol(node);
  };
  route_.send(request, [this, sent = nodes_.now()](bool served) {
    const bool timed_out = nodes_.now() - sent >= 5s;  // the least time limit of a Eureka client
    backoff_ = options_.backs_off && timed_out ? std::min(2 * backoff_, backoff_max) : 1;
    act_after(pause_after(served) * backoff_);
    if (!closes_idle_) return;
    nodes_.schedule().after(1s, [this, plan = plan_] {
      if (plan == plan_) route_.close_all();
    });
  });
}

Time Instance::pause_after(bool served) {
  const Time interval = std::chrono::seconds(options_.lease.interval_s);
  if (served && !registered_) return 1ms;
  if (options_.manner == Manner::muster) return interval * random_.between(70, 100) / (served ? 100 : 300);
  return served || options_.manner != Manner::nacos_grpc ? interval : 1s;
}

core::Register Instance::registration() const {
  const Api api = api_of(options_.manner);
  model::Instance instance;
  instance.host_name = instance.address = server().host().address();
  instance.port = {8080, true};
  if (options_.names_zone) instance.zone = "zone" + std::to_string(host().zone);
  if (options_.health != Health::lease) {
    instance.checks = {check_of(options_)};
    return {.key = key_, .payload = model::pack(instance), .new_incarnation = true};
  }
  instance.native = api != Api::eureka;
  instance.node_choice = node_choice_of(api);
  core::Register command;
  command.key = key_;
  command.payload = model::pack(instance);
  command.lease = {options_.lease.interval_s, options_.lease.duration_s};
  command.rules = registration_rules(api);
  command.new_incarnation = options_.manner == Manner::nacos_grpc;
  if (api == Api::native) command.incarnation = static_cast<core::Incarnation>(dated_ms_);
  if (api == Api::eureka) command.dirty_ms = dated_ms_;
  return command;
}

Response Instance::enrol(std::size_t node) {
  const Response response = response_of(node, ask(node, registration()));
  if (response == Response::failed) return response;
  registered_ = true;
  // A daemon stores such a registration before it replies. These nodes have no database, so a snapshot stands in.
  if (options_.server != nullptr && options_.health == Health::check) nodes_.machine(node).save();
  registered_over_ = route_.connection(node);
  return options_.manner == Manner::nacos_grpc && is_sent_away(node) ? Response::failed : response;
}

Response Instance::renew(std::size_t node) {
  const Api api = api_of(options_.manner);
  core::Renew command{.key = key_, .rules = renewal_rules(api)};
  if (api == Api::native) command.incarnation = static_cast<core::Incarnation>(dated_ms_);
  if (api == Api::eureka) command.dirty_ms = dated_ms_;
  const auto outcome = ask(node, std::move(command));
  const Response response = response_of(node, outcome);
  if (response == Response::failed) return response;
  using core::Result;
  registered_ = outcome->result != Result::unknown_instance && outcome->result != Result::client_is_newer &&
                outcome->result != Result::cancelled;
  if (!registered_ && api == Api::eureka) dated_ms_ = SimClock().wall_ms(nodes_.now());
  return registered_ && is_sent_away(node) ? Response::failed : response;
}

Response Instance::pass_ttl(std::size_t node) {
  const auto report = std::make_shared<const core::CheckReport>(core::CheckReport{check_of(options_).id});
  const auto outcome = ask(node, core::Renew{.key = key_, .report = report});
  if (outcome && outcome->result == core::Result::unknown_instance) registered_ = false;
  return response_of(node, outcome);
}

bool Instance::is_sent_away(std::size_t node) {
  if (options_.health != Health::lease) return false;
  Door& door = nodes_.door(node);
  const core::Monotonic now = nodes_.machine(node).now().monotonic;
  if (options_.manner == Manner::nacos_grpc) return door.closes(host().address(), route_.connection(node), now);
  if (options_.manner == Manner::nacos_http)
    return door.fails_roamer(host().address(), std::chrono::seconds(options_.lease.interval_s), now);
  return options_.manner == Manner::eureka && door.fails_renewal(host().address(), now);
}

std::optional<core::Outcome> Instance::ask(std::size_t node, core::Command command) {
  auto caller = std::make_shared<core::Caller>();
  const bool proxied = options_.manner == Manner::proxied;
  // The nodes know only every second proxy as one.
  caller->behind_proxy = proxied && host().number % 2 == 0;
  caller->address = options_.behind_nat || proxied ? "192.0.2.1" : host().address();
  caller->connection = route_.connection(node);
  caller->keeps_connection = options_.manner == Manner::nacos_grpc && options_.health == Health::lease;
  return nodes_.machine(node).ask(std::move(command), std::move(caller));
}

Response Instance::response_of(std::size_t node, const std::optional<core::Outcome>& outcome) {
  if (!outcome || outcome->result == core::Result::not_ready) return Response::failed;
  const bool leaves = options_.manner == Manner::muster && nodes_.machine(node).node().gauges().announces_isolation;
  return leaves ? Response::served_isolated : Response::served;
}

}  // namespace muster::sim::callers
