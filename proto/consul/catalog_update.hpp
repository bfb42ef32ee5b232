#pragma once

#include <optional>
#include <string>
#include <vector>

#include "proto/consul/service.hpp"

// What catalog/register does to one service. Its three parts are independent: the node's address, a service, and checks
// of any services of that node. What a request does not name stays as it is.
namespace muster::consul {

struct CatalogCheck {
  model::Check check = {};
  std::string service_id = {};  ///< empty for a check of the node
  bool is_copied = false;       ///< it is a running check as the lists show it, which is without its Definition
};

struct CatalogUpdate {
  std::string datacenter = {};
  std::string node = {};
  std::string node_address = {};
  bool keeps_node = false;              ///< `node_address` counts only for a new node
  std::optional<Service> service = {};  ///< without checks, and without an address if it takes that of the node
  std::vector<CatalogCheck> checks = {};
  bool removes_checks = false;  ///< `service` loses its own checks, but not those of its node

  bool defines(const std::string& id) const { return service && service->id == id; }
};

struct UpdatedService {
  Service service = {};
  std::vector<std::string> written_checks = {};  ///< the ids of those that were given or removed
  bool replaces_all_checks = false;              ///< checks that only another muster node knows so far end too
};

/// What stands for the agent of the external services of a node.
std::string agent_of_node(const std::string& node);

/// Applies the update to a service of its node. Unless the update defines that service, it takes the node's address
/// only if `moves` is set.
UpdatedService update_service(const CatalogUpdate& update, const Service& known, bool moves);
/// Makes the service that the update defines. `neighbour` is another service of the node, or null.
UpdatedService create_service(const CatalogUpdate& update, const Service* neighbour);

}  // namespace muster::consul
