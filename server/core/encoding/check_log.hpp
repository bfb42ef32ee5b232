#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/core/base/record.hpp"

// The last write to each check of an instance, by its id. merge/check_parts.hpp says why the registration does not tell
// that. Lists have the oldest first. What is logged gets the version of the registration.
namespace muster::core {

struct LoggedDefinition {
  Version version;
  std::string id;
  std::optional<model::Check> check;  ///< absent if it was removed
};
std::vector<LoggedDefinition> logged_definitions(const Record& record);
void log_definition(Record& record, const std::string& id, const std::optional<model::Check>& check);

/// What was last reported for a check with a TTL.
struct LoggedResult {
  Version version;
  std::string id;
  model::CheckState state;
  std::string note;
};
std::vector<LoggedResult> logged_results(const Record& record);
void log_result(Record& record, const model::Check& check);

/// A removal that was requested before its node knew the check.
struct LateCheckRemoval {
  std::string id;
  VersionMs requested_ms;
};
std::vector<LateCheckRemoval> logged_late_removals(const Record& record);
void log_late_removal(Record& record, const LateCheckRemoval& removal);

}  // namespace muster::core
