#pragma once

#include "server/core/base/record.hpp"

// Two kinds of instance are stored as special terms of a lease. Precondition of all functions: there is a registration.
namespace muster::core {

/// A checked instance has no home node. `Unreachable` means that its check has failed, and a new version of `Home` ends
/// that, as for a crash. Its lease is endless, so that a release without checks keeps it.
inline bool is_checked(const Record& record) {
  return record.registration->lease.duration_s == model::endless_lease.duration_s;
}

/// Whether its check has had no result yet.
inline bool awaits_first_check(const Record& record) {
  return is_unreachable(record) && record.unreachable->version == record.unreachable->home;
}

/// Several connections may register the same instance. The one that owns it *withdraws* before it cancels, so that
/// another can take over. No limit of the settings turns the terms of a connection into these. If the node fails before
/// the cancel, they end the instance.
inline constexpr model::LeaseRequest withdrawal{2, 7};
inline bool is_withdrawn(const Record& record) {
  return model::LeaseRequest{record.registration->lease.interval_s, record.registration->lease.duration_s} ==
         withdrawal;
}

}  // namespace muster::core
