#pragma once

#include "server/api/access/access.hpp"
#include "server/api/common/corrector.hpp"
#include "server/api/consul/agents.hpp"

namespace muster::api::consul {

/// To deregister an unknown id is a success, and some programs do that at each start. But in a partition another node
/// may know the id. This finds the stored requests that mean an instance: see core/merge/late_removals.hpp.
Corrector::Rule unknown_removals(const Registry& registry, const Access& access, const Agents& agents);

/// Whether the instance has registered itself, with an id that the instances on other hosts get too.
bool has_id_of_its_host(const core::Entry& entry);

}  // namespace muster::api::consul
