#pragma once

#include <string_view>

#include "server/api/consul/exchange.hpp"
#include "server/core/values/view.hpp"

namespace muster::api::consul {

/// Maintenance is a drain whose reason begins with this. Snapshots and peers of 0.3.0 have this text, so it must not
/// change.
inline constexpr std::string_view maintenance_prefix = "Consul maintenance: ";

bool is_in_maintenance(const core::Record& record);

/// The instance as it was registered, without what operators have changed.
wire::Service registered_service(const core::Entry& entry);
/// A check is critical if and only if the instance is not UP.
wire::Listed listed_of(const core::Entry& entry);

}  // namespace muster::api::consul
