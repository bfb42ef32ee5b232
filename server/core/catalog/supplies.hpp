#pragma once

#include "server/core/catalog/slot.hpp"

// Decides what an instance contributes to its service. Alerts, metrics and events all build on this.
namespace muster::core {

class Catalog;

/// Adds a live instance to Service::supply, or takes it out. Take it out before its entry or its Lateness changes.
void count_supply(const Slot& slot, bool add);

/// Reads every instance of the service. Precondition: Supply::own_working is 0.
OutageEvidence outage_evidence(const Catalog& catalog, const Service& service);

}  // namespace muster::core
