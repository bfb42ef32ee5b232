#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string_view>
#include <vector>

#include "server/api/v1/documents.hpp"
#include "server/api/v1/search/counts.hpp"
#include "server/api/v1/search/labels.hpp"
#include "server/core/cluster/node_names.hpp"

// The counts and the health of each service. Safe on any thread.
namespace muster::api::v1 {

/// The worst comes first.
enum class ServiceHealth : std::uint8_t { down, gone, degraded, reduced, ok, ended };
inline constexpr std::array<std::string_view, 6> service_healths{"down", "gone", "degraded", "reduced", "ok", "ended"};

/// What people are told: the health, unless an outage or a failover says more. The worst comes first.
enum class ServiceState : std::uint8_t {
  down,
  gone,
  not_responding,
  failed_over,
  degraded,
  on_reserve,
  reduced,
  ok,
  ended
};
inline constexpr std::array<std::string_view, 9> service_states{
    "down", "gone", "not_responding", "failed_over", "degraded", "on_reserve", "reduced", "ok", "ended"};

/// An instance that has left, but whose status override waits for it.
struct AbsentInstance {
  core::EntryPtr last;  ///< null, or without a registration, if this node does not know where it ran
  core::OrphanedOverride orphaned;
};

/// The registry at one moment.
struct RegistryMoment {
  std::vector<core::LeasedSegment> segments;
  std::vector<GoneService> gone;
  core::NodeNames nodes;
  bool isolated = false;
  std::vector<AbsentInstance> absent = {};     ///< only for searches by host
  std::vector<FlappingService> flapping = {};  ///< ordered by name
  DisruptedList disrupted = {};
  std::uint64_t identity = 0;  ///< a hash, which differs for another moment or another reader's part of it
};

struct ServiceRow {
  std::string_view name;
  Counts counts;
  core::WallMs gone_ms = 0;     ///< when it lost its last instance; 0 if it has one
  bool cancelled = false;       ///< that instance left on purpose
  bool only_preserved = false;  ///< all that are UP are preserved, and not because this node is isolated
  std::size_t flapping = 0;     ///< instances, also those that are not registered just now
  const DisruptedService* disruption = nullptr;

  ServiceHealth health() const;
  ServiceState state() const;
};

/// Returns the services, also those that are gone or ended, ordered by name. The names refer to `moment`.
std::vector<ServiceRow> count_services(const RegistryMoment& moment);
/// The same for only these services.
std::vector<ServiceRow> count_services(const RegistryMoment& moment, const std::set<std::string_view>& names);

/// Counts the service's own instances; or all, if it has had only reserves for a day.
Counts own_counts_of(const RegistryMoment& moment, const ServiceRow& service);

Labels labels_of(const RegistryMoment& moment, std::string_view service);

/// Returns null if there is no such service. `services` must be ordered by name.
const ServiceRow* find_service(const std::vector<ServiceRow>& services, std::string_view name);

}  // namespace muster::api::v1
