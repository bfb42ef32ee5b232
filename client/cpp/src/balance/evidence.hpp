#pragma once

#include <algorithm>
#include <cmath>

#include "client/cpp/src/balance/history.hpp"
#include "client/cpp/src/balance/instance.hpp"

/// Decides whether a call leaves the endpoint that is first in line for a second one, which is drawn by weight. The
/// clients of all languages use these formulas.
///
/// * `automatic` takes the next endpoint of a weighted round robin of its own, or for a retry draws it by weight. It
///   draws one random number, and compares a suspect with up to four others, until `harm` exceeds `-ln(1 - random)`.
///   * After any failure, the next first attempt is treated as a retry if `random >= 1/3`. Otherwise a
///     program that repeats its paths in order could send each bad one to the same endpoint.
///   * With a `zone`, it chooses in that zone, and goes on as `adaptive`. A retry ignores zones. So does a call with
///     `random >= 2 * (mean weight in the zone) / (mean weight of all)`, so that a canary keeps a small share.
/// * `adaptive` draws the first endpoint by weight times points. The second one takes the call if the first `is_busier`
///   with waiting calls, at the cost `exp(difference) / 2`.
/// * `least_active` draws it by weight, and counts all calls in flight at the cost 1 (Mitzenmacher, "The power of two
///   choices", 2001).
namespace muster::detail {

constexpr float memory_s = 60;        ///< Of a failure.
constexpr float harm_max = 8;         ///< Of failures, and of slowness. So an endpoint still gets a call now and then.
constexpr float nothing_ms = 5;       ///< Differences of this size do no harm.
constexpr float first_call_ms = 200;  ///< Stands for the usual length of an endpoint with few calls.
constexpr float many_calls = 5;
constexpr float much_slower = 2;
constexpr float canary_ratio = 4;  ///< Of weights.

inline float weight_of(const Instance& instance) noexcept {
  return static_cast<float>(instance.weight.load(std::memory_order_relaxed));
}

/// An endpoint that refuses calls at once only seems idle.
inline bool may_move(const Instance& first, const Instance& second) noexcept {
  return first.history.has_refused.get() || !second.history.has_refused.get();
}

/// Compares two counts of calls or connections. With a `cost` of 0.5, the first endpoint must be more than twice as
/// busy. Equally good endpoints keep the shares that their weights give them.
inline bool is_busier(const Instance& first, unsigned own, const Instance& second, unsigned other,
                      double cost) noexcept {
  const double one = weight_of(first);
  const double two = weight_of(second);
  const double greater = std::max(one, two);
  return cost * (own * two + greater) > other * one + greater + std::abs(one - two);
}

class Evidence {
 public:
  /// `usual` is the mean `log_length` of the calls to all endpoints.
  Evidence(Mean usual, Time now) noexcept : usual_(usual), now_(now) {}

  /// False if `harm` is not above 0, whatever the second endpoint is.
  bool is_suspect(const Instance& first) const noexcept {
    return is_recent(first.history.failed_at.get()) || is_silent(first) || slowness(first) > 0;
  }

  /// The first endpoint keeps `exp(-harm)` of its turns. Without evidence, the harm is exactly 0.
  ///
  /// A slow call still succeeds, so slowness is worth no risk. It moves no call to an endpoint that has lately been
  /// overloaded, that is a canary, or that has already got its part of a burst.
  float harm(const Instance& first, const Instance& second) const noexcept {
    const float ratio = weight_of(first) / weight_of(second);
    const bool has_room = !is_recent(second.history.full_at.get()) && ratio <= canary_ratio &&
                          unanswered(second) * ratio <= unanswered(first) + 1;
    const float slower = slowness(first) - slowness(second);
    return trouble(first, second) - trouble(second, first) + (has_room ? slower : std::min(slower, 0.0F));
  }

  /// For those who want the quickest endpoint: the logarithm of how many times worse the first one is. Lengths must
  /// differ by more than the weights do, so that chance cannot even out unequal weights.
  float difference(const Instance& first, const Instance& second) const noexcept {
    const float slower = excess_length(first.history) - excess_length(second.history);
    const float tolerated = std::abs(std::log(weight_of(first) / weight_of(second)));
    return trouble(first, second) - trouble(second, first) +
           std::copysign(std::max(0.0F, std::abs(slower) - tolerated), slower);
  }

 private:
  float trouble(const Instance& first, const Instance& second) const noexcept {
    return failing(first.history, second.history.failures.get()) + pile(first, second);
  }

  /// Compares unanswered calls. Those of the second endpoint count less if it has been silent for a shorter time.
  float pile(const Instance& first, const Instance& second) const noexcept {
    if (!is_silent(first)) return 0;
    const float part = std::min(silent_ms(second) / silent_ms(first), 1.0F);
    const float tolerated = (1 + unanswered(second) * part) * weight_of(first) / weight_of(second);
    return 2 * std::max(0.0F, unanswered(first) - tolerated);
  }

  /// Tests whether two rates differ by more than two standard deviations. One failure does not count.
  float failing(const History& history, Mean other) const noexcept {
    const Mean own = history.failures.get();
    const float failures = own.value * own.count - 1;
    if (failures <= other.value * own.count || other.count == 0) return 0;
    const float rate = (failures + other.value * other.count) / (own.count + other.count);
    const float deviation = std::sqrt(rate * (1 - rate) * (1 / own.count + 1 / other.count));
    const float deviations = (failures / own.count - other.value) / deviation;
    return std::clamp(2 * (deviations - 2), 0.0F, harm_max) * left_of(history.failed_at.get());
  }

  /// Unlike the calls in flight, these do not grow with the distance, and a later response excuses a long poll.
  static float unanswered(const Instance& instance) noexcept {
    return static_cast<float>(std::min(instance.history.unanswered.get(), instance.calls().waiting));
  }

  /// Whether several calls are unanswered, for longer than those to this endpoint usually take.
  bool is_silent(const Instance& instance) const noexcept {
    if (unanswered(instance) < 2) return false;
    const Mean length = instance.history.length.get();
    return silent_ms(instance) > (length.count < many_calls ? first_call_ms : std::exp(length.value)) + nothing_ms;
  }

  float silent_ms(const Instance& instance) const noexcept {
    return seconds_between(instance.history.silent_since.get(), now_) * 1000;
  }

  /// Both the mean and the last call must be slow, so one quick call ends it, unless the next one is late again. An
  /// endpoint's own calls are part of `usual_`: the more calls the others would have to take, the slower it must be.
  float slowness(const Instance& instance) const noexcept {
    const Mean own = instance.history.length.get();
    if (own.count < many_calls || own.value < usual_.value + std::log(much_slower)) return 0;
    const float waited = log_length(unanswered(instance) > 0 ? silent_ms(instance) / 1000 : 0);
    const float length = std::min(own.value, std::max(instance.history.last_length.get(), waited));
    const float factor = (std::exp(length) + nothing_ms) / (std::exp(usual_.value) + nothing_ms);
    return std::clamp(4 * std::log(factor / much_slower), 0.0F, harm_max) * left_of(instance.history.measured_at.get());
  }

  float excess_length(const History& history) const noexcept {
    const Mean own = history.length.get();
    return (own.value - usual_.value) * own.count / (own.count + 1) * left_of(history.measured_at.get());
  }

  bool is_recent(Time time) const noexcept { return seconds_between(time, now_) < memory_s; }
  float left_of(Time time) const noexcept { return left_after(time, now_); }

  Mean usual_;
  Time now_;
};

}  // namespace muster::detail
