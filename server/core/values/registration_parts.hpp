#pragma once

#include <string_view>

#include "server/core/values/command.hpp"
#include "server/core/values/record.hpp"

// The checks of an instance, their results and its reported status are all stored in its registration, where nodes of
// all releases read them. But of two registrations only one survives a merge. So each such part is also noted in an
// extension of its own, and a node that finds a part missing from the registration writes it there again.
//
// Precondition of all functions: the instance is checked.
namespace muster::core {

/// Notes the checks that the owner has just written with the registration. `edit` is null if it has replaced all.
void note_checks(Record& record, const CheckEdit* edit);
bool has_noted_checks(const Record& record);
/// When the owner last wrote the check with this id.
Version version_of_check(const Record& record, std::string_view id);
/// When its present result was written.
Version version_of_result(const Record& record, std::string_view id);
/// Notes the reported status, which the owner has just set.
void note_status(Record& record);

/// Gives the registration a new version after a change of some of its parts, and notes the results that differ from
/// those in `before`.
void rewrite_registration(Record& record, const Record& before, const Version& version);

/// Takes only the checks that the command names from its payload: the record may have changed since that was made.
void edit_named_checks(Record& record, const Register& command, const Version& version);

/// Applies the parts that the registration lacks. If it returns true, give it a new version with set_rewrite_version().
bool apply_parts(Record& record);
void set_rewrite_version(Record& record, const Version& version);

}  // namespace muster::core
