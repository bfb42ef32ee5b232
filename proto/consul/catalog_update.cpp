#include "proto/consul/catalog_update.hpp"

#include <algorithm>
#include <utility>

#include "proto/consul/mapping.hpp"
#include "proto/model/ascii.hpp"

namespace muster::consul {
namespace {

/// The state of a check that the nodes run is theirs to decide, so it stays.
void put_catalog_check(const CatalogCheck& given, UpdatedService& out) {
  Service& service = out.service;
  model::Check check = given.check;
  const auto known = std::ranges::find(service.checks, check.id, &model::Check::id);
  const bool was_run = known != service.checks.end() && known->is_run();
  const bool was_unknown = known != service.checks.end() && known->kind == model::CheckKind::unknown;
  if ((was_run && given.is_copied) || (was_unknown && !check.is_run())) return;
  if (was_run && check.is_run()) check.state = known->state;
  if (given.service_id.empty() && std::ranges::count(service.node_checks, check.id) == 0)
    service.node_checks.push_back(check.id);
  out.written_checks.push_back(check.id);
  if (known == service.checks.end())
    service.checks.push_back(std::move(check));
  else
    *known = std::move(check);
}

void remove_own_checks(UpdatedService& out) {
  Service& service = out.service;
  const auto is_own = [&](const model::Check& check) { return std::ranges::count(service.node_checks, check.id) == 0; };
  for (const model::Check& check : service.checks)
    if (is_own(check)) out.written_checks.push_back(check.id);
  std::erase_if(service.checks, is_own);
  // Replacing all would write the node's checks again, and could undo a status that another muster node has taken.
  out.replaces_all_checks = service.checks.empty();
}

}  // namespace

std::string agent_of_node(const std::string& node) {
  return "node " + model::to_lower(node);
}

UpdatedService update_service(const CatalogUpdate& update, const Service& known, bool moves) {
  const bool is_defined = update.defines(known.id);
  UpdatedService out{is_defined ? update.service.value_or(known) : known};
  Service& service = out.service;
  if (is_defined) {
    service.node = update.node;
    service.agent = agent_of_node(update.node);
    service.follows_node = service.address.empty();
    service.node_address = known.node_address.empty() ? known.shown_address() : known.node_address;
    service.node_checks = known.node_checks;
    service.checks = known.checks;
    if (update.removes_checks) remove_own_checks(out);
  }
  if ((is_defined || moves) && !update.node_address.empty() && (!update.keeps_node || service.node_address.empty()))
    service.node_address = update.node_address;
  if (service.follows_node) {
    service.address = service.node_address;
    service.url.clear();
  }
  for (const CatalogCheck& given : update.checks)
    if (given.service_id.empty() || given.service_id == service.id) put_catalog_check(given, out);
  if (!service.address.empty()) normalize(service, /*keeps_loopback=*/false);
  return out;
}

UpdatedService create_service(const CatalogUpdate& update, const Service* neighbour) {
  Service of_node;
  if (update.service) of_node.id = update.service->id;
  if (neighbour != nullptr) {
    of_node.node_address = neighbour->node_address;
    of_node.node_checks = neighbour->node_checks;
    for (model::Check check : neighbour->checks) {
      if (std::ranges::count(of_node.node_checks, check.id) == 0) continue;
      if (check.is_run() && check.host.empty()) check.host = neighbour->address;
      of_node.checks.push_back(std::move(check));
    }
  }
  UpdatedService out = update_service(update, of_node, /*moves=*/false);
  out.written_checks.insert(out.written_checks.end(), of_node.node_checks.begin(), of_node.node_checks.end());
  return out;
}

}  // namespace muster::consul
