#include "server/api/consul/reads.hpp"

#include <algorithm>
#include <utility>

#include "proto/consul/scalars.hpp"
#include "proto/consul/write.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/service_name.hpp"
#include "proto/model/sorting.hpp"
#include "server/api/consul/listed.hpp"
#include "server/api/http/content.hpp"

namespace muster::api::consul {
namespace {

/// The limits of a question, since it is kept.
constexpr std::size_t asked_tags_max = 16, asked_bytes_max = 1024;

/// Calls `write(out)` for the body. Some libraries read the headers of blocking queries from every response.
template <class Write>
void respond_with_json(const Exchange& exchange, Write write) {
  Response response;
  response.content_type = json_type;
  response.header_lines = "X-Consul-KnownLeader: true\r\nX-Consul-LastContact: 0\r\nX-Consul-Index: 1\r\n";
  muster::v1::JsonWriter out(response.text);
  write(out);
  exchange.respond(std::move(response));
}

}  // namespace

void Reads::ask(const Exchange& exchange, Question::Kind kind) {
  Question question{kind, {}};
  question.name = question.is_of_one_service() ? model::service_key(exchange.name) : model::to_lower(exchange.name);
  if (kind == Question::Kind::state && question.name != "any" && !wire::parse_state(question.name))
    return exchange.fail(400, "The state must be any, passing, warning or critical");
  std::size_t bytes = question.name.size();
  for (const auto& [name, value] : exchange.target.query) {
    if (name == "tag" && !value.empty() && kind <= Question::Kind::catalog) {
      bytes += question.tags.emplace_back(model::to_lower(value)).size();
    } else if (name == "passing" && kind == Question::Kind::health) {
      const auto flag = wire::parse_flag(value);
      if (!flag) return exchange.fail(400, "Invalid value for ?passing");
      question.passing = *flag;
    }
  }
  if (question.tags.size() > asked_tags_max || bytes > asked_bytes_max)
    return exchange.fail(400, "A request may have 16 tags, and 1024 bytes in them and the name");
  std::ranges::sort(question.tags);
  queries_.ask(exchange, std::move(question));
}

void Reads::services(const Exchange& exchange) {
  const Request& request = exchange.request;
  if (request.may_read) return ask(exchange, Question::Kind::services);
  access_.warn(*request.caller, "empty catalog",
               "it asks for Consul's services without a token. Spring's health indicator does; others need one");
  respond_with_json(exchange, [](auto& out) { out.raw("{}"); });
}

void Reads::datacenters(const Exchange& exchange) {
  respond_with_json(exchange, [&](auto& out) { out.open_array().text(settings_.datacenter).close_array(); });
}

void Reads::leader(const Exchange& exchange) {
  respond_with_json(exchange, [&](auto& out) { out.text(settings_.address); });
}

void Reads::peers(const Exchange& exchange) {
  respond_with_json(exchange, [&](auto& out) { out.open_array().text(settings_.address).close_array(); });
}

/// Programs take the agent's address for that of their own host.
void Reads::self(const Exchange& exchange) {
  const std::string& host = exchange.request.caller->address;
  respond_with_json(exchange, [&](auto& out) {
    out.open_object().key("Config").open_object().text("Datacenter", settings_.datacenter).text("NodeName", host);
    out.boolean("Server", false).text("Version", settings_.version).close_object();
    out.key("Member").open_object().text("Name", host).text("Addr", host).close_object().close_object();
  });
}

std::vector<wire::Listed> Reads::own(const Exchange& exchange) const {
  std::vector<wire::Listed> out;
  for (const core::Key& key : agents_.keys(Agents::By::agent, exchange.request.caller->address))
    if (const core::EntryPtr entry = registry_.core().instance(key).entry) out.push_back(listed_of(*entry));
  // An object has each key once.
  model::stable_sort(out, [](const auto& a, const auto& b) { return a.service.id < b.service.id; });
  const auto same_id = [](const auto& a, const auto& b) { return a.service.id == b.service.id; };
  out.erase(std::unique(out.begin(), out.end(), same_id), out.end());
  return out;
}

void Reads::own_services(const Exchange& exchange) {
  respond_with_json(exchange, [&](auto& out) {
    out.open_object();
    for (const wire::Listed& listed : own(exchange))
      wire::write_service(out.key(listed.service.id), listed.service, settings_.datacenter);
    out.close_object();
  });
}

void Reads::own_checks(const Exchange& exchange) {
  respond_with_json(exchange, [&](auto& out) {
    out.open_object();
    for (const wire::Listed& listed : own(exchange))
      for (const wire::Health& health : listed.health) wire::write_health(out.key(health.id), listed.service, health);
    out.close_object();
  });
}

/// A program may ask for its id to learn whether it must register. So the instances of other hosts do not count.
void Reads::own_service(const Exchange& exchange) {
  const Agents::Match match =
      agents_.choose(agents_.keys(Agents::By::service_id, exchange.name), exchange.request.caller->address);
  if (!match.entry || !match.is_own) return exchange.fail(404, "unknown service ID: " + in_quotes(exchange.name));
  respond_with_json(
      exchange, [&](auto& out) { wire::write_service(out, listed_of(*match.entry).service, settings_.datacenter); });
}

}  // namespace muster::api::consul
