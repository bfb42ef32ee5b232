#pragma once

#include <array>
#include <string_view>

// The nodes' findings about an outage, in words. server/console/lib/outage_causes.js has the same table.
namespace muster::cli {

/// Both phrases continue "its instances".
struct OutageCauseWords {
  std::string_view finding;
  std::string_view present;
  std::string_view past;
};

inline constexpr std::array<OutageCauseWords, 8> outage_causes{{
    {"failed", "have failed", "failed"},
    {"evicted", "were evicted", "were evicted"},
    {"no_response", "are not responding", "did not respond"},
    {"preserved", "send no heartbeats", "sent no heartbeats"},
    {"reported_down", "report DOWN", "reported DOWN"},
    {"drained", "are drained or out of service", "were drained or out of service"},
    {"deregistered", "were deregistered", "were deregistered"},
    {"starting", "are starting", "were starting"},
}};

/// Null for `too_few`, which is no outage, and for a finding of a later release.
constexpr const OutageCauseWords* words_of_outage_cause(std::string_view finding) {
  for (const OutageCauseWords& words : outage_causes)
    if (words.finding == finding) return &words;
  return nullptr;
}

}  // namespace muster::cli
