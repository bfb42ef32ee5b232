#include "server/api/v1/releases.hpp"

#include <algorithm>
#include <format>
#include <variant>

#include "proto/model/service_name.hpp"
#include "server/api/common/check_refusal.hpp"
#include "server/api/http/document.hpp"
#include "server/api/http/warning.hpp"
#include "server/api/v1/problems.hpp"
#include "server/core/encoding/splits.hpp"

namespace muster::api::v1 {
namespace {

/// Services without instances get no further splits above this number, so that they cannot take the room of others.
constexpr std::size_t spare_splits_max = 1'000;

/// Nothing hides a dead instance while it is drained, so one whose lease is overdue does not count.
bool leaves_calls(const core::ServiceViewPtr& service, const model::Split& split) {
  if (!service) return false;
  core::Portions portions(split, {});
  service->for_each([&](const core::EntryPtr& entry) {
    if (!entry->is_drained_by_split() || !service->lease_states().contains(entry->id))
      portions.count(*entry, /*adds=*/true);
  });
  return std::ranges::any_of(portions.all(),
                             [](const core::Portion& one) { return one.has_share() && one.up + one.standing > 0; });
}

}  // namespace

Response Releases::split_response(const Exchange& exchange) const {
  std::string body = actions_.split_document(exchange.key.service);
  if (body.empty()) return problem_response(no_split(model::name_with_slashes(exchange.key.service)));
  if (exchange.request.method != Method::put) {
    const std::string etag = api::etag_of(body);
    return document_response(exchange.request, etag, std::move(body), json_type);
  }
  Response response;
  response.content_type = json_type;
  response.text = std::move(body);
  return response;
}

void Releases::show_split(const ExchangePtr& exchange) {
  if (const auto problem = refusal_of_plain_request(*exchange, registry_))
    return exchange->respond(problem_response(*problem));
  exchange->respond(split_response(*exchange));
}

std::optional<Problem> Releases::refusal_of(const std::string& service, const muster::v1::SplitRequest& request) const {
  if (const std::string old = actions_.node_without_splits(); !old.empty()) return splits_unknown_at(old);
  const core::Node& node = registry_.core();
  if (request.is_forced && !node.has_instances(service) && !node.split(service) &&
      node.facts(core::FactKind::split).size() >= spare_splits_max)
    return too_many_splits();
  if (request.is_forced || leaves_calls(registry_.service(service), request.split)) return std::nullopt;
  return no_calls_left(model::name_with_slashes(service));
}

void Releases::set_split(const ExchangePtr& exchange) {
  const auto refuse = [&](const Problem& problem) { exchange->respond(problem_response(problem)); };
  if (const auto problem = refusal_of_plain_request(*exchange, registry_)) return refuse(*problem);
  std::string storage;
  const auto text = writes_.body(*exchange, storage);
  if (!text) return;
  const auto read = muster::v1::read_split(*text, settings_.depth_max);
  if (const auto* error = std::get_if<model::FieldError>(&read)) return refuse(field_problem(*error, "body"));
  const auto& request = std::get<muster::v1::SplitRequest>(read);
  if (const auto problem = refusal_of(exchange->key.service, request)) return refuse(*problem);
  core::PutFact command{core::key_of_fact(core::FactKind::split, exchange->key.service),
                        core::text_of_split(request.split)};
  registry_.execute(exchange->request.caller, std::move(command), /*confirm=*/true,
                    [this, exchange](const core::Outcome& outcome) {
                      if (!core::executed(outcome.result))
                        return exchange->respond(problem_response(too_many_splits()));
                      Response response = split_response(*exchange);
                      if (outcome.not_stored) add_warning(response, not_stored_warning);
                      exchange->respond(std::move(response));
                    });
}

/// The end is written even if it changes nothing here: a missing peer may have a split, and no disk may have an earlier
/// end.
void Releases::end_split(const ExchangePtr& exchange) {
  if (const auto problem = refusal_of_plain_request(*exchange, registry_))
    return exchange->respond(problem_response(*problem));
  const auto respond = [exchange](const core::Outcome& outcome) {
    if (!core::executed(outcome.result)) return exchange->respond(problem_response(too_many_splits()));
    Response response;
    response.status = 204;
    if (outcome.not_stored) add_warning(response, not_stored_warning);
    exchange->respond(std::move(response));
  };
  const core::Node& node = registry_.core();
  core::Key key = core::key_of_fact(core::FactKind::split, exchange->key.service);
  if (!node.fact(key) && node.hears_all_peers()) return respond({});
  registry_.execute(exchange->request.caller, core::PutFact{std::move(key), std::nullopt}, /*confirm=*/true, respond);
}

void Releases::report(const ExchangePtr& exchange) {
  std::string storage;
  const auto text = writes_.body(*exchange, storage);
  if (!text) return;
  auto read = muster::v1::read_caller_report(*text, settings_.depth_max);
  if (const auto* error = std::get_if<model::FieldError>(&read))
    return exchange->respond(problem_response(field_problem(*error, "body")));
  auto& report = std::get<model::CallerReport>(read);
  std::erase_if(report.services, [&](const model::ServiceReport& one) {
    return !exchange->request.readable().shows(one.service) || !registry_.core().has_instances(one.service);
  });
  // So one client cannot withdraw the report of another.
  report.caller = std::format("{} {}", exchange->request.caller->name(), report.caller);
  if (!report.services.empty()) actions_.take_report(report);
  Response response;
  response.status = 204;
  exchange->respond(std::move(response));
}

}  // namespace muster::api::v1
