#include "server/api/v1/reads.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "server/api/http/content.hpp"
#include "server/api/http/document.hpp"
#include "server/api/lists/json_list.hpp"
#include "server/api/v1/calls.hpp"
#include "server/api/v1/instance_document.hpp"
#include "server/api/v1/list_document.hpp"
#include "server/api/v1/preconditions.hpp"
#include "server/api/v1/problems.hpp"
#include "server/api/v1/search/page_query.hpp"
#include "server/api/v1/single_parameters.hpp"
#include "server/core/encoding/default_owners.hpp"

namespace muster::api::v1 {
namespace {

constexpr std::size_t override_limit_max = 1000;

/// Refuses all parameters. For resources that have none. Returns true if there was one. Then the error has been sent.
bool refused_parameters(const Exchange& exchange) {
  const auto problem = refuse_parameters(exchange.target.query);
  if (problem) exchange.respond(problem_response(*problem));
  return problem.has_value();
}

void respond_document(const Exchange& exchange, std::string body) {
  const std::string etag = api::etag_of(body);
  exchange.respond(document_response(exchange.request, etag, std::move(body), json_type));
}

/// Wider scopes stay, with their counts, since they explain what happens to the client's instances.
core::SelfPreservationView readable_preservations(core::SelfPreservationView view, const ServiceFilter& readable) {
  std::erase_if(view.preservations, [&](const core::Preservation& scope) {
    return scope.kind == core::ScopeKind::service && !readable.shows(scope.name);
  });
  for (core::Preservation& scope : view.preservations)
    std::erase_if(scope.preserved, [&](const core::Key& key) { return !readable.shows(key.service); });
  return view;
}

void write_preservation(muster::v1::JsonWriter& out, const core::Preservation& preservation) {
  out.open_object()
      .text("kind", core::to_string(preservation.kind))
      .text("name", preservation.name)
      .text("reason", preservation.reason);
  out.time("since", preservation.since_ms)
      .time("until", preservation.until_ms)
      .boolean("evicting", preservation.ending);
  out.text("node_address", preservation.node).text_or_null("released_by", preservation.released_by);
  out.count("instances", preservation.instances)
      .count("failing", preservation.failing)
      .count("preserved_count", preservation.preserved_count);
  out.key("preserved").open_array();
  for (const core::Key& key : preservation.preserved)
    out.open_object().text("service", key.service).text("id", key.id).close_object();
  out.close_array().close_object();
}

}  // namespace

bool Reads::refused_until_ready(const Exchange& exchange) const {
  if (registry_.ready()) return false;
  exchange.respond(problem_response(not_ready_problem()));
  return true;
}

void Reads::services(const ExchangePtr& exchange) {
  if (refused_until_ready(*exchange)) return;
  asks_for_page(exchange->target.query) ? searches_.services(exchange) : lists_.services(exchange);
}

void Reads::instances(const ExchangePtr& exchange) {
  if (!refused_until_ready(*exchange)) searches_.instances(exchange);
}

void Reads::hosts(const ExchangePtr& exchange) {
  if (!refused_until_ready(*exchange)) searches_.hosts(exchange);
}

void Reads::summary(const ExchangePtr& exchange) {
  if (refused_until_ready(*exchange) || refused_parameters(*exchange)) return;
  searches_.summary(exchange, documents_.certificate_expiry());
}

void Reads::whoami(const ExchangePtr& exchange) {
  if (refused_parameters(*exchange)) return;
  Standing standing;
  if (const auto problem = access_.describe(exchange->request, standing))
    return exchange->respond(problem_response(*problem));
  const core::Caller& caller = *exchange->request.caller;
  std::string text;
  muster::v1::JsonWriter out(text);
  out.open_object().boolean("access_control", standing.checked).text_or_null("identity", caller.identity);
  out.text_or_null("authenticated_by", standing.authenticated_by).text("address", caller.address);
  out.key("roles").open_array();
  for (const std::string& role : standing.roles) out.text(role);
  out.close_array();
  out.boolean("patterns_by_parts", true);
  out.text("drain_owner", core::default_owner(caller.name()));
  out.text("host_drain_owner", core::default_owner(caller.name(), core::host_drain_kind));
  out.text("zone_drain_owner", core::default_owner(caller.name(), core::zone_drain_kind));
  if (standing.limits.expires_ms) out.time("expires_at", *standing.limits.expires_ms);
  if (!standing.limits.networks.empty()) {
    out.key("networks").open_array();
    for (const std::string& network : standing.limits.network_texts()) out.text(network);
    out.close_array();
  }
  out.close_object();
  respond_document(*exchange, std::move(text));
}

void Reads::service(const ExchangePtr& exchange) {
  if (!refused_until_ready(*exchange)) lists_.service(exchange);
}

void Reads::answer_later(const ExchangePtr& exchange, std::function<Response()> encode) {
  const bool accepted = background_.submit(std::move(encode), [exchange](std::optional<Response> response) {
    exchange->respond(response ? std::move(*response) : problem_response(not_encoded_problem()));
  });
  if (!accepted) exchange->respond(problem_response(busy_problem()));
}

void Reads::instance(const ExchangePtr& exchange) {
  if (refused_until_ready(*exchange) || refused_parameters(*exchange)) return;
  auto done = [this, exchange](core::Outcome outcome) {
    core::InstanceState& state = outcome.state;
    if (state.successor && !exchange->request.readable().shows(*state.successor->service)) state.successor = nullptr;
    if (!state.entry) outcome.result = core::Result::unknown_instance;
    if (const auto problem = outcome_problem(outcome)) {
      Response response = problem_response(*problem);
      add_warning(response, comma_warning(exchange->key));
      return exchange->respond(std::move(response));
    }
    InstanceDocument document;
    document.open(*state.entry);
    document.add_last_check(registry_.core());
    std::string text;
    muster::v1::JsonWriter out(text);
    document.write(out, state, registry_.wall_ms(), {});
    exchange->respond(document_response(exchange->request, instance_etag(state), std::move(text), json_type));
  };
  registry_.execute(exchange->request.caller, core::ReadInstance{exchange->key}, std::move(done));
}

void Reads::self_preservation(const ExchangePtr& exchange) {
  if (refused_parameters(*exchange)) return;
  const core::SelfPreservationView view =
      readable_preservations(registry_.self_preservation(), exchange->request.readable());
  std::string text;
  muster::v1::JsonWriter out(text);
  out.open_object().boolean("enabled", view.enabled).count("shown_down", view.presumed_dead).key("scopes").open_array();
  for (const core::Preservation& preservation : view.preservations) write_preservation(out, preservation);
  out.close_array().key("missing_nodes").open_array();
  for (const std::string& address : view.missing) out.text(address);
  out.close_array().close_object();
  respond_document(*exchange, std::move(text));
}

void Reads::overrides(const ExchangePtr& exchange) {
  const auto is_about_hosts = [](const auto& each) { return each.first == "host" || each.first == "address"; };
  if (std::ranges::any_of(exchange->target.query, is_about_hosts)) {
    if (!refused_until_ready(*exchange)) searches_.overrides(exchange);
    return;
  }
  std::size_t total = registry_.core().orphaned_override_count();
  std::size_t limit = total;
  const auto read = [&](const std::string& name, const std::string& value) -> std::optional<Problem> {
    static constexpr std::array<std::string_view, 1> names{"limit"};
    return name == "limit" ? read_row_limit(value, override_limit_max, limit) : unknown_parameter(name, names);
  };
  if (const auto problem = read_each_once(exchange->target.query, read))
    return exchange->respond(problem_response(*problem));
  const ServiceFilter& readable = exchange->request.readable();
  std::vector<core::OrphanedOverride> overrides =
      registry_.core().orphaned_overrides(readable.shows_all() ? limit : total);
  total -= std::erase_if(overrides, [&](const auto& each) { return !readable.shows(each.key.service); });
  overrides.resize(std::min(overrides.size(), limit));
  if (overrides.size() <= loop_instances_max) return respond_document(*exchange, encode(overrides, total));
  answer_later(exchange, [exchange, total, overrides = std::move(overrides)] {
    std::string body = encode(overrides, total);
    const std::string etag = api::etag_of(body);
    return document_response(exchange->request, etag, std::move(body), json_type);
  });
}

void Reads::node(const ExchangePtr& exchange) {
  if (refused_parameters(*exchange)) return;
  respond_document(*exchange, documents_.node(exchange->request.readable()));
}

void Reads::peers(const ExchangePtr& exchange) {
  if (refused_parameters(*exchange)) return;
  respond_document(*exchange, documents_.peers(exchange->request.readable()));
}

void Reads::diff(const ExchangePtr& exchange) {
  if (refused_parameters(*exchange)) return;
  respond_document(*exchange, documents_.diff(exchange->request.readable()));
}

void Reads::alerts(const ExchangePtr& exchange) {
  if (refused_parameters(*exchange)) return;
  respond_document(*exchange, documents_.alerts(exchange->request.readable()));
}

void Reads::events(const ExchangePtr& exchange) {
  EventQuery query;
  query.readable = exchange->request.readable();
  if (const core::CallerPtr& caller = exchange->request.caller) query.reader = caller->name();
  if (const auto problem = read_event_query(exchange->target.query, query))
    return exchange->respond(problem_response(*problem));
  documents_.events(query, [exchange](std::string body) {
    std::string warning;
    if (body.starts_with(R"({"events":[])")) {
      for (const auto& [name, value] : exchange->target.query)
        if (warning.empty()) warning = comma_warning(name, value, "Request the events of each on its own.");
    }
    const std::string etag = api::etag_of(body);
    Response response = document_response(exchange->request, etag, std::move(body), json_type);
    add_warning(response, warning);
    exchange->respond(std::move(response));
  });
}

void Reads::history(const ExchangePtr& exchange) {
  HistoryQuery query;
  query.events.readable = exchange->request.readable();
  if (const core::CallerPtr& caller = exchange->request.caller) query.events.reader = caller->name();
  if (const auto problem = read_history_query(exchange->target.query, query))
    return exchange->respond(problem_response(*problem));
  query.accepts_gzip = accepts_gzip(exchange->request);
  documents_.history(query, [exchange](const EncodedHistory& history) {
    const auto* const problem = std::get_if<Problem>(&history);
    exchange->respond(problem != nullptr ? problem_response(*problem)
                                         : json_list_response(exchange->request, std::get<0>(history)));
  });
}

void Reads::watchers(const ExchangePtr& exchange) {
  WatchersQuery query;
  if (const auto problem = read_watchers_query(exchange->target.query, query))
    return exchange->respond(problem_response(*problem));
  if (const auto problem = access_.check_service(exchange->request, Role::read, query.service))
    return exchange->respond(problem_response(*problem));
  if (!documents_.watchers(query, [exchange](const std::string& body) { respond_document(*exchange, body); }))
    exchange->respond(problem_response(too_many_watchers_queries()));
}

void Reads::calls(const ExchangePtr& exchange) {
  CallsQuery query;
  if (const auto problem = read_calls_query(exchange->target.query, query))
    return exchange->respond(problem_response(*problem));
  const auto respond = [this, exchange, query](CollectedCalls collected) {
    CallsDocument document(query, std::move(collected), exchange->request.readable(), registry_,
                           documents_.gone_services());
    if (!document.has_unknown_names()) return respond_document(*exchange, document.text());
    answer_later(exchange, [exchange, document = std::move(document)] {
      std::string body = document.text();
      const std::string etag = api::etag_of(body);
      return document_response(exchange->request, etag, std::move(body), json_type);
    });
  };
  if (!documents_.calls({query.service, 0, query.scope}, respond))
    exchange->respond(problem_response(too_many_watchers_queries()));
}

}  // namespace muster::api::v1
