#pragma once

#include <chrono>
#include <cstdint>

namespace muster::core {

/// A time of the monotonic clock, which starts at an arbitrary moment. Used for all time-outs and leases.
using Monotonic = std::chrono::microseconds;

/// Milliseconds since 1970 by the wall clock: shown to people and to Eureka clients, and part of versions. Never used
/// for time-outs, and never compared with Monotonic.
using WallMs = std::int64_t;

/// The core has no clock. Every event brings the time.
struct Now {
  Monotonic monotonic{0};
  WallMs wall_ms = 0;
};

}  // namespace muster::core
