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

constexpr std::size_t hosts_in_log_max = 1000;

bool wants_text(const Exchange& exchange) {
  return exchange.target.parameter("format") == "text" || exchange.request.header("Accept").starts_with("text/plain");
}

void refuse_unknown_id(const Exchange& exchange) {
  exchange.fail(404, "unknown service ID: " + in_quotes(exchange.name));
}

/// Balancers read only the status of the response.
void respond_with_health(const Exchange& exchange, const AnswerPtr& answer, bool as_array) {
  const std::string_view worst = answer->worst_status;
  const unsigned status = worst == wire::passing ? 200 : worst == wire::warning ? 429 : 503;
  if (wants_text(exchange)) return exchange.respond(plain_error(status, worst));
  if (!as_array)
    return exchange.respond_with_json([&](auto& out) { out.raw((*answer->parts.begin())->elements); }, status);
  Response response = answer_response(answer, /*accepts_gzip=*/false, 1);
  response.status = status;
  exchange.respond(std::move(response));
}

}  // namespace

/// Programs take the agent's address for that of their own host.
void Reads::self(const Exchange& exchange) {
  exchange.respond_with_json(
      [&](auto& out) { wire::write_agent(out, exchange.host, settings_.datacenter, settings_.version); });
}

void Reads::read_own(const Exchange& exchange, Question question, const std::function<void(const AnswerPtr&)>& done) {
  if (!settings_.shared_agent) question.agents = {exchange.host, exchange.request.caller->address};
  if (settings_.shared_agent || agents_.own_count(exchange) > Lists::loop_instances_max)
    return lists_.read(question, question.key(), [&responder = *exchange.responder, done](const ListResult& result) {
      result.list ? done(result.as<Answer>()) : responder.respond(plain_error(503, too_many_lists));
    });
  const core::ServiceViewPtr service = question.is_of_one_service() ? lists_.service(question.name) : nullptr;
  core::ListView own;
  for (const core::Key& key : agents_.own_keys(exchange))
    if (!question.is_of_one_service() || (service && key.service == service->name))
      if (core::EntryPtr entry = registry_.core().instance(key).entry)
        own.push_back(notes_.applied_to(std::move(entry)));
  if (question.kind == Question::Kind::agent_services) suggest_shared_agent(exchange, own.size());
  done(lists_.encode(std::move(question), std::move(own)));
}

void Reads::respond_with_own(const Exchange& exchange, Question question) {
  read_own(exchange, std::move(question),
           [&responder = *exchange.responder, compresses = accepts_gzip(exchange.request)](const AnswerPtr& answer) {
             responder.respond(answer_response(answer, compresses, 1));
           });
}

/// An empty list with 200 tells nobody what is wrong. Tools that clean up ask all the time, so each host is logged
/// once.
void Reads::suggest_shared_agent(const Exchange& exchange, std::size_t own_count) {
  if (hosts_in_log_.contains(exchange.host) || registry_.core().gauges().instances <= own_count) return;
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
  if (!restrict_to_readable(exchange, question)) return;
  if (question.is_of_one_service() || settings_.shared_agent) return queries_.ask(exchange, std::move(question));
  respond_with_own(exchange, std::move(question));
}

void Reads::own_checks(const Exchange& exchange) {
  Question question{Question::Kind::agent_checks, {}};
  if (!read_filter(exchange, question) || !restrict_to_readable(exchange, question)) return;
  if (settings_.shared_agent) return queries_.ask(exchange, std::move(question));
  respond_with_own(exchange, std::move(question));
}

/// A program may ask for its id to learn whether it must register. So the instances of other hosts do not count.
core::EntryPtr Reads::own_entry(const Exchange& exchange) const {
  const auto is_readable = [&](const core::Key& key) { return exchange.request.readable().shows(key.service); };
  const Agents::Match match = agents_.choose(Agents::By::service_id, exchange.name, exchange, is_readable);
  return match.is_own || settings_.shared_agent ? match.entry : nullptr;
}

void Reads::own_service(const Exchange& exchange) {
  const core::EntryPtr entry = own_entry(exchange);
  entry ? service_queries_.ask(exchange, *entry) : refuse_unknown_id(exchange);
}

void Reads::own_health_by_id(const Exchange& exchange) {
  if (const core::EntryPtr entry = own_entry(exchange))
    return respond_with_health(
        exchange, lists_.encode({Question::Kind::agent_health, *entry->service}, {notes_.applied_to(entry)}),
        /*as_array=*/false);
  if (wants_text(exchange)) return refuse_unknown_id(exchange);
  exchange.respond_with_json(
      [](auto& out) { out.raw(R"({"AggregatedStatus":"critical","Service":null,"Checks":null})"); }, 404);
}

void Reads::own_health_by_name(const Exchange& exchange) {
  const std::string name = wire::service_key_of(exchange.name);
  Question question{Question::Kind::agent_health, name};
  if (!restrict_to_readable(exchange, question)) return;
  read_own(exchange, std::move(question), [this, exchange, name](const AnswerPtr& answer) {
    if (!answer->empty()) return respond_with_health(exchange, answer, /*as_array=*/true);
    if (lists_.service(name)) suggest_shared_agent(exchange, 0);
    exchange.respond_with_json([](auto& out) { out.raw("[]"); }, 404);
  });
}

}  // namespace muster::api::consul
