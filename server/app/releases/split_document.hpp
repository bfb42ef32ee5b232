#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "proto/v1/json_writer.hpp"
#include "server/app/releases/version_judge.hpp"
#include "server/core/values/portions.hpp"

// The words and the JSON for the split of a service.
namespace muster::app {

/// What callers have reported of one core::Portion.
struct PortionCalls {
  model::CallCounts counts;
  VersionJudge judge;
};

/// A split with one PortionCalls for each of its portions. Valid until the node's next event.
struct JudgedSplit {
  core::ServiceSplit split;
  const std::vector<PortionCalls>* calls = nullptr;
};

/// Whether it is a named version that has a share, and fails clearly more often than the others.
bool is_failing(const core::Portion& portion, const PortionCalls& calls);

/// Such as "2.0 gets 5 %, and all other versions 95 %, with a guard".
std::string shares_text(const model::Split& split);
/// Such as "2.0 has failed 12 of 12 calls, and the other versions 70 of 7000, as 2 callers report".
std::string comparison_text(std::string_view version, const model::Comparison& comparison);

/// A comparison_text() for each version that is failing, or that the guard has taken back and that still has instances.
std::vector<std::string> failures_of(const JudgedSplit& judged);

void write_split(v1::JsonWriter& out, const JudgedSplit& judged);

}  // namespace muster::app
