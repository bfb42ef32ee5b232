#include "server/api/v1/deregistrations.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <ranges>
#include <utility>

#include "proto/model/endpoint.hpp"
#include "proto/model/service_name.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/api/http/document.hpp"
#include "server/api/v1/parameters.hpp"
#include "server/api/v1/problems.hpp"
#include "server/core/encoding/author.hpp"
#include "server/core/encoding/default_owners.hpp"
#include "server/core/encoding/fields.hpp"
#include "server/core/encoding/maintenance.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::api::v1 {
namespace {

constexpr std::size_t listed_deregistrations_max = 10'000;

std::string_view deregistered_by(const core::Entry& entry) {
  return core::name_of_author(entry.record.tombstone->cancelled_by);
}

void write_deregistration(muster::v1::JsonWriter& out, const core::Entry& entry) {
  const core::Record& record = entry.record;
  const model::Endpoint endpoint = model::endpoint_of(model::unpacked(*record.registration->payload));
  out.open_object().text("service", *entry.service).text("id", entry.id);
  out.text("address", endpoint.host).count("port", endpoint.port).text_or_null("by", deregistered_by(entry));
  out.time("at", core::time_of_write(record, record.tombstone->cancelled));
  out.boolean("checked", core::is_checked(record)).close_object();
}

/// Whether a status or a maintenance kept calls away. These end with a deregistration, while drains stay by themselves.
bool has_lost_override(const core::Record& record) {
  return core::Maintenance::of(record) || core::field::was_out.in(record).version > core::end_of_last_life(record);
}

std::deque<core::Command> commands_to_register(const core::Entry& ended, core::WallMs now_ms) {
  const core::Record& record = ended.record;
  const core::Key key = ended.key();
  std::deque<core::Command> out;
  out.emplace_back(
      core::Register{.key = key, .payload = record.registration->payload, .reported = record.registration->reported});
  core::PatchMetadata patches{key};
  if (record.metadata_overrides)
    for (const auto& [name, patch] : *record.metadata_overrides)
      if (core::find_patch(record, name) != nullptr) patches.changes.emplace(name, patch.value);
  if (!patches.changes.empty()) out.emplace_back(std::move(patches));
  const std::chrono::milliseconds absence(now_ms - core::time_of_write(record, record.tombstone->cancelled));
  for (const model::Check& check : core::checks_of(record)) {
    if (check.kind != model::CheckKind::ttl || absence < std::chrono::seconds(check.interval_s)) continue;
    const core::CheckReport expiry{check.id, model::CheckState::failing, "TTL expired"};
    out.emplace_back(core::Renew{.key = key, .report = std::make_shared<const core::CheckReport>(expiry)});
  }
  return out;
}

/// Registers a checked instance as it was, and drains it until it is complete. Only its own heartbeat shows that an
/// instance with a lease still runs, so that one is just let in again. Both stay drained if they were out of service.
std::deque<core::Command> commands_to_restore(const core::Entry& ended, const core::Caller& caller,
                                              core::WallMs now_ms) {
  const core::Key key = ended.key();
  std::deque<core::Command> out{core::UndoCancel{key}};
  if (core::is_checked(ended.record)) out = commands_to_register(ended, now_ms);
  core::SetOverride drain{.key = key, .even_if_absent = true};
  if (has_lost_override(ended.record)) {
    drain.reason = "it was out of service when it was deregistered";
    drain.owner = core::default_owner(caller.name());
    out.emplace_front(std::move(drain));
  } else if (out.size() > 1) {
    drain.reason = "it is being restored";
    drain.ttl = std::chrono::minutes(1);
    drain.owner = "restore";
    out.emplace_back(core::ClearOverride{.key = key, .owner = drain.owner});
    out.emplace_front(std::move(drain));
  }
  return out;
}

void respond_to_restore(const Exchange& exchange, const core::Outcome& outcome) {
  Response response;
  response.status = 204;
  if (outcome.result == core::Result::unknown_instance)
    response = problem_response(nothing_to_restore());
  else if (const auto problem = outcome_problem(outcome))
    response = problem_response(*problem);
  exchange.respond(std::move(response));
}

}  // namespace

void Deregistrations::list(const ExchangePtr& exchange) {
  static constexpr std::array<std::string_view, 2> names{"service", "by"};
  if (!registry_.ready()) return exchange->respond(problem_response(not_ready_problem()));
  std::string service, by;
  for (const auto& [name, value] : exchange->target.query) {
    if (!std::ranges::contains(names, name)) return exchange->respond(problem_response(unknown_parameter(name, names)));
    std::string& wanted = name == "by" ? by : service;
    if (value.empty() || !wanted.empty())
      return exchange->respond(problem_response(query_problem(name, name + " must be one name, or be left out.")));
    wanted = value;
  }
  std::vector<core::EntryPtr> found =
      registry_.core().restorable(model::service_key(model::name_without_slashes(service)));
  std::erase_if(found, [&](const core::EntryPtr& entry) {
    return !exchange->request.readable().shows(*entry->service) || (!by.empty() && deregistered_by(*entry) != by);
  });
  std::ranges::sort(found, std::greater(), [](const core::EntryPtr& one) { return one->record.tombstone->cancelled; });
  std::string body;
  muster::v1::JsonWriter out(body);
  out.open_object().key("instances").open_array();
  for (const core::EntryPtr& entry : found | std::views::take(listed_deregistrations_max))
    write_deregistration(out, *entry);
  out.close_array().boolean("truncated", found.size() > listed_deregistrations_max).close_object();
  const std::string etag = api::etag_of(body);
  exchange->respond(document_response(exchange->request, etag, std::move(body), json_type));
}

void Deregistrations::restore(const ExchangePtr& exchange) {
  if (const auto problem = refusal_of_plain_request(*exchange, registry_))
    return exchange->respond(problem_response(*problem));
  if (const core::EntryPtr ended = registry_.core().restorable(exchange->key))
    return run_in_order(exchange, commands_to_restore(*ended, *exchange->request.caller, registry_.wall_ms()));
  run_in_order(exchange, {core::UndoCancel{exchange->key}});
}

void Deregistrations::run_in_order(const ExchangePtr& exchange, std::deque<core::Command> commands) {
  core::Command first = std::move(commands.front());
  commands.pop_front();
  registry_.execute(exchange->request.caller, std::move(first), /*confirm=*/true,
                    [this, exchange, rest = std::move(commands)](const core::Outcome& outcome) {
                      if (rest.empty() || !core::executed(outcome.result))
                        return respond_to_restore(*exchange, outcome);
                      run_in_order(exchange, rest);
                    });
}

}  // namespace muster::api::v1
