#pragma once

#include "server/api/consul/exchange.hpp"
#include "server/core/values/view.hpp"

namespace muster::api::consul {

/// The instance as it was registered, without what operators have changed.
wire::Service registered_service(const core::Entry& entry);
/// A check is critical if and only if the instance is not UP.
wire::Listed listed_of(const core::Entry& entry);
bool passes_all_checks(const wire::Listed& listed);
bool is_critical(const wire::Listed& listed);

}  // namespace muster::api::consul
