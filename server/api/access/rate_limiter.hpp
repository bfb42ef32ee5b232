#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "server/core/base/time.hpp"

namespace muster::api {

/// Limits how often something may happen for each key, with the generic cell rate algorithm (ITU-T I.371). It behaves
/// like a token bucket.
class RateLimiter {
 public:
  /// While this many keys are in use, all further ones share one limit.
  static constexpr std::size_t keys_max = 10'000;

  /// Allows `count` events per `period`, also all at once. Returns false if this one is too many.
  bool allow(std::string_view key, unsigned count, std::chrono::nanoseconds period, core::Monotonic now);
  std::size_t size() const { return full_at_.size(); }

 private:
  std::map<std::string, std::chrono::nanoseconds, std::less<>> full_at_;  ///< when the bucket of a key is full again
  core::Monotonic next_sweep_{0};
};

}  // namespace muster::api
