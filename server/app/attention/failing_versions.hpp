#pragma once

#include <string>
#include <vector>

#include "server/app/events/event_search.hpp"
#include "server/app/events/flapping.hpp"

// Joins a series of failures with the deployment that has brought it.
namespace muster::app {

/// A version that came longer than this before the first failure is not named as new.
inline constexpr std::chrono::milliseconds deployment_memory = std::chrono::hours(1);

/// An instance that is registered now.
struct RunningVersion {
  std::string version;
  core::WallMs registered_ms = 0;
};

/// Returns the instance's metadata `version`, cut as in events. Empty if it has none.
std::string version_of(const core::Entry& entry);

/// Sets the versions of the series, as far as they can be told. `events` has searched backwards for those of its
/// service since `deployment_memory` before the first failure. `running` are of that service too.
void read_versions(const EventSearch& events, const std::vector<RunningVersion>& running, FailureSeries& series);

}  // namespace muster::app
