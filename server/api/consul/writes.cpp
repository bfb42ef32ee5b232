#include "server/api/consul/writes.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "proto/consul/mapping.hpp"
#include "proto/consul/read.hpp"
#include "proto/consul/scalars.hpp"
#include "proto/model/utf8.hpp"
#include "server/api/common/check_refusal.hpp"
#include "server/api/consul/listed.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/warning.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::api::consul {
namespace {

using By = Agents::By;

/// Registrations usually reach all nodes within milliseconds.
constexpr core::Monotonic replication_patience{300'000};
constexpr std::size_t maintenance_reason_bytes_max = 1000;
constexpr std::string_view trust_the_proxy = "If a proxy passes on the requests, add it to http.trusted_proxies";

/// Does not cut a character in two.
std::string cut_to(std::string_view text, std::size_t bytes_max) {
  return std::string(model::utf8_prefix(text, bytes_max));
}

void refuse_field(const Exchange& exchange, const model::FieldError& error) {
  exchange.fail(400, "Invalid request: " + cut_to(error.field, shown_bytes_max) + " " + error.message);
}

/// Maintenance ends with the instance, unlike an operator's drain.
core::Cancel removal_of(core::Key key) {
  return {.key = std::move(key), .ends_reason_prefix = std::string(maintenance_prefix)};
}

/// Replaces the check with the same id, which keeps its state, or adds it.
void put_check(wire::Service& service, model::Check check) {
  const auto known = std::ranges::find(service.checks, check.id, &model::Check::id);
  if (known == service.checks.end()) return service.checks.push_back(std::move(check));
  if (known->kind == check.kind) {
    check.state = known->state;
    check.note = known->note;
  }
  *known = std::move(check);
}

}  // namespace

template <class Read, class Value>
bool Writes::read_body(const Exchange& exchange, Read read, Value& out) const {
  std::string storage;
  const auto body = body_of(exchange.request, settings_.body_bytes_max, storage);
  const auto* const text = std::get_if<std::string_view>(&body);
  const auto error = text ? read(*text, settings_.depth_max, out)
                          : model::FieldError{"body", "is too large, or has a wrong Content-Encoding"};
  if (error) refuse_field(exchange, *error);
  return !error;
}

std::function<void(core::Outcome)> Writes::responding(const ExchangePtr& exchange) {
  return [this, exchange](const core::Outcome& outcome) {
    using core::CheckRefusal, core::Result;
    if (core::executed(outcome.result)) {
      Response response;
      if (outcome.not_stored) add_warning(response, not_stored_warning);
      return exchange->respond(std::move(response));
    }
    if (outcome.not_stored) return exchange->fail(503, "Not confirmed: " + check_refusal_text(outcome));
    if (outcome.result == Result::not_ready) return exchange->fail(503, starting);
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
  std::vector<core::Key> keys = agents_.keys(search.by, search.id);
  const auto is_barred = [&](const core::Key& key) { return !access_.has_role(request, search.role, key.service); };
  if (!std::ranges::all_of(keys, is_barred)) std::erase_if(keys, is_barred);
  return agents_.choose(keys, request.caller->address);
}

void Writes::finish(const Search& search, const Agents::Match& match) {
  const Exchange& exchange = *search.exchange;
  if (match.entry) {
    if (const auto problem = access_.check_service(exchange.request, search.role, *match.entry->service))
      return exchange.fail(*problem);
    if (match.is_own || search.id == match.entry->id || !has_id_of_its_host(*match.entry))
      return search.found(*match.entry);
    return exchange.fail(404, "Unknown ID " + in_quotes(search.id) + " on the host " +
                                  exchange.request.caller->address + ". That of another host is named " +
                                  in_quotes(match.entry->id) + ".");
  }
  if (match.is_ambiguous) {
    const std::string why = "Several hosts use the ID " + in_quotes(search.id) + ", and the address " +
                            exchange.request.caller->address + " does not tell which is meant. " +
                            std::string(trust_the_proxy) + ". Or use unique IDs, or name the service as ID@ADDRESS.";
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

/// See UnknownRemovals. Only a caller that may change every service can leave a request for an unknown one.
void Writes::remove_unknown(const Search& search) {
  const Request& request = search.exchange->request;
  const std::vector<core::Key> known = agents_.keys(search.by, search.id);
  std::vector<core::Cancel> commands;
  const auto remove = [&](core::Key key) {
    commands.emplace_back(core::Cancel{.key = std::move(key),
                                       .even_if_unknown = true,
                                       .as_of_ms = search.asked_ms,
                                       .ends_reason_prefix = std::string(maintenance_prefix)});
  };
  for (const core::Key& key : known)
    if (search.by == By::service_id && registry_.core().ended(key) &&
        agents_.choose({key}, request.caller->address).is_own && access_.has_role(request, search.role, key.service))
      remove(key);
  if (access_.has_role(request, search.role, "*")) {
    if (known.empty()) remove(UnknownRemovals::key_of(search.by, search.id, ""));
    remove(UnknownRemovals::key_of(search.by, search.id, request.caller->address));
  } else if (commands.empty() && !registry_.core().hears_all_peers()) {
    return search.exchange->fail(404,
                                 "Unknown ID " + in_quotes(search.id) + ". A node that cannot be reached may know it.");
  }
  cancel_all(search.exchange, std::move(commands));
}

/// Responds when all are done. It is no error if an instance is gone already.
void Writes::cancel_all(const ExchangePtr& exchange, std::vector<core::Cancel> commands) {
  if (commands.empty()) return exchange->respond({});
  struct Progress {
    std::size_t open = 0;
    core::Outcome worst;
  };
  const auto progress = std::make_shared<Progress>(Progress{commands.size(), {}});
  const auto done = [this, exchange, progress](core::Outcome outcome) {
    if (outcome.not_stored) progress->worst = std::move(outcome);
    if (--progress->open == 0) responding(exchange)(progress->worst);
  };
  for (core::Cancel& command : commands) {
    const core::CallerPtr caller = command.even_if_unknown ? nullptr : exchange->request.caller;  // for the audit log
    registry_.execute(caller, std::move(command), /*confirm=*/true, done);
  }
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

void Writes::register_service(const ExchangePtr& exchange) {
  const core::Caller& caller = *exchange->request.caller;
  wire::Service service;
  if (!read_body(*exchange, wire::read_service, service)) return;
  if (service.address.empty() && caller.behind_proxy)
    return exchange->fail(400,
                          "Address is missing, and that of the client is unknown. " + std::string(trust_the_proxy));
  service.agent = caller.address;
  if (service.address.empty()) service.address = caller.address;
  wire::normalize(service);
  const core::Key key = wire::key_of(service);
  if (const auto problem = access_.check_service(exchange->request, Role::register_, key.service))
    return exchange->fail(*problem);
  registry_.after_earlier_writes(key, [this, exchange, service = std::move(service)]() mutable {
    put_with_known_checks(exchange, std::move(service));
  });
}

void Writes::put_with_known_checks(const ExchangePtr& exchange, wire::Service service) {
  const bool replaces =
      wire::parse_flag(exchange->target.parameter("replace-existing-checks").value_or("0")).value_or(false);
  const auto edit = std::make_shared<core::CheckEdit>();
  for (const model::Check& check : service.checks) edit->ids.push_back(check.id);
  if (const core::EntryPtr known = registry_.core().instance(wire::key_of(service)).entry) {
    // As in Consul, checks that the request does not name stay, unless it asks otherwise.
    const auto given = std::exchange(service.checks, registered_service(*known).checks);
    if (replaces)
      std::erase_if(service.checks,
                    [&](const auto& check) { return std::ranges::count(given, check.id, &model::Check::id) == 0; });
    for (const model::Check& check : given) put_check(service, check);
  }
  put(exchange, std::move(service), replaces ? nullptr : edit);
}

void Writes::put(const ExchangePtr& exchange, wire::Service service, std::shared_ptr<const core::CheckEdit> edit) {
  model::Instance instance;
  if (const auto error = wire::to_instance(service, settings_.instance, instance))
    return refuse_field(*exchange, *error);
  core::Register command{wire::key_of(service), model::pack(instance), model::reported_by(service.checks)};
  command.check_edit = std::move(edit);
  // The nodes write the states of the checks into the registration. Such a write must not undo a newer registration.
  const core::EntryPtr known = registry_.core().instance(command.key).entry;
  // And a program that has restarted gets the whole time of its checks again.
  const auto has_timer = [&](const model::Check& check) {
    return check.kind == model::CheckKind::ttl || (check.remove_after_s > 0 && known->visible != core::Status::up);
  };
  command.new_incarnation =
      known && (registered_service(*known) != service || std::ranges::any_of(service.checks, has_timer));
  const auto done = [this, exchange, key = command.key](core::Outcome outcome) {
    if (!core::executed(outcome.result)) return responding(exchange)(std::move(outcome));
    // The same id on the same host was of another service until now.
    std::vector<core::Cancel> commands;
    for (const core::Key& other : agents_.keys(By::service_id, key.id)) {
      const core::EntryPtr entry = registry_.core().instance(other).entry;
      if (entry && other.id == key.id && other != key &&
          access_.has_role(exchange->request, Role::register_, other.service))
        commands.emplace_back(removal_of(other));
    }
    cancel_all(exchange, std::move(commands));
  };
  registry_.execute(exchange->request.caller, std::move(command), /*confirm=*/true, done);
}

void Writes::deregister_service(const ExchangePtr& exchange) {
  const auto found = [this, exchange](const core::Entry& entry) {
    std::vector<core::Cancel> commands{removal_of(entry.key())};
    // Another node may have the same id under another name.
    if (!registry_.core().refill().single && access_.has_role(exchange->request, Role::register_or_operate, "*"))
      commands.emplace_back(
          core::Cancel{.key = UnknownRemovals::key_of(By::service_id, entry.id, registered_service(entry).agent),
                       .even_if_unknown = true});
    cancel_all(exchange, std::move(commands));
  };
  find({exchange, By::service_id, exchange->name, Role::register_or_operate, found, /*may_be_unknown=*/true});
}

/// What an operator has set to keep calls away is neither replaced nor ended.
void Writes::maintenance(const ExchangePtr& exchange) {
  const std::string_view flag = exchange->target.parameter("enable").value_or("");
  const auto enable = flag.empty() ? std::nullopt : wire::parse_flag(flag);
  if (!enable) return exchange->fail(400, "enable must be true or false");
  const auto found = [this, exchange, enables = *enable](const core::Entry& entry) {
    const bool is_kept_away = core::override_value(entry.record).value_or(core::Status::up) != core::Status::up;
    const bool in_maintenance = is_in_maintenance(entry.record);
    // An earlier end of that drain, at another node, must not put the instance back into service.
    if (enables && is_kept_away && !in_maintenance &&
        core::status_if_reachable(entry.record) == core::Status::out_of_service)
      return registry_.execute(nullptr, core::SetOverride{.key = entry.key(), .kind = core::OverrideKind::status},
                               responding(exchange));
    if (!in_maintenance && (enables ? is_kept_away : core::override_value(entry.record).has_value()))
      return exchange->respond({});
    std::string reason = cut_to(exchange->target.parameter("reason").value_or(""), maintenance_reason_bytes_max);
    std::ranges::replace_if(
        reason, [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
    // A request that changes nothing here is written too, since another node may have an earlier one.
    core::Command command = core::ClearOverride{.key = entry.key(), .reason_prefix = std::string(maintenance_prefix)};
    if (enables && in_maintenance)
      command = core::SetOverride{
          .key = entry.key(), .reason = entry.record.override_->reason, .by = entry.record.override_->by};
    else if (enables)
      command = core::SetOverride{.key = entry.key(),
                                  .reason = std::string(maintenance_prefix) + (reason.empty() ? "no reason" : reason)};
    registry_.execute(exchange->request.caller, std::move(command), /*confirm=*/true, responding(exchange));
  };
  find({exchange, By::service_id, exchange->name, Role::register_or_operate, found});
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
  if (!read_body(*exchange, wire::read_added_check, added)) return;
  const auto found = [this, exchange, check = added.check](const core::Entry& entry) {
    change_checks(exchange, entry.key(), check.id, [check](wire::Service& service) {
      put_check(service, check);
      wire::normalize(service);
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
  if (read_body(*exchange, wire::read_check_update, update)) report(exchange, update.state, update.note);
}

void Writes::report(const ExchangePtr& exchange, model::CheckState state, std::string_view note) {
  const auto told = std::make_shared<const core::CheckReport>(
      core::CheckReport{exchange->name, state, cut_to(note, model::Check::note_bytes_max)});
  const auto found = [this, exchange, told](const core::Entry& entry) {
    const std::vector<model::Check> checks = registered_service(entry).checks;
    const auto check = std::ranges::find(checks, told->id, &model::Check::id);
    if (check != checks.end() && check->kind != model::CheckKind::ttl)
      return exchange->fail(400, "CheckID " + in_quotes(told->id) + " does not have associated TTL");
    registry_.execute(exchange->request.caller, core::Renew{.key = entry.key(), .report = told}, responding(exchange));
  };
  find({exchange, By::check_id, exchange->name, Role::register_, found});
}

}  // namespace muster::api::consul
