#include "server/api/consul/catalog_plan.hpp"

#include <algorithm>

#include "proto/consul/mapping.hpp"
#include "proto/model/ascii.hpp"
#include "server/api/consul/listed.hpp"

namespace muster::api::consul {
namespace {

bool has_node_checks(const wire::CatalogUpdate& update) {
  return std::ranges::any_of(update.checks, [](const auto& given) { return given.service_id.empty(); });
}

/// For another instance that takes over its checks. If they fail, they must not start there as passed.
wire::Service with_known_failure(const core::Entry& entry) {
  wire::Service service = registered_service(entry);
  for (model::Check& check : service.checks)
    if (check.is_run() && core::is_unreachable(entry.record)) check.starts_passed = false;
  return service;
}

}  // namespace

/// Prefers an external service to that of an agent.
core::EntryPtr CatalogPlan::find(const std::string& id) const {
  core::EntryPtr out;
  for (const core::Key& key :
       agents_.keys(Agents::By::node, model::to_lower(update_.node), {{Agents::By::service_id, id}})) {
    core::EntryPtr entry = registry_.core().instance(key).entry;
    if (!entry || !is_allowed_(key)) continue;
    const wire::Service service = registered_service(*entry);
    if (!service.node.empty() && update_.defines(id) && !may_inherit_from(key.service)) continue;
    if (service.id == id && (!out || !service.node.empty())) out = std::move(entry);
  }
  return out;
}

core::EntryPtr CatalogPlan::any_external() const {
  for (const core::Key& key : agents_.keys(Agents::By::agent, wire::agent_of_node(update_.node)))
    if (core::EntryPtr entry = registry_.core().instance(key).entry; entry && is_allowed_(key)) return entry;
  return nullptr;
}

/// Scripts may leave out ServiceID, or give the service's name. Their checks must not hide the other
/// services of the node.
void CatalogPlan::assign_checks_to(const wire::Service& service) {
  core::EntryPtr known = find(service.id);
  if (!known) known = neighbour_to_inherit_from();
  const auto of_node = known ? registered_service(*known).node_checks : std::vector<std::string>();
  for (wire::CatalogCheck& given : update_.checks) {
    if (given.service_id == service.name && !find(service.name)) given.service_id = service.id;
    if (!given.service_id.empty() || std::ranges::count(of_node, given.check.id) > 0) continue;
    given.service_id = service.id;
    warning_ = "Check has no ServiceID, and counts only for this service. Send a check of the node without Service.";
  }
}

/// An administrator may change all services of a node. Its request must not carry one team's data to another.
bool CatalogPlan::may_inherit_from(const std::string& service) const {
  return update_.service && access_.may_pass_on(service, wire::service_key_of(update_.service->name));
}

/// The instance from which a new one gets the address and the checks of their node, or null.
core::EntryPtr CatalogPlan::neighbour_to_inherit_from() const {
  std::string refused_service;
  for (const core::Key& key : agents_.keys(Agents::By::agent, wire::agent_of_node(update_.node))) {
    core::EntryPtr entry = registry_.core().instance(key).entry;
    if (!entry || key.service == refused_service || !is_allowed_(key)) continue;
    if (may_inherit_from(key.service)) return entry;
    refused_service = key.service;
  }
  return nullptr;
}

std::optional<CatalogPlan::Step> CatalogPlan::step_for(const std::string& id) const {
  const core::EntryPtr entry = find(id);
  if (!entry) {
    if (!update_.defines(id)) return std::nullopt;
    const core::EntryPtr other = neighbour_to_inherit_from();
    if (!other) return Step{wire::create_service(update_, nullptr)};
    const wire::Service neighbour = with_known_failure(*other);
    return Step{wire::create_service(update_, &neighbour)};
  }
  wire::Service known = registered_service(*entry);
  if (known.node.empty()) {
    if (update_.service && update_.defines(id)) known.tags = update_.service->tags;
    return Step{{std::move(known)}, entry};
  }
  // The services of one node may each bring their own Address.
  const bool moves = !update_.service;
  Step step{wire::update_service(update_, known, moves), entry};
  if (wire::key_of(step.updated.service) != entry->key())
    step.updated = wire::update_service(update_, with_known_failure(*entry), moves);
  return step;
}

/// A node may have thousands of services, so they are read only if the request can concern all of them.
std::set<std::string> CatalogPlan::ids_changed_with_node() const {
  std::set<std::string> out;
  const core::EntryPtr first = any_external();
  if (!first) return out;
  const bool may_move =
      !update_.service && (update_.checks.empty() || registered_service(*first).node_address != update_.node_address);
  if (!has_node_checks(update_) && (!may_move || update_.keeps_node || update_.node_address.empty())) return out;
  for (const core::Key& key : agents_.keys(Agents::By::agent, wire::agent_of_node(update_.node))) {
    const core::EntryPtr entry = registry_.core().instance(key).entry;
    if (!entry || !is_allowed_(key)) continue;
    const wire::Service known = registered_service(*entry);
    if (const auto step = step_for(known.id); step && step->updated.service != known) out.insert(known.id);
    if (out.size() > steps_max) break;
  }
  return out;
}

CatalogPlan::Refusal CatalogPlan::unknown(const std::string& what) const {
  if (!registry_.core().hears_all_peers())
    return {503, "This node knows no such service, but one that cannot be reached may. Try again later."};
  return {400, "The node " + in_quotes(update_.node) + " has no " + what +
                   " that this caller may change. Register the service first, or together with the check."};
}

/// Consul's agent would undo every other change within minutes.
std::optional<CatalogPlan::Refusal> CatalogPlan::check_change_of_agents_service(const wire::Service& known) {
  if (!update_.service || !update_.defines(known.id) || !known.enables_tag_override ||
      wire::service_key_of(update_.service->name) != wire::service_key_of(known.name))
    return Refusal{409, in_quotes(known.id) +
                            " belongs to an agent, so change it under /v1/agent. The catalog can change only its tags, "
                            "and only if it has registered with EnableTagOverride."};
  const wire::Service& given = *update_.service;
  const bool changes_checks = !update_.checks.empty() || (update_.removes_checks && !known.checks.empty());
  if (changes_checks || given.port != known.port || given.meta != known.meta || given.weights != known.weights ||
      (!given.address.empty() && given.address != known.shown_address()))
    warning_ = "Only Tags is taken: the service belongs to an agent.";
  return std::nullopt;
}

std::optional<CatalogPlan::Refusal> CatalogPlan::add_step(const std::string& id, const model::InstanceLimits& limits) {
  const auto step = step_for(id);
  if (!step) return unknown("service " + in_quotes(id));
  const wire::Service& service = step->updated.service;
  if (service.node.empty())
    if (auto refusal = check_change_of_agents_service(registered_service(*step->known))) return refusal;
  if (service.address.empty()) return Refusal{400, "Invalid request: Address is missing"};
  model::Instance instance;
  if (const auto error = wire::to_instance(service, limits, instance))
    return Refusal{
        400,
        "Invalid request for " + in_quotes(id) + ": " + error->field.substr(0, shown_bytes_max) + " " + error->message,
        wire::key_of(service), setting_refusal(*error)};
  const core::Key key = wire::key_of(service);
  for (const core::Key& other : agents_.keys(Agents::By::service_id, key.id)) {
    const core::EntryPtr entry = registry_.core().instance(other).entry;
    if (entry && other.id == key.id && is_allowed_(other) && registered_service(*entry).agent != service.agent)
      return Refusal{409, in_quotes(key.id) + " belongs to the node " +
                              in_quotes(registered_service(*entry).node_name()) +
                              ". Name that node, deregister the service first, or use another ID."};
  }
  steps_.emplace_back(id, key);
  return std::nullopt;
}

std::optional<CatalogPlan::Refusal> CatalogPlan::prepare(const model::InstanceLimits& limits) {
  if (update_.service) {
    const wire::Service& service = *update_.service;
    assign_checks_to(service);
    if (auto refusal = add_step(service.id, limits)) return refusal;
  } else if (!any_external()) {
    if (has_node_checks(update_)) return unknown("external service");
    warning_ = "Node is not stored: a node exists only while it has services, so repeat its Address with the first.";
  }
  std::set<std::string> ids = ids_changed_with_node();
  for (const wire::CatalogCheck& given : update_.checks)
    if (!given.service_id.empty()) ids.insert(given.service_id);
  if (update_.service) ids.erase(update_.service->id);
  if (steps_.size() + ids.size() > steps_max)
    return Refusal{400,
                   "A request may change " + std::to_string(steps_max) +
                       " services. Set SkipNodeUpdate, and give each service its Address and each check a ServiceID."};
  for (const std::string& id : ids)
    if (auto refusal = add_step(id, limits)) return refusal;
  return std::nullopt;
}

std::optional<CatalogPlan::Step> CatalogPlan::take_step() {
  auto step = step_for(steps_.back().first);
  steps_.pop_back();
  return step;
}

}  // namespace muster::api::consul
