#pragma once

#include "server/core/command.hpp"
#include "server/core/settings.hpp"

namespace muster::core {

struct GrantedLease {
  model::LeaseTerms terms;
  bool raised = false;  ///< the requested duration was shorter than two intervals
};

/// Returns the lease terms for a registration:
/// * Both numbers given: as requested, but the duration is at least two intervals. Eureka silently doubles each lease,
///   so a shorter duration works there.
/// * Only a duration: the interval is a third of it. In the Eureka API it is the default interval, if two of them fit.
/// * Only an interval: in the native API three intervals; in the Eureka API the default duration, or two intervals if
///   that is more.
///
/// Both are at least 1 s.
GrantedLease grant(const model::LeaseRequest& asked, Api api, const LeaseSettings& settings);

}  // namespace muster::core
