#include "server/api/v1/deregistrations.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <ranges>
#include <utility>

#include "proto/model/endpoint.hpp"
#include "proto/model/service_name.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/api/v1/parameters.hpp"
#include "server/api/v1/problems.hpp"
#include "server/core/encoding/author.hpp"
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
  Response response;
  response.content_type = json_type;
  muster::v1::JsonWriter out(response.text);
  out.open_object().key("instances").open_array();
  for (const core::EntryPtr& entry : found | std::views::take(listed_deregistrations_max))
    write_deregistration(out, *entry);
  out.close_array().boolean("truncated", found.size() > listed_deregistrations_max).close_object();
  exchange->respond(std::move(response));
}

/// Only its own heartbeat shows that an instance with a lease still runs, so that one is not registered here.
void Deregistrations::restore(const ExchangePtr& exchange) {
  if (const auto problem = refusal_of_plain_request(*exchange, registry_))
    return exchange->respond(problem_response(*problem));
  if (const core::EntryPtr ended = registry_.core().restorable(exchange->key); ended && core::is_checked(ended->record))
    return register_again(exchange, ended->record);
  registry_.execute(exchange->request.caller, core::UndoCancel{exchange->key}, /*confirm=*/true,
                    [exchange](const core::Outcome& outcome) { respond_to_restore(*exchange, outcome); });
}

void Deregistrations::register_again(const ExchangePtr& exchange, const core::Record& record) {
  core::PatchMetadata patches{exchange->key};
  if (record.metadata_overrides)
    for (const auto& [key, patch] : *record.metadata_overrides)
      if (core::find_patch(record, key) != nullptr) patches.changes.emplace(key, patch.value);
  const auto done = [this, exchange, patches](const core::Outcome& outcome) {
    if (patches.changes.empty() || !core::executed(outcome.result)) return respond_to_restore(*exchange, outcome);
    registry_.execute(exchange->request.caller, patches,
                      [exchange](const core::Outcome& patched) { respond_to_restore(*exchange, patched); });
  };
  core::Register command{
      .key = exchange->key, .payload = record.registration->payload, .reported = record.registration->reported};
  registry_.execute(exchange->request.caller, std::move(command), /*confirm=*/true, done);
}

}  // namespace muster::api::v1
