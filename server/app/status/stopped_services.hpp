#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "server/app/cluster/watcher_census.hpp"
#include "server/app/events/service_outages.hpp"
#include "server/core/base/time.hpp"

namespace muster::app {

/// Knows the services that are *stopped*: their instances have deregistered, and no node sees a caller. Nobody is paged
/// for those. Call every member on the registry loop.
class StoppedServices {
 public:
  /// The references must outlive this object.
  StoppedServices(const ServiceOutages& outages, WatcherCensus& census) : outages_(outages), census_(census) {}

  /// Call it once a second. While services are deregistered, it asks the nodes for their callers now and then.
  void review(core::Monotonic now);
  /// For a service without instances.
  bool contains(std::string_view service) const;

 private:
  const ServiceOutages& outages_;
  WatcherCensus& census_;
  std::set<std::string, std::less<>> called_;  ///< the names without instances that had callers at the last census
  bool may_all_be_called_ = false;             ///< that census had no room for all
  std::size_t asked_for_ = 0;                  ///< the number of deregistered services at that time
  core::Monotonic next_census_{0};
};

}  // namespace muster::app
