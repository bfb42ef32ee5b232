#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/v1/search/page_query.hpp"
#include "server/api/v1/search/service_rows.hpp"

// The rows of GET /v1/hosts: one for each address that has an instance, or the drain of one that has left. Safe on any
// thread.
namespace muster::api::v1 {

/// The views refer to the moment.
struct HostRow {
  static constexpr std::size_t services_max = 8;

  std::string address;
  InstanceHealth health = InstanceHealth::ok;  ///< that of its worst instance; a drain makes it at least `paused`
  std::string_view name = {};
  Counts counts = {};
  std::vector<std::string_view> services = {};  ///< the first by name
  std::size_t services_total = 0;
  std::size_t absent_drains = 0;
  std::optional<core::Record> drained = {};  ///< of its first drained instance
};

struct FoundHosts {
  std::array<std::size_t, instance_healths.size()> by_health{};  ///< of all that have the query's words
  std::size_t total = 0;                                         ///< those of them that have its health
  std::vector<HostRow> rows;  ///< ordered by health and address; one more than the limit, if there are more
};

/// `moment` must have the absent instances.
FoundHosts find_hosts(const RegistryMoment& moment, const PageQuery& query);

}  // namespace muster::api::v1
