#include "server/api/consul/reads.hpp"

#include <algorithm>
#include <utility>

#include "proto/consul/mapping.hpp"
#include "proto/consul/scalars.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/service_alias.hpp"
#include "server/api/common/client_kind.hpp"

namespace muster::api::consul {
namespace {

/// The limits of a question, since it is kept.
constexpr std::size_t asked_tags_max = 16, asked_bytes_max = 1024;

}  // namespace

void Reads::ask(const Exchange& exchange, Question::Kind kind) {
  Question question{kind, {}};
  question.name = question.is_of_one_service() ? wire::service_key_of(exchange.name) : model::to_lower(exchange.name);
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
      // This is Spring Cloud Consul's default, and it then calls every instance of the list, whatever its checks say.
      question.omits_critical = !*flag && client_kind(exchange.request).java;
    }
  }
  if (question.tags.size() > asked_tags_max || bytes > asked_bytes_max)
    return exchange.fail(400, "A request may have 16 tags, and 1024 bytes in them and the name");
  std::ranges::sort(question.tags);
  if (read_filter(exchange, question) && restrict_to_readable(exchange, question))
    queries_.ask(exchange, std::move(question));
}

/// An alias may come to stand for another service while a query waits, so its list is filtered.
bool Reads::restrict_to_readable(const Exchange& exchange, Question& question) {
  if (!question.is_of_one_service() || model::has_form_of_alias(question.name)) {
    question.readable = exchange.request.readable();
    return true;
  }
  const auto problem = access_.check_service(exchange.request, Role::read, question.name);
  if (problem) exchange.fail(*problem);
  return !problem;
}

std::optional<wire::Filter> Reads::read_filter(const Exchange& exchange, Question& question) {
  question.filter = exchange.target.parameter("filter").value_or("");
  auto parsed = wire::parse_filter(question.filter, question.form());
  if (auto* const filter = std::get_if<wire::Filter>(&parsed)) return std::move(*filter);
  const std::string why = "Invalid filter: " + std::get<std::string>(parsed);
  ++refused_filters_;
  access_.warn(*exchange.request.caller, "unsupported Consul request", why);
  exchange.fail(400, why);
  return std::nullopt;
}

void Reads::services(const Exchange& exchange) {
  const Request& request = exchange.request;
  if (access_.has_role(request, Role::read, {})) return ask(exchange, Question::Kind::services);
  access_.warn(*request.caller, "empty catalog",
               "it asks for Consul's services without a token. Spring's health indicator does; others need one");
  exchange.respond_with_json([](auto& out) { out.raw("{}"); });
}

void Reads::datacenters(const Exchange& exchange) {
  exchange.respond_with_json([&](auto& out) { out.open_array().text(settings_.datacenter).close_array(); });
}

void Reads::leader(const Exchange& exchange) {
  exchange.respond_with_json([&](auto& out) { out.text(settings_.address); });
}

void Reads::peers(const Exchange& exchange) {
  exchange.respond_with_json([&](auto& out) { out.open_array().text(settings_.address).close_array(); });
}

}  // namespace muster::api::consul
