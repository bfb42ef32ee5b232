#pragma once

#include <algorithm>
#include <cmath>

#include "client/cpp/src/balance/history.hpp"
#include "client/cpp/src/balance/instance.hpp"

/// Decides whether a call leaves the endpoint that is first in line for a second one, which is drawn by weight. The
/// clients of all languages use these formulas.
///
/// * `automatic` takes the next endpoint of a weighted round robin of its own, or for a retry draws it by weight. It
///   draws one random number, and compares a suspect with up to eight others, until `harm` exceeds `-ln(1 - random)`.
///   * After any failure, the next first attempt is treated as a retry if `random >= 1/3`, unless the service
///     `is_at_limit`. Otherwise a program that repeats its paths in order could send each bad one to the same endpoint.
///   * With a `zone`, it chooses in that zone. If `adaptive` would then move the call, it moves if
///     `random < leaving_share`, unless that `would_overload` an endpoint. A retry ignores zones. So does a call with
///     `random >= 2 * (mean weight in the zone) / (mean weight of all)`, so that a canary keeps a small share.
/// * `adaptive` draws the first endpoint by weight times points. The second one takes the call if the first `is_busier`
///   with waiting calls, at the cost `exp(difference) / 2`.
/// * `least_active` draws it by weight, and counts all calls in flight at the cost 1 (Mitzenmacher, "The power of two
///   choices", 2001).
namespace muster::detail {

constexpr float failure_memory_s = 60;
constexpr float refusal_memory_s = 600;  ///< Each time a 429 or 503 is forgotten, a few calls may be refused again.
constexpr float harm_max = 8;         ///< Of failures, and of slowness. So an endpoint still gets a call now and then.
constexpr float crowd_harm_max = 3;   ///< A crowd is the weakest evidence.
constexpr float harmless_ms = 5;      ///< Differences of this size do no harm.
constexpr float first_call_ms = 200;  ///< Stands for the usual length of an endpoint with few calls.
constexpr float many_calls = 5;
constexpr float canary_ratio = 4;  ///< Of weights.
/// A little above a tenth, so that rounding does not decide.
constexpr float strained_failure_rate = 0.1001F;  ///< Lower rates may be those of bad requests.
constexpr float scouting_share = 0.02F;  ///< These calls leave a healthy zone, and show how quick the others are.
constexpr float scouting_memory_s = 60;  ///< They are rare, so what they show fades slowly.
constexpr float fresh_refusal_s = 2;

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
  Evidence(const ServiceHistory& service, Time now) noexcept : service_(service), now_(now) {}

  /// Whether an endpoint has lately refused a call for lack of room. Then even turns are what the service takes best.
  bool is_at_limit() const noexcept { return seconds_between(service_.refused_at.get(), now_) < refusal_memory_s; }

  /// False if `harm` is not above 0, whatever the second endpoint is.
  bool is_suspect(const Instance& first) const noexcept {
    return seconds_between(first.history.failed_at.get(), now_) < failure_memory_s || is_silent(first) ||
           is_crowded(first) || slowness(first) > 0;
  }

  /// Bounds what `automatic` moves. An endpoint is strained if it has become much slower than it was, or often fails.
  /// It then takes another's calls only while, for its weight, at most half as many wait for it. Otherwise its queue
  /// would grow until its own calls time out too, and the loss of one endpoint of two would become the loss of both.
  static bool would_overload(const Instance& first, const Instance& second) noexcept {
    if (2 * waiting(second) * weight_of(first) <= waiting(first) * weight_of(second)) return false;
    const History& other = second.history;
    return other.failures.get().value > strained_failure_rate ||
           slower_by(other.length.get().value, other.base.get().value) > std::log(much_slower);
  }

  /// The first endpoint keeps `exp(-harm)` of its turns. Without evidence, the harm is exactly 0.
  ///
  /// A call that moves may overload the second endpoint, so the weaker the reason, the more room that one must have:
  /// * Silence and failures move calls unless that `would_overload` it. At the service's limit, failures move calls
  ///   only in proportion to their rate.
  /// * A crowd or slowness is worth no risk. It moves nothing at the limit, and nothing to a canary, to an endpoint of
  ///   which little is known, or to one that has already got its part of a burst.
  float harm(const Instance& first, const Instance& second) const noexcept {
    if (would_overload(first, second)) return 0;
    const History& other = second.history;
    const float rate = first.history.failures.get().value;
    const float slow = slowness(first);
    const float urgent = pile(first, second) - trouble(second, first);
    const float failed = std::min(failing(first.history, other.failures.get()), harm_max * (is_at_limit() ? rate : 1));
    const float ratio = weight_of(first) / weight_of(second);
    const float crowd = is_crowded(first) ? waiting(first) - (waiting(second) + 1) * ratio : 0;
    const float delay =
        std::min(slow - slowness(second), harm_max) * left_after(first.history.measured_at.get(), now_) +
        std::clamp(2 * crowd, 0.0F, crowd_harm_max);
    const bool has_room = !is_at_limit() && ratio <= canary_ratio && other.length.get().count >= many_calls &&
                          unanswered(second) * ratio <= unanswered(first) + 1;
    return urgent + failed + (has_room ? delay : std::min(delay, 0.0F));
  }

  /// For those who want the quickest endpoint: the logarithm of how many times worse the first one is. Lengths must
  /// differ by more than the weights do, so that chance cannot even out unequal weights.
  float difference(const Instance& first, const Instance& second) const noexcept {
    const float slower = excess_length(first.history) - excess_length(second.history);
    const float tolerated = std::abs(std::log(weight_of(first) / weight_of(second)));
    return trouble(first, second) - trouble(second, first) +
           std::copysign(std::max(0.0F, std::abs(slower) - tolerated), slower);
  }

