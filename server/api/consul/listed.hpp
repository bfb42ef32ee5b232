#pragma once

#include <string>
#include <string_view>

#include "server/api/consul/exchange.hpp"
#include "server/core/values/view.hpp"

namespace muster::api::consul {

/// Maintenance is a drain whose reason begins with this. Snapshots and peers of 0.3.0 have this text, so it must not
/// change.
inline constexpr std::string_view maintenance_prefix = "Consul maintenance: ";
/// Likewise for the maintenance of a whole host, which outlasts a deregistration.
inline constexpr std::string_view host_maintenance_prefix = "Consul node maintenance: ";

/// A record has one drain. If both the host and the service are in maintenance, its reason has both, in this order.
struct Maintenance {
  std::string of_host, of_service;  ///< with their prefixes, or empty

  std::string reason() const { return of_host + (of_host.empty() || of_service.empty() ? "" : "; ") + of_service; }
};
Maintenance maintenance_of(const core::Record& record);
bool is_in_maintenance(const core::Record& record, std::string_view prefix = maintenance_prefix);

/// The instance as it was registered, without what operators have changed.
wire::Service registered_service(const core::Entry& entry);
/// A check is critical if and only if the instance is not UP.
wire::Listed listed_of(const core::Entry& entry);
bool passes_all_checks(const wire::Listed& listed);

}  // namespace muster::api::consul
