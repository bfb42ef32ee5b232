#include "server/api/consul/question.hpp"

#include "server/api/lists/list_cache.hpp"

namespace muster::api::consul {

wire::ItemForm Question::form() const {
  switch (kind) {
    case Kind::health:
      return wire::ItemForm::health_entry;
    case Kind::catalog:
    case Kind::services:
      return wire::ItemForm::catalog_entry;
    case Kind::checks:
    case Kind::state:
    case Kind::agent_checks:
    case Kind::node_checks:
      return wire::ItemForm::check;
    case Kind::nodes:
    case Kind::members:
      return wire::ItemForm::node;
    case Kind::agent_health:
    case Kind::agent_service:
    case Kind::agent_services:
    case Kind::node:
    case Kind::node_services:
      break;
  }
  return wire::ItemForm::service;
}

std::string Question::key() const {
  const char* const health = passing ? "passing" : omits_critical ? "usable" : "";
  std::string out = list_key({std::to_string(static_cast<int>(kind)), name, health, filter, readable.key()});
  for (const std::string& tag : tags) out += list_key({"tag", tag});
  for (const std::string& agent : agents) out += list_key({"agent", agent});
  return out;
}

}  // namespace muster::api::consul