  /// How many calls may leave the caller's zone, of those that find its endpoint busier than the second one. That alone
  /// is no reason, since the zone gets all calls and the others are idle.
  /// * All may leave an endpoint that hangs or fails more often.
  /// * Otherwise the share grows with the fourth power of its slowness: it is a third at twice the length. As far as
  ///   the second endpoint's length is unknown or old, it is taken to be what the first one's normally is.
  float leaving_share(const Instance& first, const Instance& second) const noexcept {
    if (hangs(first, second) || fails_more(first.history, second.history)) return 1;
    const Mean other = second.history.length.get();
    const float age_s = seconds_between(second.history.measured_at.get(), now_);
    const float trust = other.count / (other.count + 1) * std::exp(-age_s / scouting_memory_s);
    const float expected = std::lerp(first.history.base.get().value, other.value, trust);
    return std::clamp(scouting_share * std::exp(4 * slower_by(next_length(first), expected)), scouting_share, 1.0F);
  }

 private:
  /// A short silence is common where calls differ in length. The more calls are unanswered, the sooner it counts.
  bool hangs(const Instance& first, const Instance& second) const noexcept {
    return pile(first, second) > 0 && silent_ms(first) * unanswered(first) > 2 * std::exp(service_.longest.get());
  }

  /// `failing` needs many calls to both endpoints, which another zone may not have had. So a great difference counts
  /// without that test, and so does any difference just after a 429 or 503.
  bool fails_more(const History& own, const History& other) const noexcept {
    const bool is_full = seconds_between(service_.refused_at.get(), now_) < fresh_refusal_s;
    return own.failures.get().value > other.failures.get().value + (is_full ? 0 : strained_failure_rate) ||
           failing(own, other.failures.get()) > 0;
  }

  /// The `log_length` to expect of the next call. At the start of a burst the mean is too high, since the longest calls
  /// of the previous burst have ended last. While a queue grows it is too low, and the last call says more.
  float next_length(const Instance& instance) const noexcept {
    const History& history = instance.history;
    const float mean = history.length.get().value;
    if (2 * unanswered(instance) > waiting(instance)) return std::min(mean, usual());
    const bool queue_grows = waiting(instance) > 1.5F * history.crowd.get().value + 2;
    return queue_grows ? std::max(mean, history.last_length.get()) : mean;
  }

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

  /// Tests whether two rates differ by more than three standard deviations. One failure does not count.
  float failing(const History& history, Mean other) const noexcept {
    const Mean own = history.failures.get();
    const float failures = own.value * own.count - 1;
    if (failures <= other.value * own.count || other.count == 0) return 0;
    const float rate = (failures + other.value * other.count) / (own.count + other.count);
    const float deviation = std::sqrt(rate * (1 - rate) * (1 / own.count + 1 / other.count));
    const float deviations = (failures / own.count - other.value) / deviation;
    return std::clamp(4 * (deviations - 3), 0.0F, harm_max) * left_after(history.failed_at.get(), now_);
  }

  static float waiting(const Instance& instance) noexcept { return static_cast<float>(instance.calls().waiting); }

  /// More calls wait than usually do here. So distance and long polls make no crowd.
  static bool is_crowded(const Instance& instance) noexcept {
    return waiting(instance) > instance.history.crowd.get().value + 1 && instance.history.length.get().count > 0;
  }

  /// Unlike the calls in flight, these do not grow with the distance, and a later response excuses a long poll.
  static float unanswered(const Instance& instance) noexcept {
    return std::min(static_cast<float>(instance.history.unanswered.get()), waiting(instance));
  }

  /// Whether several calls are unanswered, for longer than those to this endpoint usually take. At the service's limit,
  /// the silence must also be longer than any recent call.
  bool is_silent(const Instance& instance) const noexcept {
    if (unanswered(instance) < 2) return false;
    const Mean length = instance.history.length.get();
    const float usual_ms = length.count < many_calls ? first_call_ms : std::exp(length.value);
    return silent_ms(instance) > std::max(usual_ms + harmless_ms, is_at_limit() ? std::exp(service_.longest.get()) : 0);
  }

  float silent_ms(const Instance& instance) const noexcept {
    return seconds_between(instance.history.silent_since.get(), now_) * 1000;
  }

  /// The logarithm of how many times longer one `log_length` is than another, where a few milliseconds hardly count.
  static float slower_by(float length, float other) noexcept {
    return std::log((std::exp(length) + harmless_ms) / (std::exp(other) + harmless_ms));
  }

  /// Both the mean and the last call must be slow, so one quick call ends it, unless the next one is late again. An
  /// endpoint's own calls are part of `usual`: the more calls the others would have to take, the slower it must be.
  float slowness(const Instance& instance) const noexcept {
    const Mean own = instance.history.length.get();
    if (own.count < many_calls || own.value < usual() + std::log(much_slower)) return 0;
    const float waited = log_length(unanswered(instance) > 0 ? silent_ms(instance) / 1000 : 0);
    const float length = std::min(own.value, std::max(instance.history.last_length.get(), waited));
    return std::max(4 * (slower_by(length, usual()) - std::log(much_slower)), 0.0F);
  }

  float excess_length(const History& history) const noexcept {
    const Mean own = history.length.get();
    return (own.value - usual()) * own.count / (own.count + 1) * left_after(history.measured_at.get(), now_);
  }

  float usual() const noexcept { return service_.length.get().value; }

  const ServiceHistory& service_;
  Time now_;
};

}  // namespace muster::detail
