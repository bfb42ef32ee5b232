#include <utility>

#include "proto/consul/mapping.hpp"
#include "proto/model/ascii.hpp"
#include "server/api/consul/listed.hpp"
#include "server/api/consul/writes.hpp"

// External services. They belong to the node that the request names, and no caller finds them in its agent.
namespace muster::api::consul {
namespace {

/// Responds, and returns false, if the request is for another datacenter.
bool accepts_datacenter(const Exchange& exchange, const std::string& named, const Settings& settings) {
  if (settings.is_own_datacenter(named)) return true;
  exchange.fail(400, "Invalid request: Datacenter must be " + settings.datacenter + ": see consul.datacenter");
  return false;
}

core::Register removal_of_check(const core::Entry& entry, const std::string& id) {
  std::vector<model::Check> checks = core::checks_of(entry.record);
  std::erase_if(checks, [&](const model::Check& check) { return check.id == id; });
  core::Register command{entry.key(), model::with_checks(*entry.record.registration->payload, checks)};
  command.check_edit = std::make_shared<const core::CheckEdit>(core::CheckEdit{{id}, /*only_checks=*/true});
  return command;
}

}  // namespace

void Writes::register_in_catalog(const ExchangePtr& exchange) {
  wire::CatalogUpdate update;
  if (!read_body(*exchange, [&](auto body, int depth) { return wire::read_catalog_update(body, depth, update); }))
    return;
  if (update.service && !settings_.is_own_datacenter(update.datacenter))
    access_.note_refused_registration(exchange->request, {wire::service_key_of(update.service->name), {}},
                                      datacenter_refusal(update.datacenter));
  if (!accepts_datacenter(*exchange, update.datacenter, settings_)) return;
  if (update.service) {
    const std::string service = wire::service_key_of(update.service->name);
    if (const auto problem = access_.check_service(exchange->request, Role::register_, service))
      return exchange->fail(*problem);
    if (const auto problem = access_.check_names(exchange->request, service)) return exchange->fail(*problem);
  } else if (!registry_.ready()) {
    return exchange->fail(503, starting);
  }
  const auto is_allowed = [this, &request = exchange->request](const core::Key& key) {
    return access_.has_role(request, Role::register_, key.service);
  };
  const auto plan = std::make_shared<CatalogPlan>(registry_, access_, agents_, std::move(update), is_allowed);
  if (const auto refusal = plan->prepare(settings_.instance)) {
    access_.note_refused_registration(exchange->request, refusal->key, refusal->by_setting);
    return exchange->fail(refusal->status, refusal->text);
  }
  if (const std::string& warning = plan->warning(); !warning.empty()) {
    access_.warn(*exchange->request.caller, "Consul catalog request not fully honoured", warning);
    exchange->warnings.append(exchange->warnings.empty() ? "" : " ").append(warning);
  }
  follow_plan(exchange, plan);
}

void Writes::follow_plan(const ExchangePtr& exchange, const std::shared_ptr<CatalogPlan>& plan) {
  if (plan->is_done()) return responding(exchange)({});
  const core::Key next = plan->next_key();
  registry_.after_earlier_writes(next, [this, exchange, plan] {
    auto step = plan->take_step();
    if (!step) return follow_plan(exchange, plan);
    exchange->next_write = [this, plan](const ExchangePtr& same) { follow_plan(same, plan); };
    wire::Service& service = step->updated.service;
    const core::Key key = wire::key_of(service);
    // After a partition, the node may have had the id at several addresses.
    Replaced replaced;
    for (const core::Key& other :
         agents_.keys(Agents::By::service_id, service.id, {{Agents::By::agent, wire::agent_of_node(service.node)}}))
      if (core::EntryPtr entry = registry_.core().instance(other).entry;
          entry && other != key && access_.has_role(exchange->request, Role::register_, other.service))
        replaced.push_back(std::move(entry));
    const auto edit = std::make_shared<const core::CheckEdit>(core::CheckEdit{std::move(step->updated.written_checks)});
    const bool moves = step->known && step->known->key() != key;
    put(exchange, std::move(service), moves || step->updated.replaces_all_checks ? nullptr : edit, replaced);
  });
}

void Writes::deregister_in_catalog(const ExchangePtr& exchange) {
  wire::CatalogRemoval named;
  if (!read_body(*exchange, [&](auto body, int depth) { return wire::read_catalog_removal(body, depth, named); }) ||
      !accepts_datacenter(*exchange, named.datacenter, settings_))
    return;
  if (!registry_.ready()) return exchange->fail(503, starting);
  const bool of_check = !named.check_id.empty();
  const Agents::Name node{Agents::By::node, model::to_lower(named.node)};
  const Role role = of_check ? Role::register_ : Role::register_or_operate;
  std::vector<core::Command> commands;
  std::string foreign_service;
  for (const core::Key& key : of_check ? agents_.keys(Agents::By::check_id, named.check_id, {node})
                              : named.service_id.empty()
                                  ? agents_.keys(node.first, node.second, {node})
                                  : agents_.keys(Agents::By::service_id, named.service_id, {node})) {
    const core::EntryPtr entry = registry_.core().instance(key).entry;
    if (!entry || (!named.service_id.empty() && registered_service(*entry).id != named.service_id)) continue;
    if (access_.has_role(exchange->request, role, key.service))
      commands.push_back(of_check ? core::Command(removal_of_check(*entry, named.check_id)) : removal_of(key));
    else
      foreign_service = key.service;
  }
  // A node is not removed in part. But another team must not be able to keep an instance listed by using its id.
  const bool of_node = !of_check && named.service_id.empty();
  if (!foreign_service.empty() && (of_node || commands.empty()))
    if (const auto problem = access_.check_found_service(exchange->request, role, foreign_service))
      return exchange->fail(*problem);
  if (commands.empty() && !registry_.core().hears_all_peers())
    return exchange->fail(503, "This node knows no such service, but one that cannot be reached may. Try again later.");
  execute_and_respond(exchange, std::move(commands));
}

}  // namespace muster::api::consul
