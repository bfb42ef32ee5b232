#include "server/api/v1/writes.hpp"

#include <algorithm>
#include <concepts>
#include <ranges>
#include <utility>
#include <variant>

#include "proto/model/ascii.hpp"
#include "proto/model/service_name.hpp"
#include "proto/v1/read.hpp"
#include "server/api/common/command_batch.hpp"
#include "server/api/common/conflict.hpp"
#include "server/api/http/client_address.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/uri.hpp"
#include "server/api/http/warning.hpp"
#include "server/api/v1/beside_node.hpp"
#include "server/api/v1/drain_requests.hpp"
#include "server/api/v1/dry_run.hpp"
#include "server/api/v1/instance_document.hpp"
#include "server/api/v1/preconditions.hpp"
#include "server/api/v1/problems.hpp"
#include "server/api/v1/registration.hpp"
#include "server/core/encoding/default_owners.hpp"
#include "server/core/values/copies.hpp"
#include "server/core/values/replacement.hpp"

namespace muster::api::v1 {
namespace {

constexpr std::size_t cancel_reason_bytes_max = 200;  // each tombstone and event keeps it

void refuse(const Exchange& exchange, const Problem& problem) {
  exchange.respond(problem_response(problem));
}

/// Returns the value in `read`. If `read` is an error, responds with the error and returns null.
template <class T>
T* value_of(const Exchange& exchange, muster::v1::Read<T>& read) {
  if (const auto* error = std::get_if<model::FieldError>(&read)) {
    refuse(exchange, field_problem(*error, "body"));
    return nullptr;
  }
  return &std::get<T>(read);
}

/// The response to a write, with the new state of the instance. `sent` is the payload of a registration.
Response instance_response(const Request& request, unsigned status, const core::Outcome& outcome, core::WallMs now_ms,
                           const WriteOptions& options, std::span<const std::string> warnings,
                           std::string_view sent = {}) {
  const core::InstanceState& state = outcome.state;
  Response response;
  response.status = status;
  if (!state.entry) {  // the override of an instance that is gone was removed
    response.status = 204;
  } else {
    response.content_type = json_type;
    InstanceDocument document;
    document.open(*state.entry);
    constexpr std::size_t usual_bytes = 1000;
    response.text.reserve(usual_bytes);
    muster::v1::JsonWriter out(response.text);
    if (request.may_read)
      document.write(out, state, now_ms, warnings);
    else
      document.write_receipt(out, state, now_ms, warnings, sent);
  }
  response.add_header(acknowledged_header, acknowledged(options, outcome));
  if (outcome.not_stored) add_warning(response, not_stored_warning);
  return response;
}

std::string_view renewal_text(core::Result result) {
  switch (result) {
    case core::Result::unknown_instance:
      return "unknown_instance";
    case core::Result::cancelled:
      return "cancelled";
    case core::Result::ignored_as_late:
      return "stale_incarnation";
    case core::Result::limit_reached:
      return "limit_reached";
    case core::Result::not_ready:
      return "not_ready";
    case core::Result::ok:
    case core::Result::created:
    case core::Result::unchanged:
    case core::Result::unknown_status:
    case core::Result::client_is_newer:
    case core::Result::client_is_older:
    case core::Result::replaced:
    case core::Result::unknown_preservation:
    case core::Result::check_refused:
      return "renewed";
  }
  return "renewed";
}

Response renewal_response(const core::Outcome& outcome, bool may_read) {
  Response response;
  response.status = 204;
  warn_of_conflict(response, outcome, may_read);
  if (const auto problem = outcome_problem(outcome)) response = problem_response(*problem);
  return response;
}

/// A stand-in does not count as registered for a later process that returns, unless that one does not serve yet.
bool replaces_stand_in(const core::Register& command, const core::InstanceState& state) {
  return command.may_be_return && state.entry && command.reported != core::Status::starting &&
         core::may_return_as(state.entry->record, *command.incarnation);
}

}  // namespace

std::optional<std::string_view> Writes::body(const Exchange& exchange, std::string& storage) const {
  // Content-Type does not matter: `curl -d` labels JSON as a form, and Node's fetch as plain text.
  const auto read = body_of(exchange.request, settings_.body_bytes_max, storage);
  if (const auto* error = std::get_if<BodyError>(&read)) {
    if (*error == BodyError::too_large) access_.note_refused_request(exchange.request, inflated_body_refusal());
    refuse(exchange, body_problem(*error, settings_.body_bytes_max));
    return std::nullopt;
  }
  return std::get<std::string_view>(read);
}

void Writes::register_instance(const ExchangePtr& exchange) {
  WriteOptions options;
  if (const auto problem = read_write_options(exchange->target.query, /*with_incarnation=*/false, options,
                                              /*with_dry_run=*/!exchange->key.id.empty()))
    return refuse(*exchange, *problem);
  std::string storage;
  const auto text = body(*exchange, storage);
  if (!text) return;
  muster::v1::RegistrationContext context;
  context.service = exchange->key.service;
  if (!exchange->key.id.empty()) context.id = exchange->key.id;  // only a POST has none
  context.caller_address = exchange->request.caller->address;
  context.limits = settings_.instance;
  context.depth_max = settings_.depth_max;
  auto read = muster::v1::read_registration(*text, context);
  note_refusal_by_setting(access_, exchange->request, read);
  auto* registration = value_of(*exchange, read);
  if (registration == nullptr) return;
  if (const auto problem = access_.check_names(exchange->request, exchange->key.service, &registration->instance))
    return refuse(*exchange, *problem);
  if (!registration->address_given)
    if (const auto problem = address_problem(*exchange->request.caller)) return refuse(*exchange, *problem);
  replace_loopback(*registration, *exchange->request.caller, settings_);

  core::Register command;
  command.key = exchange->key;
  if (!context.id) command.key.id = pick_id(registration->instance);
  registration->instance.node_choice = model::NodeChoice::avoids_isolated;
  command.payload = model::pack(registration->instance);
  command.reported = registration->status;
  command.lease = registration->lease;
  command.incarnation = registration->incarnation;
  command.takes_only_spare_room = options.spare;
  if (options.dry_run) return respond_to_dry_run(exchange, registry_, settings_, std::move(command));
  const Requested requested{
      registration->lease, registration->address_given,
      !registration->address_given && is_from_silent_proxy(exchange->request, settings_.trusted_proxies)};
  auto done = [this, exchange, options, requested, key = command.key, sent = command.payload,
               address = registration->instance.address](core::Outcome outcome) {
    if (const auto problem = options.spare ? spare_room_problem(outcome) : outcome_problem(outcome))
      return refuse(*exchange, *problem);
    const bool created = outcome.result == core::Result::created;
    const auto warnings = warnings_of(key, requested, address, outcome, exchange->request.may_read);
    Response response = instance_response(exchange->request, created ? 201 : 200, outcome, registry_.wall_ms(), options,
                                          warnings, *sent);
    const std::string place = "/v1/services/" + percent_encode(key.service) + "/instances/" + percent_encode(key.id);
    response.add_header(created ? "Location" : "Content-Location", place);
    exchange->respond(std::move(response));
  };
  if (has_precondition(exchange->request))
    return register_if_true(exchange, std::move(command), options.w == 2, std::move(done));
  registry_.execute(exchange->request.caller, std::move(command), options.w == 2, std::move(done));
}

void Writes::register_if_true(const ExchangePtr& exchange, core::Register command, bool wait_for_peer,
                              std::function<void(core::Outcome)> done) {
  if (!registry_.ready()) return refuse(*exchange, not_ready_problem());
  command.may_be_return = command.incarnation && exchange->request.header("If-None-Match") == "*" &&
                          !exchange->request.has_header("If-Match");
  core::ReadInstance read{command.key};
  auto check = [this, exchange, write = std::move(command), wait_for_peer,
                finish = std::move(done)](const core::Outcome& outcome) {
    const auto problem = check_preconditions(exchange->request, outcome.state);
    if (problem && !replaces_stand_in(write, outcome.state)) return refuse(*exchange, *problem);
    registry_.execute(exchange->request.caller, write, wait_for_peer, finish);
  };
  registry_.execute(exchange->request.caller, std::move(read), std::move(check));
}

void Writes::renew(Exchange& exchange) {
  std::optional<model::Incarnation> incarnation;
  if (const auto problem = read_incarnation(exchange.target.query, incarnation)) return refuse(exchange, *problem);
  core::Renew command{std::move(exchange.key), std::nullopt, {}, false, incarnation};
  // The callback captures only what the response needs, so that it needs no allocation.
  registry_.execute(std::move(exchange.request.caller), std::move(command), /*confirm=*/false,
                    [&responder = *exchange.responder, may_read = exchange.request.may_read](
                        const core::Outcome& outcome) { responder.respond(renewal_response(outcome, may_read)); });
}

void Writes::renew_many(const ExchangePtr& exchange) {
  if (const auto problem = refuse_parameters(exchange->target.query)) return refuse(*exchange, *problem);
  std::string storage;
  const auto text = body(*exchange, storage);
  if (!text) return;
  auto read = muster::v1::read_renewals(*text, settings_.renew_batch_max, settings_.depth_max);
  auto* renewals = value_of(*exchange, read);
  if (renewals == nullptr) return;
  core::RenewMany command;
  for (const auto& [service, id] : *renewals) command.keys.push_back({model::service_key(service), id});
  for (const core::Key& key : command.keys)
    if (const auto problem = access_.check_service(exchange->request, Role::register_, key.service))
      return refuse(*exchange, *problem);
  auto done = [exchange, items = std::move(*renewals)](core::Outcome outcome) {
    Response response;
    response.content_type = json_type;
    muster::v1::JsonWriter out(response.text);
    out.open_object().key("results").open_array();
    for (std::size_t i = 0; i < items.size(); ++i) {
      out.open_object().text("service", items[i].first).text("id", items[i].second);
      out.text("result", renewal_text(outcome.items.at(i))).close_object();
    }
    out.close_array().close_object();
    exchange->respond(std::move(response));
  };
  registry_.execute(exchange->request.caller, std::move(command), std::move(done));
}

void Writes::run(const ExchangePtr& exchange, core::Command command, WriteOptions options) {
  auto done = [this, exchange, options](core::Outcome outcome) {
    if (const auto problem = outcome_problem(outcome)) return refuse(*exchange, *problem);
    exchange->respond(instance_response(exchange->request, 200, outcome, registry_.wall_ms(), options, {}));
  };
  registry_.execute(exchange->request.caller, std::move(command), options.w == 2, std::move(done));
}

void Writes::set_status(const ExchangePtr& exchange) {
  WriteOptions options;
  if (const auto problem = read_write_options(exchange->target.query, /*with_incarnation=*/false, options))
    return refuse(*exchange, *problem);
  std::string storage;
  const auto text = body(*exchange, storage);
  if (!text) return;
  auto read = muster::v1::read_status(*text, settings_.depth_max);
  const auto* change = value_of(*exchange, read);
  if (change == nullptr) return;
  const core::EntryPtr entry = registry_.core().instance(exchange->key).entry;
  if (entry && change->status == core::Status::up && core::has_original_that_is_not_up(exchange->key, entry->record))
    return refuse(*exchange, original_not_up(entry->record.registration->reported));
  core::SetStatus command{exchange->key, change->status, change->incarnation};
  if (auto moved = entry ? replace_loopback(*entry, command, *exchange->request.caller, settings_) : std::nullopt)
    registry_.execute(exchange->request.caller, *std::move(moved), /*confirm=*/false, [](const core::Outcome&) {});
  run(exchange, std::move(command), options);
}

void Writes::cancel(const ExchangePtr& exchange) {
  WriteOptions options;
  Query others;
  std::string reason;
  for (const auto& [name, value] : exchange->target.query) {
    if (name == "reason")
      reason = value;
    else
      others.emplace_back(name, value);
  }
  if (const auto problem = read_write_options(others, /*with_incarnation=*/true, options))
    return refuse(*exchange, *problem);
  if (!reason.empty())
    if (const auto error = model::check_stored_name("reason", reason, cancel_reason_bytes_max))
      return refuse(*exchange, query_problem("reason", "reason " + error->message + "."));
  core::Cancel command{exchange->key, options.incarnation, std::move(reason)};
  auto done = [exchange, options](core::Outcome outcome) {
    if (const auto problem = outcome_problem(outcome)) return refuse(*exchange, *problem);
    Response response;
    response.status = 204;
    response.add_header(acknowledged_header, acknowledged(options, outcome));
    exchange->respond(std::move(response));
  };
  registry_.execute(exchange->request.caller, std::move(command), options.w == 2, std::move(done));
}

std::optional<core::SetOverride> Writes::read_drain(const Exchange& exchange, std::string default_owner) const {
  std::string storage;
  const auto text = body(exchange, storage);
  if (!text) return std::nullopt;
  auto read = muster::v1::read_drain(*text, settings_.reason_bytes_max, settings_.depth_max);
  auto* drain = value_of(exchange, read);
  if (drain == nullptr) return std::nullopt;
  return drain_command(std::move(*drain), std::move(default_owner), *exchange.request.caller, access_);
}

void Writes::drain(const ExchangePtr& exchange) {
  WriteOptions options;
  if (const auto problem = read_write_options(exchange->target.query, /*with_incarnation=*/false, options))
    return refuse(*exchange, *problem);
  auto command = read_drain(*exchange, core::default_owner(exchange->request.caller->name()));
  if (!command) return;
  command->key = exchange->key;
  run(exchange, std::move(*command), options);
}

void Writes::undrain(const ExchangePtr& exchange) {
  core::ClearOverride command{.key = exchange->key};
  WriteOptions options;
  if (const auto problem =
          read_undrain(exchange->target.query, *exchange->request.caller, core::instance_drain_kind, command, options))
    return refuse(*exchange, *problem);
  if (!command.is_owner_implied) return run(exchange, std::move(command), options);
  auto done = [this, exchange, options](const core::Outcome& outcome) {
    auto problem = outcome_problem(outcome);
    if (outcome.result == core::Result::unchanged)
      problem = problem_of_other_drains(registry_.core(), exchange->key, exchange->request.may_read);
    if (problem) return refuse(*exchange, *problem);
    exchange->respond(instance_response(exchange->request, 200, outcome, registry_.wall_ms(), options, {}));
  };
  registry_.execute(exchange->request.caller, std::move(command), options.w == 2, std::move(done));
}

void Writes::drain_hosts(const ExchangePtr& exchange) {
  if (!registry_.ready()) return refuse(*exchange, not_ready_problem());
  HostSelection selection;
  WriteOptions options;
  std::vector<core::DrainedMachine> machines;
  auto problem = HostSelection::read(exchange->target.query, selection);
  if (!problem) problem = read_write_options(selection.others, /*with_incarnation=*/false, options);
  if (!problem) problem = selection.machines_to_drain(registry_.core(), machines);
  if (problem) return refuse(*exchange, *problem);
  if (const auto command =
          read_drain(*exchange, core::default_owner(exchange->request.caller->name(), core::host_drain_kind)))
    run_for_hosts(exchange, *command, std::move(machines), options);
}

void Writes::undrain_hosts(const ExchangePtr& exchange) {
  if (!registry_.ready()) return refuse(*exchange, not_ready_problem());
  HostSelection selection;
  WriteOptions options;
  core::ClearOverride command;
  auto problem = HostSelection::read(exchange->target.query, selection);
  if (!problem)
    problem = read_undrain(selection.others, *exchange->request.caller, core::host_drain_kind, command, options);
  if (problem) return refuse(*exchange, *problem);
  run_for_hosts(exchange, command, selection.drained_machines(registry_.core()), options);
}

template <class Command>
void Writes::run_for_hosts(const ExchangePtr& exchange, Command command, std::vector<core::DrainedMachine> machines,
                           WriteOptions options) {
  CommandBatch batch;
  for (const core::DrainedMachine& machine : machines) {
    command.key = machine.key();
    registry_.execute(exchange->request.caller, command, options.w == 2, batch.one_more());
  }
  bool ends_own = false;
  if constexpr (std::same_as<Command, core::ClearOverride>) ends_own = command.is_owner_implied;
  batch.close([this, exchange, ends_own, machines = std::move(machines)](const std::vector<core::Outcome>& outcomes) {
    if (ends_own && !machines.empty() && !std::ranges::contains(outcomes, core::Result::ok, &core::Outcome::result)) {
      if (const auto problem =
              problem_of_other_drains(registry_.core(), machines.front().key(), exchange->request.may_read))
        return refuse(*exchange, *problem);
    }
    Response response;
    response.content_type = json_type;
    muster::v1::JsonWriter out(response.text);
    out.open_object().key("hosts").open_array();
    for (const auto& [machine, outcome] : std::views::zip(machines, outcomes)) {
      if (const auto problem = outcome_problem(outcome)) return refuse(*exchange, *problem);
      if (outcome.result != core::Result::ok) continue;
      out.open_object().text("address", machine.address).text_or_null("host_name", machine.name).close_object();
    }
    out.close_array().close_object();
    if (std::ranges::any_of(outcomes, &core::Outcome::not_stored)) add_warning(response, not_stored_warning);
    exchange->respond(std::move(response));
  });
}

void Writes::enable(const ExchangePtr& exchange) {
  WriteOptions options;
  if (const auto problem = read_write_options(exchange->target.query, /*with_incarnation=*/false, options))
    return refuse(*exchange, *problem);
  const core::EntryPtr entry = registry_.core().instance(exchange->key).entry;
  if (entry && core::has_original_that_is_not_up(exchange->key, entry->record))
    return refuse(*exchange, original_not_up(entry->record.registration->reported));
  const core::ClearOverride own_drain{.key = exchange->key,
                                      .owner = core::default_owner(exchange->request.caller->name())};
  registry_.execute(exchange->request.caller, own_drain, [](const core::Outcome&) {});
  if (!entry || entry->record.registration->reported != core::Status::out_of_service)
    return run(exchange, core::ClearOverride{exchange->key}, options);
  if (core::is_checked(entry->record)) {  // an override to UP would hide a failure of its check
    registry_.execute(exchange->request.caller, core::SetStatus{exchange->key}, [](const core::Outcome&) {});
    return run(exchange, core::ClearOverride{exchange->key}, options);
  }
  run(exchange, core::SetOverride{.key = exchange->key, .value = core::Status::up, .kind = core::OverrideKind::status},
      options);
}

void Writes::patch_metadata(const ExchangePtr& exchange) {
  WriteOptions options;
  if (const auto problem = read_write_options(exchange->target.query, /*with_incarnation=*/false, options))
    return refuse(*exchange, *problem);
  std::string storage;
  const auto text = body(*exchange, storage);
  if (!text) return;
  auto read = muster::v1::read_metadata_patch(*text, settings_.instance, settings_.depth_max);
  auto* changes = value_of(*exchange, read);
  if (changes == nullptr) return;
  run(exchange, core::PatchMetadata{exchange->key, std::move(*changes)}, options);
}

void Writes::undo_metadata(const ExchangePtr& exchange) {
  static constexpr std::array<std::string_view, 2> names{"key", "w"};
  core::UndoMetadata command{exchange->key, {}};
  WriteOptions options;
  for (const auto& [name, value] : exchange->target.query) {
    std::optional<Problem> problem;
    if (name == "w")
      problem = read_write_options({{name, value}}, /*with_incarnation=*/false, options);
    else if (name != "key")
      problem = unknown_parameter(name, names);
    else if (value.empty())
      problem = query_problem(name, "key must be a metadata key. To undo all overrides, leave it out.");
    else
      command.keys.insert(value);
    if (problem) return refuse(*exchange, *problem);
  }
  if (exchange->request.body.find_first_not_of(" \t\r\n{}") != std::string_view::npos)  // or all keys would be undone
    return refuse(*exchange, query_problem("key", "Name the keys with the parameter key, not in a body."));
  run(exchange, std::move(command), options);
}

void Writes::release_preservation(const ExchangePtr& exchange) {
  if (const auto problem = refuse_parameters(exchange->target.query)) return refuse(*exchange, *problem);
  const std::vector<std::string>& segments = exchange->target.segments;
  const std::string kind = model::to_lower(without_blanks(segments[2]));
  std::string name;  // the rest of the path: users often do not encode the slash of a subnet
  for (std::size_t i = 3; i < segments.size(); ++i) name.append(i == 3 ? "" : "/").append(segments[i]);
  const bool is_of_service = kind == core::to_string(core::ScopeKind::service) && !name.empty();
  if (const auto problem = access_.check_service(exchange->request, is_of_service ? Role::operate : Role::operate_all,
                                                 model::service_key(name)))
    return refuse(*exchange, *problem);
  for (const core::ScopeKind scope : core::scope_kinds) {
    if (core::to_string(scope) != kind) continue;
    auto done = [exchange, kind, name](core::Outcome outcome) {
      if (outcome.result == core::Result::unknown_preservation)
        return refuse(*exchange, unknown_preservation(kind, name));
      if (const auto problem = outcome_problem(outcome)) return refuse(*exchange, *problem);
      if (!outcome.unanswered.empty() && !exchange->request.may_read) outcome.unanswered = {"another node"};
      if (!outcome.unanswered.empty()) return refuse(*exchange, unanswered_release(outcome.unanswered));
      Response response;
      response.status = 204;
      exchange->respond(std::move(response));
    };
    core::ReleasePreservation command{scope, scope == core::ScopeKind::service ? model::service_key(name) : name};
    return registry_.execute(exchange->request.caller, std::move(command), std::move(done));
  }
  refuse(*exchange, unknown_scope_kind(segments[2]));
}

void Writes::retire(const ExchangePtr& exchange) {
  if (const auto problem = refuse_parameters(exchange->target.query)) return refuse(*exchange, *problem);
  const core::Caller& caller = *exchange->request.caller;
  Retired retired = exchange->key.service.empty()
                        ? retire_(peer::RetiredKind::node, exchange->target.segments.back(), caller)
                        : retire_(peer::RetiredKind::service, exchange->key.service, caller);
  if (const auto* problem = std::get_if<Problem>(&retired)) return refuse(*exchange, *problem);
  const Retirement& retirement = std::get<Retirement>(retired);
  registry_.execute(exchange->request.caller, retirement.store,
                    [exchange, text = retirement.document](const core::Outcome& outcome) {
                      Response response;
                      response.content_type = json_type;
                      response.text = text;
                      if (outcome.not_stored) add_warning(response, not_stored_warning);
                      exchange->respond(std::move(response));
                    });
}

}  // namespace muster::api::v1
