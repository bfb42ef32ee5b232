#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "proto/v1/json_writer.hpp"
#include "server/api/http/service_filter.hpp"
#include "server/core/node.hpp"

// Sums up the drains by host, since one command drains a whole host, and one ends that.
namespace muster::app {

/// A drain without an end is taken for forgotten after this time. deploy/monitoring/alerts.yml has it too.
inline constexpr std::chrono::milliseconds drain_patience = std::chrono::hours(1);

struct DrainedInstance {
  core::EntryPtr entry;  ///< has the key and the drain
  core::EntryPtr place;  ///< has the last registration; null if none is known
};

/// The drains at one address. An instance whose address is not known has an entry of its own. There can be thousands
/// of hosts for each scrape, so this holds only what orders them; write_drains() reads the rest for the few it shows.
struct DrainedHost {
  std::string address;
  std::vector<DrainedInstance> drains = {};  ///< empty only if there is `of_host`
  core::EntryPtr of_host = {};               ///< has the drain that also covers new instances; may be null
  std::size_t registered = 0;                ///< the other instances have left, and are drained if they return
  core::WallMs endless_since_ms = 0;         ///< of the registered instances; 0 if all their drains end

  bool is_forgotten(core::WallMs now_ms) const {
    return endless_since_ms != 0 && now_ms - endless_since_ms > drain_patience.count();
  }
  /// Its address, or else its instance.
  std::string name() const;
};

/// Forgotten drains come first, and then the largest. It runs on the loop, so it reads at most 5,000 drains and 100,000
/// instances, and these only in services that are not all UP.
std::vector<DrainedHost> drained_hosts(const core::Node& node, const api::ServiceFilter& readable, core::WallMs now_ms);

/// Writes the members `drains` and `drains_total` of GET /v1/alerts.
void write_drains(v1::JsonWriter& out, const std::vector<DrainedHost>& hosts, core::WallMs now_ms);

}  // namespace muster::app
