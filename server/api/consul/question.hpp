#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "proto/consul/filter/filter.hpp"
#include "server/api/http/service_filter.hpp"

namespace muster::api::consul {

namespace wire = muster::consul;

/// What a request for the catalog or for health selects.
struct Question {
  enum class Kind : std::uint8_t {
    // Of one service:
    health,
    catalog,
    checks,
    agent_health,
    agent_service,  ///< as agent/services has them
    // Of all:
    services,
    state,
    agent_services,
    agent_checks,
    // Of all, by their nodes:
    nodes,
    members,
    node,
    node_services,
    node_checks,
  };

  Kind kind = Kind::health;
  std::string name;  ///< the key of a service, a state, or a node
  bool passing = false;
  bool omits_critical = false;         ///< it leaves out the critical instances, unless all are
  std::vector<std::string> tags = {};  ///< ordered, in lower case
  std::string filter = {};
  std::vector<std::string> agents = {};  ///< if there are any, only what these have registered
  ServiceFilter readable = {};

  bool is_of_one_service() const { return kind <= Kind::agent_service; }
  wire::ItemForm form() const;
  /// Equal questions have equal keys.
  std::string key() const;
};

}  // namespace muster::api::consul
