#include <algorithm>
#include <set>
#include <utility>

#include "proto/consul/scalars.hpp"
#include "proto/model/utf8.hpp"
#include "server/api/consul/listed.hpp"
#include "server/api/consul/writes.hpp"
#include "server/core/values/failure_facts.hpp"
#include "server/core/values/status_rules.hpp"

// The maintenance of a service or of a host. See core/merge/maintenance_rules.hpp.
namespace muster::api::consul {
namespace {

constexpr std::size_t maintenance_reason_bytes_max = 1000;

/// Responds, and returns nothing, if the parameter is wrong.
std::optional<bool> read_enable(const Exchange& exchange) {
  const std::string_view flag = exchange.target.parameter("enable").value_or("");
  const auto enable = flag.empty() ? std::nullopt : wire::parse_flag(flag);
  if (!enable) exchange.fail(400, "enable must be true or false");
  return enable;
}

std::string maintenance_reason(const Exchange& exchange) {
  std::string reason(
      model::utf8_prefix(exchange.target.parameter("reason").value_or(""), maintenance_reason_bytes_max));
  std::ranges::replace_if(reason, [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
  return reason.empty() ? "no reason" : reason;
}

/// Whether an operator has set something that a maintenance must leave as it is.
bool operator_decides(const core::Record& record, bool enables) {
  const std::optional<core::Status> set = core::unowned_value(record);
  return set && !core::Maintenance::of(record) && (!enables || set != core::Status::up);
}

/// Any team can name any host in its metadata, but only a process on that host can call from its address.
bool has_called_from(const core::Record& record, const std::string& host) {
  return core::has_own_address(record) && model::addresses_in(*record.registration->payload).address == host;
}

}  // namespace

/// What an operator has set to keep calls away is neither replaced nor ended.
void Writes::maintenance(const ExchangePtr& exchange) {
  const auto enable = read_enable(*exchange);
  if (!enable) return;
  const auto found = [this, exchange, enables = *enable](const core::Entry& entry) {
    const core::PutFact stored_end{core::end_of_instance_maintenance(entry.key())};
    if (operator_decides(entry.record, enables)) {
      if (!enables) return execute_and_respond(exchange, {stored_end});
      if (core::status_under(core::unowned_value(entry.record), entry.record) != core::Status::out_of_service)
        return exchange->respond({});
      // An earlier end of that drain, at another node, must not put the instance back into service.
      return registry_.execute(nullptr, core::SetOverride{.key = entry.key(), .kind = core::OverrideKind::status},
                               responding(exchange));
    }
    const std::string agent = registered_service(entry).agent;
    core::Maintenance wanted = maintenance_.of_instance(entry, agent);
    if (!enables) {
      wanted.of_instance = {};
      if (!wanted) wanted = maintenance_.of_host(agent, *entry.service);
    } else if (wanted.of_instance && !wanted.of_host) {
      wanted.of_instance.since_ms = 0;
    } else {
      wanted.of_instance = {maintenance_reason(*exchange)};
      if (!wanted.of_host) wanted.by = exchange->request.caller->name();
    }
    // A request that changes nothing here is written too, since another node may have an earlier one.
    core::Command command = core::command_for(entry.key(), wanted, core::Purpose::instance_maintenance);
    if (!enables) return execute_and_respond(exchange, {std::move(command), stored_end});
    registry_.execute(exchange->request.caller, std::move(command), /*confirm=*/true, responding(exchange));
  };
  find({exchange, Agents::By::service_id, exchange->name, Role::register_or_operate, found});
}

void Writes::host_maintenance(const ExchangePtr& exchange) {
  const auto enable = read_enable(*exchange);
  if (!enable) return;
  // All hosts behind the proxy would be drained.
  if (*enable && exchange->request.caller->behind_proxy)
    return exchange->fail(400, "The host of the client is unknown. " + std::string(trust_the_proxy));
  if (!registry_.ready()) return exchange->fail(503, starting);
  const Request& request = exchange->request;
  const std::set<std::string> agents{exchange->host, request.caller->address};  // see Agents::own_keys()
  core::Maintenance asked{.by = request.caller->name()};
  if (*enable) asked.of_host.reason = maintenance_reason(*exchange);
  std::vector<core::Command> commands;
  std::set<std::string> services, foreign_services;
  bool is_surely_shared = false;
  const auto may_change = [&](const core::Key& key) {
    return access_.has_role(request, Role::register_or_operate, key.service);
  };
  const bool may_change_all = may_change({"*", ""}), ends_in_part = !*enable && !may_change_all;
  for (const std::string& agent : agents) {
    if (access_.has_tokens()) asked.host = agent;
    for (const auto& [key, present] : maintenance_.absent_of(agent)) {
      if (!may_change(key)) continue;
      services.insert(key.service);
      if (ends_in_part) maintenance_.keep_for_other_teams(key, present, agent, commands);
      commands.push_back(core::command_for(key, asked));
    }
    for (const core::Key& key : agents_.keys(Agents::By::agent, agent)) {
      const core::EntryPtr entry = registry_.core().instance(key).entry;
      if (!entry) continue;
      if (!may_change(key)) {
        foreign_services.insert(key.service);
        is_surely_shared = is_surely_shared || has_called_from(entry->record, agent);
        continue;
      }
      services.insert(key.service);
      const auto present = core::Maintenance::of(entry->record);
      if (*enable ? operator_decides(entry->record, /*enables=*/true) : !present.of_host) continue;
      if (ends_in_part) maintenance_.keep_for_other_teams(key, present, agent, commands);
      const core::Maintenance::Request own = maintenance_.of_instance(*entry, agent).of_instance;
      commands.push_back(core::command_for(key, {asked.of_host, own, asked.by, asked.host}));
    }
  }
  // A maintenance does not begin in part, since the caller would take the host for drained. But it ends in part, since
  // another team must not be able to keep the caller's instances drained.
  if (!foreign_services.empty() && ((*enable && is_surely_shared) || services.empty()))
    if (const auto problem = access_.check_found_service(request, Role::register_or_operate, *foreign_services.begin()))
      return exchange->fail(*problem);
  if (!foreign_services.empty()) exchange->warnings = "The services that this token may not change stay as they are.";
  if (*enable && services.empty())
    return exchange->fail(
        404, "The host " + exchange->host + " has registered nothing. For other instances, use `muster drain`.");
  // Only a caller that may change every service can store a request for those that this node does not know.
  if (may_change_all) services = {"*"};
  if (services.empty() && !registry_.core().hears_all_peers())
    return exchange->fail(
        503, "This node knows no service of the host, but one that cannot be reached may. Try again later.");
  // These come last, so that no peer corrects a drain that this request is about to change.
  for (const std::string& agent : agents) {
    const core::HostRequest stored{agent, *enable};
    if (!services.empty() && !services.contains("*")) commands.emplace_back(core::PutFact{stored.for_author(asked.by)});
    for (const std::string& service : services) commands.emplace_back(core::PutFact{stored.for_service(service)});
  }
  execute_and_respond(exchange, std::move(commands));
}

}  // namespace muster::api::consul
