#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/core/values/check_run.hpp"
#include "server/core/values/record.hpp"

// How a record stores a checked instance. The payload has the check, and the lease is model::endless_lease. There is no
// home node, so nothing is written when another node takes over. `Unreachable` means that the check has failed, and a
// new version of `Home` ends that, as for a crash. If both have one version, the check has had no result yet.
namespace muster::core {

/// Precondition: there is a registration.
inline bool is_checked(const Record& record) {
  return record.registration->lease.duration_s == model::endless_lease.duration_s;
}

inline bool awaits_first_check(const Record& record) {
  return is_unreachable(record) && record.unreachable->version == record.unreachable->home;
}

CheckTarget check_target_of(std::string_view payload);

std::vector<model::Check> checks_of(const Record& record);
/// Changes only the payload: see rewrite_registration().
void set_checks(Record& record, const std::vector<model::Check>& checks);

/// Is the same on all nodes.
std::uint64_t hash_of(const CheckTarget& target);

/// Sets what is known of an instance that has just registered with a check. It keeps its status if `before`, its live
/// record until now, has the same address and port. `before` may be null. See Register::has_unresolved_name.
void begin_check(Record& record, const Record* before, bool has_unresolved_name);

/// Ends a failure, or the wait for the first result.
void set_check_passed(Record& record, const Version& version);
void set_check_failed(Record& record, const Version& version, std::string reason);

}  // namespace muster::core
