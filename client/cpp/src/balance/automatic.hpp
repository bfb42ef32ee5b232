#pragma once

#include "client/cpp/src/balance/history.hpp"
#include "client/cpp/src/balance/instance.hpp"

namespace muster::detail {

/// How long two endpoints are expected to need for one more call, relative to their weights.
struct Delays {
  float one;
  float other;
};

/// docs/client-contract.md explains this formula.
inline Delays expected_delays(const Instance& one, const Instance& other, Time now) noexcept {
  // Before the histories, which is measurably faster.
  const Activity::Calls one_in_flight = one.calls(now);
  const Activity::Calls other_in_flight = other.calls(now);
  const History::View a = one.history.view(now);
  const History::View b = other.history.view(now);
  const float average = average_seconds(a.usual, b.usual);
  const auto delay = [average, now](const History::View& calls, const Activity::Calls& in_flight,
                                    const Instance& instance) {
    // All divisions are independent, so that the processor does them at the same time.
    const float one_more =
        static_cast<float>(in_flight.count + 1) /
        ((calls.recent.successes + 1) * static_cast<float>(instance.weight.load(std::memory_order_relaxed)));
    const float usual = (calls.usual.seconds + average) * (1 / (calls.usual.successes + 1));
    const float failed = failure_costs * average * instance.history.failures(now);
    return (calls.recent.seconds + in_flight.seconds + usual + failed) * one_more;
  };
  return {delay(a, one_in_flight, one), delay(b, other_in_flight, other)};
}

}  // namespace muster::detail
