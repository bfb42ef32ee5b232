#pragma once

#include <optional>
#include <string>

#include "server/api/v1/documents.hpp"
#include "server/app/events/event.hpp"

namespace muster::app {

/// What the registry shows of a service that has an outage or a failover, or whose outage has no recorded end yet.
struct PresentOutage {
  std::string service;
  std::optional<api::v1::Outage> outage = {};
  Finding cause = Finding::too_few;  ///< of the outage, if there is one
  std::optional<api::v1::Failover> failover = {};
  /// Only a snapshot shows the outage. After a kill, that may be older than the service's recovery.
  bool is_unconfirmed = false;
  /// The instances seem to work since the node has started, but it may not have found their failure again yet.
  bool may_be_hidden = false;
  /// Its instances have deregistered, but it has callers or may have failed. See StoppedServices.
  bool is_missed = false;
};

}  // namespace muster::app
