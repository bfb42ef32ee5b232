#include "server/api/v1/replaced_elsewhere.hpp"

#include <utility>
#include <variant>

#include "proto/model/payload.hpp"
#include "proto/v1/read.hpp"
#include "server/api/v1/beside_node.hpp"
#include "server/api/v1/problems.hpp"

namespace muster::api::v1 {
namespace {

std::uint16_t number_of(const model::Port& port) {
  return port.enabled ? port.number : 0;
}

bool is_elsewhere(const model::Addresses& later, const OwnPlace& own) {
  const auto is_other = [&](std::uint16_t port) { return port != 0 && port != own.port && port != own.secure_port; };
  return later.address != own.address || is_other(number_of(later.port)) || is_other(number_of(later.secure_port));
}

}  // namespace

std::optional<OwnPlace> read_own_place(const Exchange& exchange, const Settings& settings) {
  const muster::v1::RegistrationContext context{.service = exchange.key.service,
                                                .id = exchange.key.id,
                                                .caller_address = exchange.request.caller->address,
                                                .limits = settings.instance,
                                                .depth_max = settings.depth_max};
  auto read = muster::v1::read_registration(exchange.request.body, context);
  auto* const registration = std::get_if<muster::v1::Registration>(&read);
  if (registration == nullptr || !registration->address_given) return std::nullopt;
  replace_loopback(*registration, *exchange.request.caller, settings);
  model::Instance& instance = registration->instance;
  return OwnPlace{std::move(instance.address), number_of(instance.port), number_of(instance.secure_port)};
}

std::optional<Problem> replaced_elsewhere(const core::Outcome& outcome, const OwnPlace& own) {
  if (outcome.replacement != core::Replacement::registered || !outcome.state.entry) return std::nullopt;
  const auto& later = *outcome.state.entry->record.registration;
  // The process's own word counts, and not the visible status: an operator's drain does not undo a move.
  if (later.reported != core::Status::up) return std::nullopt;
  if (!is_elsewhere(model::addresses_in(*later.payload), own)) return std::nullopt;
  std::optional<Problem> problem = outcome_problem(outcome);
  if (!problem) return std::nullopt;
  problem->detail = "A later process at another address or port has taken the id, so this registration has ended.";
  problem->replacement = "elsewhere";
  problem->next_incarnation = 0;
  return problem;
}

}  // namespace muster::api::v1
