#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>

#include "client/cpp/src/balance/history.hpp"
#include "client/cpp/src/balance/instance.hpp"

/// Compares the endpoint that is first in line for a call with a second one. The clients of all languages use these
/// formulas. Comparing two is enough to avoid busy endpoints, and callers that know the same numbers do not all choose
/// the same one (Mitzenmacher, "The power of two choices", 2001).
///
/// The second endpoint is drawn by weight. If eight draws in a row give the first one, it is at the position
/// `floor(random * (n - 1))` of the others. The policies differ in the first endpoint, and in its `preference`:
///
/// * `least_active` draws it by weight. The preference is 1, and the cost is always 1.
/// * `adaptive` draws it by weight times points. Each endpoint starts with 100 points. The preference is 2.
/// * `automatic` takes the next one of a weighted round robin of its own, or for a retry draws it by weight. The
///   preference is 1.
///   * Among more than ten endpoints, it compares the result with one more, with the preference 1.5. Both comparisons
///     use the same random number for the cost.
///   * After any failure, the next call that is not a retry draws its first endpoint by weight if `random >= 0.5`.
///     Otherwise a program that repeats its paths in order could send each bad one to the same endpoint.
///   * With a `zone`, it first chooses among the usable endpoints of that zone, if there are any. It compares the
///     result with one of all zones, with the preference 2. A retry ignores zones. So does any call with
///     `random >= 2 * (mean weight in the zone) / (mean weight of all)`, so that a canary keeps a small share.
///
/// A `rejected` call is a success without a length. The length of a `cancelled` call is compared with the mean of the
/// candidates' `usual` lengths. If it is greater by more than `ln 5`, the call is a `timeout`. If it is greater by
/// less, only the length is recorded. A shorter call is not measured.
namespace muster::detail {

/// An endpoint, and its calls in flight or its open connections.
struct Load {
  std::uint32_t count;
  double weight;
};

/// What is known about an endpoint at one moment.
struct Standing {
  Standing(const Instance& instance, Time now) noexcept
      : in_flight(instance.calls(now)),
        calls(instance.history.view(now)),
        load{in_flight.count, static_cast<double>(instance.weight.load(std::memory_order_relaxed))} {}

  Activity::Calls in_flight;
  History::View calls;
  Load load;
};

/// The `log_length` that the next call will probably have. Without calls, that is the `average` of both endpoints.
/// Old calls in flight count too, so an endpoint that hangs looks slow before a call ends.
inline float expected_length(const Standing& endpoint, float average) noexcept {
  const auto& [recent, usual, failures] = endpoint.calls;
  const float base = (usual.count * usual.value + average) / (usual.count + 1);
  float sum = base + recent.count * recent.value;
  float count = 1 + recent.count;
  if (endpoint.in_flight.count > 0) {
    const auto in_flight = static_cast<float>(endpoint.in_flight.count);
    const float age = log_length(endpoint.in_flight.seconds / in_flight);
    if (age > base) {
      sum += in_flight * age;
      count += in_flight;
    }
  }
  return sum / count;
}

/// Grows with the percentage of calls that failed at this endpoint, and would not have failed at the other one.
/// A single failure does not count, nor do failures that both endpoints have.
inline float failure_penalty(const Mean& own, const Mean& other) noexcept {
  const float failures = own.value * own.count;
  if (failures <= 1) return 0;
  const float expected = other.value * own.count;
  const float excess = failures - expected - 1 - 3 * std::sqrt(expected);
  return excess > 0 ? std::log1p(100 * excess / own.count) : 0;
}

/// The logarithm of how many times worse the first endpoint is than the second. Lengths must differ by more than
/// the weights do, so that chance cannot even out unequal weights.
inline float difference(const Standing& first, const Standing& second) noexcept {
  const Mean& one = first.calls.usual;
  const Mean& other = second.calls.usual;
  float slower = 0;
  if (one.count + other.count > 0) {
    const float average = (one.count * one.value + other.count * other.value) / (one.count + other.count);
    slower = expected_length(first, average) - expected_length(second, average);
  }
  if (first.load.weight != second.load.weight) {
    const auto tolerated = static_cast<float>(std::abs(std::log(first.load.weight / second.load.weight)));
    slower = std::copysign(std::max(0.0F, std::abs(slower) - tolerated), slower);
  }
  return slower + failure_penalty(first.calls.failures, second.calls.failures) -
         failure_penalty(second.calls.failures, first.calls.failures);
}

/// The cost of a call to the first endpoint, relative to the second. The smaller the difference, and the fewer calls
/// show it, the more often it is ignored. `drawn` is a random number from 0 to 1. So the endpoint that looks
/// worse is measured again.
inline float relative_cost(const Standing& first, const Standing& second, double drawn) noexcept {
  const float worse = difference(first, second);
  const float calls = std::min(first.calls.usual.count, second.calls.usual.count);
  const float certainty = std::abs(worse) * std::min(3 * std::abs(worse), 1 + calls / 2);
  // The first condition follows from the second, and saves most calls an `exp`.
  return drawn <= 1 - certainty || drawn <= std::exp(-certainty) ? 1 : std::exp(worse);
}

/// An endpoint that rejects calls has few in flight, but that is no reason to give it more.
inline bool may_move(const Instance& first, const Instance& second) noexcept {
  return !second.rejected.load(std::memory_order_relaxed) || first.rejected.load(std::memory_order_relaxed) ||
         first.failures.load(std::memory_order_relaxed) > 0;
}

/// Whether a call leaves the first endpoint for the second one. With a `preference` of 2, the first one keeps its calls
/// until it is more than twice as busy. Equally good endpoints keep the shares that their weights give them.
inline bool moves(Load first, Load second, float cost, float preference) noexcept {
  const auto [smaller, greater] = std::minmax(first.weight, second.weight);
  return cost * (first.count * second.weight + greater) >
         preference * (second.count * first.weight + greater) + greater - smaller;
}

}  // namespace muster::detail
