#pragma once

#include "server/api/access/access.hpp"
#include "server/api/common/corrector.hpp"
#include "server/api/consul/agents.hpp"

namespace muster::api::consul {

/// To deregister an unknown id is a success, and some programs do that at each start. But in a partition another node
/// may know the id. This finds the stored requests that mean an instance: see core/merge/late_removals.hpp.
Corrector::Rule unknown_removals(const Registry& registry, const Access& access, const Agents& agents);

/// Whether the instance has registered itself. In Consul, its id would mean something only to its own host.
bool is_at_its_agent(const core::Entry& entry);
/// Whether another host needs ID@ADDRESS to name such an instance. That holds for a default id, which that host would
/// have too. Any other id is protected only from removals, which many programs send for their own id before they
/// register. An instance that has failed is not protected, so that scripts can clean up.
bool is_hidden_from_other_hosts(const core::Entry& entry, bool for_removal, core::WallMs now_ms);

}  // namespace muster::api::consul
