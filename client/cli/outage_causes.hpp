#pragma once

#include <array>
#include <string_view>

// The nodes' findings about an outage, in words. server/console/parts/service_states.js has the same table.
namespace muster::cli {

/// The phrase continues "its instances".
struct OutageCauseWords {
  std::string_view finding;
  std::string_view present;
};

inline constexpr std::array<OutageCauseWords, 8> outage_causes{{
    {"failed", "have failed"},
    {"evicted", "were evicted"},
    {"no_response", "are not responding"},
    {"preserved", "send no heartbeats"},
    {"reported_down", "report DOWN"},
    {"drained", "are drained or out of service"},
    {"deregistered", "were deregistered"},
    {"starting", "are starting"},
}};

/// Null for `too_few`, which is no outage, and for a finding of a later release.
constexpr const OutageCauseWords* words_of_outage_cause(std::string_view finding) {
  for (const OutageCauseWords& words : outage_causes)
    if (words.finding == finding) return &words;
  return nullptr;
}

}  // namespace muster::cli
