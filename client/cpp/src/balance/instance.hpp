#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <optional>

#include "client/cpp/src/balance/history.hpp"
#include "client/cpp/src/balance/share.hpp"
#include "client/cpp/src/balance/tally.hpp"
#include "muster/balancer.hpp"

namespace muster::detail {

/// Counts the calls in flight to one instance, and those of them that wait for a response. All of this is in one word,
/// so a call needs one atomic operation to begin, and one to end.
class Activity {
 public:
  struct Calls {
    unsigned count;
    unsigned waiting;  ///< The others are streams.
  };

  /// Returns false if the instance is no longer listed, or has too many calls. Then there is no call.
  bool begin() noexcept {
    const std::uint64_t before = word_.fetch_add(one_waiting + 1, std::memory_order_acq_rel);
    if ((before & (removed_flag | count_mask)) < calls_max) return true;
    word_.fetch_sub(one_waiting + 1, std::memory_order_acq_rel);
    return false;
  }

  void stop_waiting() noexcept { word_.fetch_sub(one_waiting, std::memory_order_acq_rel); }

  /// Returns true if the balancer no longer exists, and this was the last call to the instance.
  bool end(bool is_waiting = true) noexcept {
    const std::uint64_t before = word_.fetch_sub(is_waiting ? one_waiting + 1 : 1, std::memory_order_acq_rel);
    return (before & abandoned_flag) != 0 && (before & count_mask) == 1;
  }

  /// The calls in flight as one number. A sum of up to four such numbers stands for all their calls.
  std::uint64_t sum() const noexcept {
    return word_.load(std::memory_order_relaxed) & ~(removed_flag | abandoned_flag);
  }
  static Calls calls(std::uint64_t sum) noexcept {
    return {static_cast<unsigned>(sum & low_mask), static_cast<unsigned>(sum / one_waiting)};
  }

  void list() noexcept { word_.fetch_and(~removed_flag, std::memory_order_acq_rel); }
  void remove() noexcept { word_.fetch_or(removed_flag, std::memory_order_acq_rel); }
  /// Whether nothing uses the instance, so that it can become another one.
  bool unused() const noexcept { return (word_.load(std::memory_order_acquire) & low_mask) == removed_flag; }
  /// Whether the instance is no longer listed, but still has calls in flight.
  bool leaves() const noexcept { return (word_.load(std::memory_order_acquire) & low_mask) > removed_flag; }
  /// The balancer ends. Returns whether there are calls in flight; the last of them gets true from `end`.
  bool abandon() noexcept { return (word_.fetch_or(abandoned_flag, std::memory_order_acq_rel) & count_mask) != 0; }

 private:
  static constexpr std::uint64_t count_mask = (1U << 18U) - 1;
  static constexpr std::uint64_t calls_max = 250'000;  // other threads may exceed it for a moment
  static constexpr std::uint64_t removed_flag = 1U << 18U;
  static constexpr std::uint64_t abandoned_flag = 1U << 19U;
  static constexpr std::uint64_t one_waiting = 1U << 20U;
  static constexpr std::uint64_t low_mask = one_waiting - 1;

  std::atomic<std::uint64_t> word_{removed_flag};
};

/// `Instance::weight` is a multiple of this, so that it can grow in small steps.
constexpr std::uint32_t weight_unit = 10;

/// Stands for the slot of a call without a key.
constexpr std::int32_t no_slot = -1;

/// How many earlier instances of an endpoint count. So picks stay fast if it changes again and again, and the sum of
/// their calls has enough bits.
constexpr int earlier_max = 3;

/// An endpoint and what the balancer knows about it. Instances exist as long as the balancer, since calls may read them
/// at any time. After one has left the list and its last call has ended, it becomes another one.
///
/// All members that calls write are atomic. Threads that end calls at the same moment may overwrite each other's
/// numbers; such a loss does no harm.
struct alignas(64) Instance {
  /// The calls in flight, also those that began before the data of the endpoint changed.
  Activity::Calls calls() const noexcept {
    std::uint64_t sum = activity.sum();
    const Instance* before = earlier.load(std::memory_order_acquire);
    for (int i = 0; before != nullptr && i < earlier_max; ++i) {
      sum += before->activity.sum();
      before = before->earlier.load(std::memory_order_acquire);
    }
    return Activity::calls(sum);
  }

  Activity activity;
  /// The instance that had this id before the data of the endpoint changed, if it may have calls in flight.
  std::atomic<const Instance*> earlier{nullptr};
  History history;
  std::atomic<std::uint32_t> weight{0};    ///< In units of 1 / weight_unit. Less during a slow start or warm-up.
  std::atomic<std::uint32_t> points{100};  ///< See adaptive.hpp.
  std::atomic<std::int64_t> ended{0};      ///< When the last call ended that counts.

  std::atomic<std::uint32_t> failures{0};          ///< Failed calls in a row.
  std::atomic<std::int32_t> failed_slot{no_slot};  ///< Of the key, if the last call got a `server_error` for it.
  std::atomic<std::uint32_t> ejections{0};         ///< In a row.
  std::atomic<bool> ejected{false};                ///< Gets no calls now.
  std::atomic<bool> spared{false};                 ///< Is in use until `ejected_until`, since all others failed, too.
  std::atomic<std::int64_t> ejected_until{0};
  std::atomic<std::int64_t> returns{0};        ///< When the slow start after the last ejection begins.
  std::atomic<std::int64_t> joined{0};         ///< When the warm-up began, or 0.
  std::atomic<std::int64_t> failing_since{0};  ///< When the first of `failures` ended.
  std::atomic<bool> suspect{false};            ///< Has just failed, often enough in a row for an ejection.
  std::atomic<bool> has_share{false};          ///< Its calls are counted in `tally`.

  /// Gets the results of calls: this instance, or the one that has its id after a change. It is nullptr if the endpoint
  /// has left the list, or if nothing uses this instance.
  std::atomic<Instance*> successor{nullptr};

  std::atomic<std::uint32_t> connections{0};

  std::atomic<std::uint64_t> hash{0};  ///< See consistent_hash.hpp.
  std::atomic<std::uint32_t> hash_weight{0};

  /// Whether it is a candidate for calls without TLS, and with it. Only the writer uses this.
  std::array<bool, 2> candidate{};
  Tally tally;
  /// Only the writer uses it.
  std::optional<Share> share;

  /// Only calls in flight and the writer read it.
  Endpoint endpoint;
};

constexpr std::uint32_t weight_max = 10'000;

/// Endpoints of weight 0 are candidates only if all have it. Then they are equal.
constexpr std::uint32_t limited_weight(std::uint32_t weight) noexcept {
  return std::clamp(weight, 1U, weight_max);
}

/// Whether an endpoint can get calls with TLS (`secure`), or without.
inline bool serves(const Endpoint& endpoint, bool secure) noexcept {
  return endpoint.status == Status::up && !endpoint.address.empty() &&
         (secure ? endpoint.secure_port : endpoint.port) != 0;
}

}  // namespace muster::detail
