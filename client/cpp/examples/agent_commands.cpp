#include "client/cpp/examples/agent_commands.hpp"

#include <chrono>
#include <cmath>
#include <nlohmann/json.hpp>
#include <stdexcept>

namespace agent {

namespace {

constexpr int count_max = 10'000;

std::chrono::milliseconds milliseconds_in(const Json& arguments, const char* name) {
  return std::chrono::milliseconds(std::llround(arguments.at(name).get<double>()));
}

std::string lower(std::string text) {
  for (char& one : text) {
    if (one >= 'A' && one <= 'Z') one = static_cast<char>(one + ('a' - 'A'));
  }
  return text;
}

std::pair<std::string, std::string> key_of(const Json& arguments) {
  return {lower(arguments.at("service")), arguments.at("instance")};
}

muster::Status status_in(const Json& arguments) {
  const std::string text = arguments.at("status");
  const auto status = muster::status_of(text);
  if (!status) throw std::runtime_error(text + " is not a status; use UP, DOWN, STARTING, OUT_OF_SERVICE or UNKNOWN");
  return *status;
}

muster::Policy policy_in(const Json& arguments) {
  const std::map<std::string, muster::Policy> policies{
      {"automatic", muster::Policy::automatic}, {"round_robin", muster::Policy::round_robin},
      {"random", muster::Policy::random},       {"least_active", muster::Policy::least_active},
      {"adaptive", muster::Policy::adaptive},   {"consistent_hash", muster::Policy::consistent_hash}};
  const std::string name = arguments.value("policy", "round_robin");
  const auto found = policies.find(name);
  if (found == policies.end()) {
    throw std::runtime_error("there is no policy " + name.substr(0, 100) + "; see docs/clients/load-balancing.md");
  }
  return found->second;
}

int count_in(const Json& arguments) {
  const int count = arguments.value("count", 1);
  if (count < 1 || count > count_max) throw std::runtime_error("give a count from 1 to " + std::to_string(count_max));
  return count;
}

Json or_null(const std::string& text) {
  return text.empty() ? Json() : Json(text);
}

Json or_null(std::int64_t number) {
  return number == 0 ? Json() : Json(number);
}

Json shown(const muster::RegistrationInfo& info) {
  return {{"service", info.service},
          {"instance", info.id},
          {"state", to_text(info.state)},
          {"status", to_text(info.status)},
          {"acknowledged", info.acknowledged ? Json(to_text(*info.acknowledged)) : Json()},
          {"incarnation", or_null(info.incarnation)},
          {"address", or_null(info.address)},
          {"renewals", info.renewals},
          {"error", info.error ? Json(info.error->message) : Json()}};
}

Json shown(const muster::Endpoint& endpoint) {
  return {{"id", endpoint.id},
          {"status", to_text(endpoint.status)},
          {"address", or_null(endpoint.address)},
          {"port", or_null(std::int64_t{endpoint.port})},
          {"secure_port", or_null(std::int64_t{endpoint.secure_port})},
          {"weight", endpoint.weight},
          {"metadata", endpoint.metadata}};
}

Json set_clock(const Json& arguments) {
  clock_shift_ms = milliseconds_in(arguments, "shift_ms").count();
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return {{"now_ms", std::chrono::duration_cast<std::chrono::milliseconds>(now).count() + clock_shift_ms}};
}

}  // namespace

Json Commands::run(const std::string& command, const Json& arguments) {
  if (command == "hello") return {{"language", "cpp"}, {"version", muster::version}};
  if (command == "register") return register_instance(arguments);
  if (command == "registration") return shown(registration(arguments).info());
  if (command == "status") return set_status(arguments);
  if (command == "cancel") return cancel(arguments);
  if (command == "find") return find(arguments);
  if (command == "pick") return pick(arguments);
  if (command == "report") return report(arguments);
  if (command == "nodes") return nodes();
  if (command == "stats") return stats();
  if (command == "clock") return set_clock(arguments);
  if (command == "whoami") return whoami();
  if (command == "exit") return exit(arguments);
  throw std::runtime_error("there is no command " + command.substr(0, 100) +
                           "; see tests/functional/thin_clients/README.md");
}

muster::Service Commands::service(const Json& arguments) {
  return value_of(client_.service(arguments.at("service").get<std::string>()));
}

muster::Registration& Commands::registration(const Json& arguments) {
  const auto found = registrations_.find(key_of(arguments));
  if (found == registrations_.end()) throw std::runtime_error("this instance is not registered; register it first");
  return found->second;
}

Json Commands::register_instance(const Json& arguments) {
  muster::NewInstance instance;
  instance.service = arguments.at("service");
  instance.id = arguments.at("instance");
  instance.address = arguments.value("address", "");
  instance.zone = arguments.value("zone", "");
  instance.metadata = arguments.value("metadata", instance.metadata);
  instance.lease_interval = std::chrono::seconds(arguments.value("interval_s", 0));
  instance.lease_duration = std::chrono::seconds(arguments.value("duration_s", 0));
  if (arguments.contains("status")) instance.status = status_in(arguments);
  // Not as `port`, so that the tests can also send a wrong one.
  if (arguments.contains("port")) instance.fields = Json({{"port", arguments.at("port")}}).dump();
  auto registration = value_of(client_.register_instance(instance));
  const Json response = shown(registration.info());
  registrations_.insert_or_assign(key_of(arguments), std::move(registration));
  return response;
}

Json Commands::set_status(const Json& arguments) {
  muster::Registration& chosen = registration(arguments);
  chosen.set_status(status_in(arguments));
  return shown(chosen.info());
}

Json Commands::cancel(const Json& arguments) {
  muster::Registration& chosen = registration(arguments);
  const bool drains = arguments.contains("drain_ms");
  // The response shows whether it failed.
  (void)chosen.cancel(drains ? milliseconds_in(arguments, "drain_ms") : std::chrono::milliseconds(0));
  return shown(chosen.info());
}

Json Commands::find(const Json& arguments) {
  const muster::List list = value_of(service(arguments).find());
  Json instances = Json::array();
  for (const muster::Endpoint& one : list.endpoints()) instances.push_back(shown(one));
  return {{"service", list.service()},          {"source", to_text(list.source())},
          {"state", to_text(list.freshness())}, {"age_ms", list.age() ? Json(list.age()->count()) : Json()},
          {"preserved", list.preserved()},      {"instances", instances}};
}

Json Commands::pick(const Json& arguments) {
  muster::CallOptions options;
  const std::string key = arguments.value("key", "");
  options.policy = policy_in(arguments);
  if (arguments.contains("key")) options.key = key;
  options.secure = arguments.value("secure", false);
  const muster::Service chosen = service(arguments);
  Json picks = Json::array();
  for (int left = count_in(arguments); left > 0; --left) picks.push_back(value_of(chosen.pick(options)).id);
  return {{"picks", picks}};
}

Json Commands::report(const Json& arguments) {
  const std::string id = arguments.at("instance");
  const bool success = arguments.at("success");
  const muster::Service chosen = service(arguments);
  value_of(chosen.find());
  for (int left = count_in(arguments); left > 0; --left) {
    chosen.report(id, success ? muster::Outcome::success : muster::Outcome::network_error);
  }
  return {{"ejected", chosen.balancer().ejected()}};
}

Json Commands::nodes() {
  const muster::Nodes nodes = client_.nodes();
  Json quarantined = Json::object();
  for (const auto& [url, left] : nodes.quarantined) quarantined[url] = left.count();
  return {{"nodes", nodes.order},
          {"configured", nodes.configured},
          {"discovered", nodes.discovered},
          {"quarantined", quarantined},
          {"current", or_null(nodes.current)}};
}

Json Commands::stats() {
  const muster::Stats stats = client_.stats();
  return {{"requests", stats.requests},
          {"failures", stats.failures},
          {"polls", stats.polls},
          {"not_modified", stats.not_modified},
          {"renewals", stats.renewals},
          {"registrations", stats.registrations},
          {"streams", stats.streams},
          {"changes", stats.changes},
          {"watching", stats.watching},
          {"cache_writes", stats.cache_writes},
          {"cache_errors", stats.cache_errors},
          {"cache_ignored", stats.cache_ignored},
          {"last_error", or_null(stats.last_error)},
          {"last_cache_error", or_null(stats.last_cache_error)}};
}

Json Commands::whoami() {
  const muster::Address address = client_.address();
  return {{"address", or_null(address.ip)}, {"why", address.why}};
}

Json Commands::exit(const Json& arguments) {
  done_ = true;
  const auto closed =
      arguments.contains("drain_ms") ? client_.close(milliseconds_in(arguments, "drain_ms")) : client_.close();
  if (!closed) throw std::runtime_error(closed.error().message);
  return Json::object();
}

}  // namespace agent
