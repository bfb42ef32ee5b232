#pragma once

#include <chrono>
#include <cstddef>
#include <string_view>

// What a node and the CLI agree on about gaps, the times of which a node has no record.
namespace muster::v1 {

/// GET /v1/history takes so many times in `complete`.
inline constexpr std::size_t complete_gaps_max = 20;

/// Whether a reader must be told of a gap. A quick restart is not worth that, since the node catches up afterwards.
inline bool is_notable_gap(std::chrono::milliseconds length, std::string_view reason) {
  constexpr std::chrono::seconds notable_min{15};  // a node itself records no shorter pause
  return length >= notable_min || reason == "not_stored";
}

}  // namespace muster::v1
