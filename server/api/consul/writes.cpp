#include "server/api/consul/writes.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "proto/consul/read.hpp"
#include "proto/model/utf8.hpp"
#include "server/api/access/registration_paths.hpp"
#include "server/api/common/check_refusal.hpp"
#include "server/api/common/command_batch.hpp"
#include "server/api/common/memory_refusal.hpp"
#include "server/api/consul/listed.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/warning.hpp"

namespace muster::api::consul {
namespace {

using By = Agents::By;

/// Registrations usually reach all nodes within milliseconds.
constexpr core::Monotonic replication_patience{300'000};

/// Does not cut a character in two.
std::string cut_to(std::string_view text, std::size_t bytes_max) {
  return std::string(model::utf8_prefix(text, bytes_max));
}

}  // namespace

void Writes::refuse_field(const Exchange& exchange, const model::FieldError& error) {
  exchange.fail(400, "Invalid request: " + cut_to(error.field, shown_bytes_max) + " " + error.message);
}

/// The maintenance of the instance ends with it. That of its host stays, as an operator's drain does.
core::Cancel Writes::removal_of(core::Key key) {
  return {.key = std::move(key), .ends_maintenance = true};
}

/// Replaces the check with the same id, which keeps its state, or adds it.
void Writes::put_check(wire::Service& service, model::Check check) {
  const auto known = std::ranges::find(service.checks, check.id, &model::Check::id);
  if (known == service.checks.end()) return service.checks.push_back(std::move(check));
  if (known->kind == check.kind) {
    check.state = known->state;
    check.note = known->note;
  }
  *known = std::move(check);
}

void Writes::note_other_datacenter(const Exchange& exchange, const std::string& datacenter) {
  if (!registration_in(exchange.request)) return;
  std::string storage;
  const auto body = body_of(exchange.request, settings_.body_bytes_max, storage);
  std::string name;
  if (const auto* const text = std::get_if<std::string_view>(&body)) {
    wire::CatalogUpdate update;
    wire::Service service;
    if (!wire::read_catalog_update(*text, settings_.depth_max, update).error && update.service)
      name = update.service->name;
    else if (!wire::read_service(*text, settings_.depth_max, service).error)
      name = service.name;
  }
  access_.note_refused_registration(exchange.request, {wire::service_key_of(name), {}}, datacenter_refusal(datacenter));
}

bool Writes::read_body(Exchange& exchange, const std::function<wire::Reading(std::string_view, int)>& read) {
  std::string storage;
  const auto body = body_of(exchange.request, settings_.body_bytes_max, storage);
  const auto* const text = std::get_if<std::string_view>(&body);
  const auto [error, warnings] =
      text ? read(*text, settings_.depth_max)
           : wire::Reading{model::FieldError{"body", "is too large, or has a wrong Content-Encoding"}, {}};
  if (error) {
    const bool is_too_large = text == nullptr && std::get<BodyError>(body) == BodyError::too_large;
    access_.note_refused_request(exchange.request, is_too_large ? inflated_body_refusal() : setting_refusal(*error));
    refuse_field(exchange, *error);
  }
  // The log shows each subject once a minute, and one host may have several definitions.
  if (!warnings.empty())
    access_.warn(*exchange.request.caller,
                 "Consul field " + in_quotes(warnings.substr(0, warnings.find(' '))) + " not fully honoured", warnings);
  exchange.warnings = warnings;
  return !error;
}

std::function<void(core::Outcome)> Writes::responding(const ExchangePtr& exchange) {
  return [this, exchange](const core::Outcome& outcome) {
    using core::CheckRefusal, core::Result;
    if (core::executed(outcome.result)) {
      if (outcome.not_stored) exchange->has_unstored_write = true;
      if (const auto next = std::exchange(exchange->next_write, nullptr)) return next(exchange);
      Response response;
      if (exchange->target.path.starts_with("/v1/catalog/")) {
        response.content_type = json_type;
        response.text = "true";
      }
      add_warning(response, exchange->warnings);
      if (exchange->has_unstored_write) add_warning(response, not_stored_warning);
      return exchange->respond(std::move(response));
    }
    if (outcome.not_stored) return exchange->fail(503, "Not confirmed: " + check_refusal_text(outcome));
    if (outcome.result == Result::not_ready) return exchange->fail(503, starting);
    if (outcome.limit == core::memory_limit_name) return exchange->fail(503, std::string(memory_refusal_text));
    if (outcome.result == Result::limit_reached)
      return exchange->fail(503, "The registry is full: see the setting " + outcome.limit);
    if (outcome.result != Result::check_refused) return exchange->fail(404, "Unknown ID: it has just been removed");
    // Many programs do not show the text of an error.
    const std::string why = check_refusal_text(outcome);
    access_.warn(*exchange->request.caller, "Consul registration refused", why);
    const CheckRefusal refusal = outcome.check_refusal;
    exchange->fail(refusal == CheckRefusal::not_allowed || refusal == CheckRefusal::unknown_name ? 400 : 503,
                   "Not registered: " + why);
  };
}

// --- finding the instance

void Writes::find(Search search) {
  if (search.may_be_unknown) search.asked_ms = registry_.core().version_ms(registry_.monotonic());
  const Agents::Match first = match(search);
  if ((first.entry && first.is_own) || registry_.core().refill().single) return finish(search, first);
  Delayed& delayed = delayed_.emplace_back(*this, std::move(search));
  delayed.in_list = std::prev(delayed_.end());
}

/// Leaves out the services that the caller may not change, so that nobody can make another's id ambiguous.
Agents::Match Writes::match(const Search& search) {
  const Request& request = search.exchange->request;
  bool is_any_allowed = false;
  Agents::Match found = agents_.choose(search.by, search.id, *search.exchange, [&](const core::Key& key) {
    const bool is_allowed = access_.has_role(request, search.role, key.service);
    is_any_allowed = is_any_allowed || is_allowed;
    return is_allowed;
  });
  return is_any_allowed ? std::move(found) : agents_.choose(search.by, search.id, *search.exchange);
}

void Writes::finish(const Search& search, const Agents::Match& match) {
  const Exchange& exchange = *search.exchange;
  if (match.entry) {
    if (const auto problem = access_.check_found_service(exchange.request, search.role, *match.entry->service))
      return exchange.fail(*problem);
    if (match.is_own || settings_.shared_agent || search.id == match.entry->id ||
        !is_hidden_from_other_hosts(*match.entry, /*for_removal=*/search.may_be_unknown, registry_.wall_ms()))
      return search.found(*match.entry);
    return exchange.fail(404, "Unknown ID " + in_quotes(search.id) + " on the host " + exchange.host +
                                  ". That of another host is named " + in_quotes(match.entry->id) +
                                  ". See also the setting consul.shared_agent.");
  }
  if (match.is_ambiguous) {
    const std::string why = "Several hosts use the ID " + in_quotes(search.id) + ", and the address " + exchange.host +
                            " does not tell which is meant. " + std::string(trust_the_proxy) +
                            ". Or use unique IDs, or name the service as ID@ADDRESS.";
    access_.warn(*exchange.request.caller, "ambiguous Consul ID", why);
    return exchange.fail(409, why);
  }
  if (search.by == By::check_id && !search.may_be_unknown && agents_.keys(search.by, search.id).empty())
    registry_.notice_unknown_check();
  if (!registry_.ready()) return exchange.fail(503, starting);
  if (search.may_be_unknown && registry_.core().gauges().isolated)
    return exchange.fail(503, "This node is cut off from its peers, which may know the ID. Use another node.");
  if (search.may_be_unknown) return remove_unknown(search);
  exchange.fail(404, (search.by == By::check_id ? "Unknown check ID " : "Unknown service ID ") + in_quotes(search.id));
}

/// See unknown_removals().
void Writes::remove_unknown(const Search& search) {
  const Request& request = search.exchange->request;
  std::set<core::Key> own;
  for (const Agents::Name& caller : agents_.names_of_caller(*search.exchange))
    own.merge(agents_.keys(search.by, search.id, {caller}));
  std::vector<core::Command> commands;
  const auto store = [&](core::Key request_key) {
    commands.emplace_back(core::PutFact{.key = std::move(request_key), .at_ms = search.asked_ms, .needs_disk = true});
  };
  for (const core::Key& key : own)
    if (search.by == By::service_id && registry_.core().ended(key) &&
        access_.has_role(request, search.role, key.service))
      commands.emplace_back(
          core::Cancel{.key = key, .even_if_unknown = true, .as_of_ms = search.asked_ms, .ends_maintenance = true});
  const bool may_change_all = access_.has_role(request, search.role, "*");
  if (!may_change_all && commands.empty() && !registry_.core().hears_all_peers())
    return search.exchange->fail(404,
                                 "Unknown ID " + in_quotes(search.id) + ". A node that cannot be reached may know it.");
  for (const std::string& agent : {std::string(), search.exchange->host}) {
    if (agent.empty() && !agents_.keys(search.by, search.id).empty()) continue;
    const core::RemovalRequest stored{search.by == By::check_id, search.id, agent};
    if (may_change_all) {
      store(stored.key());
    } else if (!registry_.core().refill().single) {
      store(stored.by_any_identity());
      store(stored.by_identity(request.caller->identity));
    }
  }
  execute_and_respond(search.exchange, std::move(commands));
}

/// Responds when all are done, with the first refusal if there is one. It is no error if an instance is gone already.
void Writes::execute_and_respond(const ExchangePtr& exchange, std::vector<core::Command> commands) {
  CommandBatch batch;
  for (core::Command& command : commands) {
    const auto* const cancel = std::get_if<core::Cancel>(&command);
    const std::string& service = core::key_of_command(command).service;
    const bool is_internal = cancel != nullptr ? cancel->even_if_unknown
                                               : service == core::host_drains_service || service == core::facts_service;
    const core::CallerPtr caller = is_internal ? nullptr : exchange->request.caller;  // for the audit log
    registry_.execute(caller, std::move(command), /*confirm=*/true, batch.one_more());
  }
  batch.close([respond = responding(exchange)](const std::vector<core::Outcome>& outcomes) {
    const auto refused = std::ranges::find_if(outcomes, core::is_refusal, &core::Outcome::result);
    if (refused != outcomes.end()) return respond(*refused);
    respond({.not_stored = std::ranges::any_of(outcomes, &core::Outcome::not_stored)});
  });
}

Writes::Delayed::Delayed(Writes& writes, Search search)
    : Waiter(writes.hub_.schedule, {}), writes_(writes), search_(std::move(search)) {
  writes.hub_.schedule.wake_at(*this, writes.registry_.monotonic() + replication_patience);
}

void Writes::Delayed::serve() {
  const Agents::Match match = writes_.match(search_);
  if (has_time() && !(match.entry && match.is_own)) return;
  Writes& writes = writes_;
  const Search search = search_;
  writes.delayed_.erase(in_list);
  writes.finish(search, match);
}

// --- services

void Writes::deregister_service(const ExchangePtr& exchange) {
  const auto found = [this, exchange](const core::Entry& entry) {
    std::vector<core::Command> commands{removal_of(entry.key())};
    // Another node may have the same id under another name.
    if (!registry_.core().refill().single && access_.has_role(exchange->request, Role::register_or_operate, "*"))
      commands.emplace_back(
          core::PutFact{.key = core::RemovalRequest{.id = entry.id, .host = registered_service(entry).agent}.key(),
                        .needs_disk = true});
    execute_and_respond(exchange, std::move(commands));
  };
  find({exchange, By::service_id, exchange->name, Role::register_or_operate, found, /*may_be_unknown=*/true});
}

// --- checks

void Writes::change_checks(const ExchangePtr& exchange, const core::Key& key, const std::string& check_id,
                           const std::function<void(wire::Service&)>& change) {
  registry_.after_earlier_writes(key, [this, exchange, key, check_id, change] {
    const core::EntryPtr entry = registry_.core().instance(key).entry;
    if (!entry) return responding(exchange)({.result = core::Result::unknown_instance});
    wire::Service service = registered_service(*entry);
    change(service);
    put(exchange, std::move(service),
        std::make_shared<const core::CheckEdit>(core::CheckEdit{{check_id}, /*only_checks=*/true}));
  });
}

void Writes::register_check(const ExchangePtr& exchange) {
  wire::AddedCheck added;
  if (!read_body(*exchange, [&](auto body, int depth) { return wire::read_added_check(body, depth, added); })) return;
  const auto found = [this, exchange, check = added.check](const core::Entry& entry) {
    change_checks(exchange, entry.key(), check.id, [this, exchange, check](wire::Service& service) {
      put_check(service, check);
      normalize(*exchange, service);
    });
  };
  find({exchange, By::service_id, added.service_id, Role::register_, found});
}

void Writes::deregister_check(const ExchangePtr& exchange) {
  const auto found = [this, exchange](const core::Entry& entry) {
    change_checks(exchange, entry.key(), exchange->name, [exchange](wire::Service& service) {
      std::erase_if(service.checks, [&](const model::Check& check) { return check.id == exchange->name; });
    });
  };
  find({exchange, By::check_id, exchange->name, Role::register_, found, /*may_be_unknown=*/true});
}

void Writes::update_check(const ExchangePtr& exchange) {
  model::Check update;
  if (read_body(*exchange, [&](auto body, int depth) { return wire::read_check_update(body, depth, update); }))
    report(exchange, update.state, update.note);
}

void Writes::report(const ExchangePtr& exchange, model::CheckState state, std::string_view note) {
  const auto told = std::make_shared<core::CheckReport>(
      core::CheckReport{exchange->name, state, cut_to(note, model::Check::note_bytes_max)});
  const auto found = [this, exchange, told](const core::Entry& entry) {
    const std::vector<model::Check> checks = registered_service(entry).checks;
    const auto check = std::ranges::find(checks, told->id, &model::Check::id);
    if (check != checks.end() && check->kind != model::CheckKind::ttl)
      return exchange->fail(400, "CheckID " + in_quotes(told->id) + " does not have associated TTL");
    if (check != checks.end() && notes_.hold_back(entry, *check, *told)) told->note = check->note;
    registry_.execute(exchange->request.caller, core::Renew{.key = entry.key(), .report = told}, responding(exchange));
  };
  find({exchange, By::check_id, exchange->name, Role::register_, found});
}

}  // namespace muster::api::consul
