#pragma once

#include <algorithm>
#include <atomic>
#include <cmath>
#include <cstdint>

#include "muster/balancer.hpp"

namespace muster::detail {

inline std::int64_t nanoseconds(Time time) {
  return time.time_since_epoch().count();
}

/// The mean of some values, and how many there were. Without the alignment, clang needs a lock for an atomic one.
struct alignas(8) Mean {
  float value = 0;
  float count = 0;

  /// Beyond `count_max`, a new value displaces a part of the earlier ones.
  Mean with(float added, float count_max) const noexcept {
    const float new_count = std::min(count + 1, count_max);
    return {value + (added - value) / new_count, new_count};
  }
};

/// A value that threads share without any order. Of two changes at the same moment, one may be lost.
template <class Value>
class Shared {
 public:
  Shared(Value value = {}) noexcept : value_(value) {}
  Shared(const Shared& other) noexcept : value_(other.get()) {}
  Shared& operator=(const Shared& other) noexcept { return *this = other.get(); }
  Shared& operator=(Value value) noexcept {
    value_.store(value, std::memory_order_relaxed);
    return *this;
  }
  Value get() const noexcept { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<Value> value_;
};

inline float seconds_between(Time earlier, Time later) noexcept {
  return std::max(std::chrono::duration<float>(later - earlier).count(), 0.0F);
}

/// What is left of evidence that no call has renewed.
inline float left_after(Time since, Time now) noexcept {
  constexpr float fade_s = 4;
  return std::exp(std::max(-30.0F, -seconds_between(since, now) / fade_s));  // smaller results are slow
}

/// The logarithm of the length of a call. With logarithms, a rare long call hardly moves a mean.
inline float log_length(float seconds) noexcept {
  return std::log(seconds * 1000 + 0.1F);
}

constexpr float lengths_remembered = 20;
constexpr float turns_remembered = 20;
constexpr float calls_remembered = 200;
constexpr float base_remembered = 2000;
constexpr float much_slower = 2;
/// While an endpoint is much slower than its base, each call counts as only this much above it. So an overload does not
/// soon pass for normal, but a lasting change does in the end: the base doubles within 14,000 calls.
constexpr float base_rise = 0.1F;
constexpr Time long_ago{-std::chrono::years(1)};

/// The calls to all endpoints.
struct ServiceHistory {
  void add_length(float added) noexcept {
    length = length.get().with(added, calls_remembered);
    longest = std::max(added, longest.get() - 1 / calls_remembered);
  }

  Shared<Mean> length;                 ///< The usual `log_length`.
  Shared<float> longest;               ///< Shrinks with each call.
  Shared<Time> refused_at = long_ago;  ///< The last 429 or 503.
};

/// The calls to one endpoint, from which evidence.hpp concludes.
struct History {
  /// `waiting` is the number of earlier calls that wait for a response.
  void begin(std::uint32_t waiting, Time now) noexcept {
    const std::uint32_t before = std::min(unanswered.get(), waiting);
    if (before == 0) silent_since = now;
    unanswered = before + 1;
  }

  void add_length(float added, Time now) noexcept {
    const Mean before = base.get();
    const bool has_slowed = length.get().value > before.value + std::log(much_slower);
    base = before.with(has_slowed ? before.value + base_rise : added, base_remembered);
    length = length.get().with(added, lengths_remembered);
    last_length = added;
    measured_at = now;
  }

  void add_turn(std::uint32_t waiting) noexcept {
    crowd = crowd.get().with(static_cast<float>(waiting), turns_remembered);
  }

  void add_result(bool is_bad, Time now) noexcept {
    failures = failures.get().with(is_bad ? 1 : 0, calls_remembered);
    if (is_bad) failed_at = now;
  }

  Shared<std::uint32_t> unanswered;  ///< Calls that began since the last response. Some may have ended without one.
  Shared<float> last_length;
  Shared<Time> silent_since;  ///< When the first of the unanswered calls began.
  Shared<Mean> length;        ///< The `log_length` of calls, until the head of the response.
  Shared<Mean> base;          ///< The same over many more calls.
  Shared<Mean> crowd;         ///< How many calls waited for a response when it had a turn of `automatic`.
  Shared<Time> measured_at = long_ago;
  Shared<Mean> failures;     ///< 1 for a failure, a 429 or a late cancellation, and 0 for each other call.
  Shared<bool> has_refused;  ///< The last call that counts has failed, or was rejected.
  Shared<Time> failed_at = long_ago;
};

}  // namespace muster::detail
