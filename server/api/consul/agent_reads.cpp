#include <algorithm>
#include <span>
#include <utility>

#include "proto/consul/mapping.hpp"
#include "proto/consul/write.hpp"
#include "proto/model/sorting.hpp"
#include "server/api/consul/listed.hpp"
#include "server/api/consul/reads.hpp"

// What a caller reads of its agent: its own host, or with `consul.shared_agent` all hosts.
namespace muster::api::consul {
namespace {

/// Programs compare it with the versions of Consul. The tests compare the responses with this one.
constexpr std::string_view consul_version = "1.7.3";
constexpr std::size_t hosts_in_log_max = 1000;

std::string_view worst_status(std::span<const wire::Listed> all) {
  std::string_view out = wire::passing;
  for (const wire::Listed& listed : all)
    for (const wire::Health& health : listed.health)
      if (out != wire::critical && health.status != wire::passing) out = health.status;
  return out;
}

/// Balancers read only the status of the response.
void respond_with_health(const Exchange& exchange, std::span<const wire::Listed> all, bool as_array,
                         std::string_view datacenter) {
  const std::string_view worst = worst_status(all);
  const unsigned status = worst == wire::passing ? 200 : worst == wire::warning ? 429 : 503;
  if (exchange.target.parameter("format") == "text" || exchange.request.header("Accept").starts_with("text/plain"))
    return exchange.respond(plain_error(status, worst));
  const auto write = [&](muster::v1::JsonWriter& out) {
    if (as_array) out.open_array();
    for (const wire::Listed& listed : all) {
      out.open_object().text("AggregatedStatus", worst_status({&listed, 1}));
      wire::write_service(out.key("Service"), listed.service, datacenter);
      out.key("Checks").open_array();
      for (const wire::Health& health : listed.health) wire::write_health(out, listed.service, health);
      out.close_array().close_object();
    }
    if (as_array) out.close_array();
  };
  exchange.respond_with_json(write, status);
}

}  // namespace

/// Programs take the agent's address for that of their own host.
void Reads::self(const Exchange& exchange) {
  const std::string& host = exchange.host;
  exchange.respond_with_json([&](auto& out) {
    out.open_object().key("Config").open_object().text("Datacenter", settings_.datacenter).text("NodeName", host);
    out.boolean("Server", false)
        .text("Version", consul_version)
        .text("MusterVersion", settings_.version)
        .close_object();
    out.key("Member").open_object().text("Name", host).text("Addr", host).close_object().close_object();
  });
}

std::vector<wire::Listed> Reads::own(const Exchange& exchange) const {
  std::vector<wire::Listed> out;
  for (const core::Key& key : agents_.own_keys(exchange))
    if (const core::EntryPtr entry = registry_.core().instance(key).entry) out.push_back(listed_of(*entry));
  // An object has each key once.
  model::stable_sort(out, [](const auto& a, const auto& b) { return a.service.id < b.service.id; });
  const auto same_id = [](const auto& a, const auto& b) { return a.service.id == b.service.id; };
  out.erase(std::unique(out.begin(), out.end(), same_id), out.end());
  return out;
}

/// An empty list with 200 tells nobody what is wrong. Tools that clean up ask all the time, so each host is logged
/// once.
void Reads::suggest_shared_agent(const Exchange& exchange, std::size_t own_count) {
  if (hosts_in_log_.contains(exchange.host) || registry_.registry()->size <= own_count) return;
  if (hosts_in_log_.size() == hosts_in_log_max) hosts_in_log_.clear();
  hosts_in_log_.insert(exchange.host);
  access_.warn(
      *exchange.request.caller, "only its own Consul services",
      "agent/services, agent/checks and agent/health show only what this host has registered. If it looks up other "
      "hosts that way, and no tool deregisters what it finds there, set consul.shared_agent = true");
}

/// Whoever names one service looks it up, and does not clean up.
void Reads::own_services(const Exchange& exchange) {
  Question question{Question::Kind::agent_services, {}};
  const auto filter = read_filter(exchange, question);
  if (!filter) return;
  if (const auto name = filter->required_service()) {
    question.kind = Question::Kind::agent_service;
    question.name = wire::service_key_of(*name);
  }
  if (question.is_of_one_service() || settings_.shared_agent) return queries_.ask(exchange, std::move(question));
  std::vector<wire::Listed> all = own(exchange);
  suggest_shared_agent(exchange, all.size());
  exchange.respond_with_json([&](auto& out) { out.raw(ListEncoder(registry_, settings_, question).of_agent(all)); });
}

void Reads::own_checks(const Exchange& exchange) {
  Question question{Question::Kind::agent_checks, {}};
  if (!read_filter(exchange, question)) return;
  if (settings_.shared_agent) return queries_.ask(exchange, std::move(question));
  exchange.respond_with_json(
      [&](auto& out) { out.raw(ListEncoder(registry_, settings_, question).of_agent(own(exchange))); });
}

/// A program may ask for its id to learn whether it must register. So the instances of other hosts do not count.
core::EntryPtr Reads::own_entry(const Exchange& exchange) const {
  const Agents::Match match = agents_.choose(agents_.keys(Agents::By::service_id, exchange.name), exchange);
  if (match.entry && (match.is_own || settings_.shared_agent)) return match.entry;
  exchange.fail(404, "unknown service ID: " + in_quotes(exchange.name));
  return nullptr;
}

void Reads::own_service(const Exchange& exchange) {
  if (const core::EntryPtr entry = own_entry(exchange))
    exchange.respond_with_json(
        [&](auto& out) { wire::write_service(out, listed_of(*entry).service, settings_.datacenter); });
}

void Reads::own_health_by_id(const Exchange& exchange) {
  if (const core::EntryPtr entry = own_entry(exchange))
    respond_with_health(exchange, std::vector{listed_of(*entry)}, /*as_array=*/false, settings_.datacenter);
}

void Reads::own_health_by_name(const Exchange& exchange) {
  std::vector<wire::Listed> all;
  if (const core::ServiceViewPtr service = lists_.service(wire::service_key_of(exchange.name))) {
    service->for_each([&](const core::EntryPtr& entry) {
      wire::Listed listed = listed_of(*entry);
      if (settings_.shared_agent || exchange.has_registered(listed.service)) all.push_back(std::move(listed));
    });
    if (all.empty()) suggest_shared_agent(exchange, 0);
  }
  if (all.empty()) return exchange.respond_with_json([](auto& out) { out.raw("[]"); }, 404);
  respond_with_health(exchange, all, /*as_array=*/true, settings_.datacenter);
}

}  // namespace muster::api::consul
