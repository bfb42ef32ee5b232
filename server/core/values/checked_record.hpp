#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/core/values/check_run.hpp"
#include "server/core/values/record.hpp"

// The checks of an instance, and whether they have passed.
namespace muster::core {

CheckTarget check_target_of(std::string_view payload);

/// Changes only the payload: see rewrite_registration().
void set_checks(Record& record, const std::vector<model::Check>& checks);

/// Is the same on all nodes.
std::uint64_t hash_of(const CheckTarget& target);

/// Sets what is known of an instance that has just registered with a check. It keeps its status if `before`, its live
/// record until now, has the same address and port. `before` may be null. See Register::has_unresolved_name.
void begin_check(Record& record, const Record* before, bool has_unresolved_name);

/// Ends a failure, or the wait for the first result.
void set_check_passed(Record& record, const Version& version);
void set_unreachable(Record& record, const Version& version, std::string reason);

}  // namespace muster::core
