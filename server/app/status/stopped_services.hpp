#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "server/app/cluster/watcher_census.hpp"
#include "server/app/events/event_history.hpp"
#include "server/core/base/time.hpp"

namespace muster::app {

/// Knows the services that are *stopped*: their instances have deregistered, none was lost in the hour before, and all
/// nodes say that they see no caller. Nobody is paged for those, so a service is not stopped while any of that is in
/// doubt. Call every member on the registry loop.
class StoppedServices {
 public:
  /// The references must outlive this object.
  StoppedServices(const EventHistory& history, WatcherCensus& census) : history_(history), census_(census) {}

  /// Call it once a second. While services are deregistered, it asks the nodes for their callers now and then.
  void review(const core::Node& node, core::Monotonic now, core::WallMs now_ms);
  /// For a service without instances.
  bool contains(std::string_view service) const;
  /// Whether the last review has found the service deregistered, but not stopped.
  bool rules_out(std::string_view service) const { return may_be_stopped_.contains(service) && !contains(service); }

 private:
  const EventHistory& history_;
  WatcherCensus& census_;
  /// The deregistered services. False for one that has lost an instance, or whose callers the census leaves out.
  std::map<std::string, bool, std::less<>> may_be_stopped_;
  std::set<std::string, std::less<>> called_;  ///< the names without instances that had callers at the last census
  bool may_all_be_called_ = false;             ///< that census lacked a node, or had no room for all
  core::Monotonic next_census_{0};
};

}  // namespace muster::app
