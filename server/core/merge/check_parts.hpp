#pragma once

#include <string_view>

#include "server/core/values/command.hpp"

// The checks of an instance, their results and its reported status. For each of these parts, the last write counts.
//
// They are all stored in the registration. Suppose that a caller adds one check
// at node A, and reports the result of another at node B. Only one of the two registrations survives the merge. So each
// part is also logged, and a node that finds one missing from the registration writes it there again.
//
// Precondition of all functions: the instance is checked.
namespace muster::core {

/// Logs the checks that a caller has just written with the registration. `edit` is null if it has replaced all.
void log_checks(Record& record, const CheckEdit* edit);
bool has_logged_checks(const Record& record);
/// When a caller last wrote the check with this id.
Version version_of_check(const Record& record, std::string_view id);
/// When its present result was written.
Version version_of_result(const Record& record, std::string_view id);

/// Sets the reported status at the request of a caller.
void set_status_of_checked(Record& record, Status status, const Version& version);
/// Takes only the checks that the command names from its payload: the record may have changed since that was made.
void edit_named_checks(Record& record, const Register& command, const Version& version);
/// Gives the registration a new version after a change of some of its parts, and logs the results that differ from
/// those in `before`.
void rewrite_registration(Record& record, const Record& before, const Version& version);

/// Applies the parts that the registration lacks. If it returns true, give it a new version with set_rewrite_version().
bool apply_logged_parts(Record& record);
void set_rewrite_version(Record& record, const Version& version);

}  // namespace muster::core
