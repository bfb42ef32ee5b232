#pragma once

#include "server/core/base/settings.hpp"
#include "server/core/values/command.hpp"

namespace muster::core {

struct GrantedLease {
  model::LeaseTerms terms;
  bool raised = false;  ///< the requested duration was shorter than two intervals
};

/// Returns the lease terms for a registration:
/// * Both numbers given: as requested, but the duration is at least two intervals. Eureka silently doubles each lease,
///   so a shorter duration works there.
/// * Only a duration: the interval is a third of it. With `prefers_default_terms` it is the default interval, if two
///   of them fit.
/// * Only an interval: three intervals. With that rule the default duration, or two intervals if that is more.
///
/// Both are at least 1 s.
GrantedLease grant(const model::LeaseRequest& asked, const RegistrationRules& rules, const LeaseSettings& settings);

}  // namespace muster::core
