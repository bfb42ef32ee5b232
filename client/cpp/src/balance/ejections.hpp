#pragma once

#include <cstdint>
#include <span>

#include "client/cpp/src/balance/instance.hpp"
#include "client/cpp/src/balance/random.hpp"

namespace muster::detail {

/// Decides which instances get no calls for a while, since their calls failed (as Envoy's outlier detection), and how
/// their weight grows afterwards. docs/client-contract.md has the rules.
class Ejections {
 public:
  Ejections(const BalancerSettings& settings, const Random& random);

  /// Whether the endpoint had a failure since its last success.
  static bool has_failed(const Instance& instance) noexcept {
    return instance.failures.load(std::memory_order_relaxed) != 0 ||
           instance.ejections.load(std::memory_order_relaxed) != 0;
  }
  /// Both ignore calls that end during an ejection, since they began before.
  static void succeeded(Instance& instance, Time now) noexcept;
  /// Returns whether `apply` is due.
  bool failed(Instance& instance, Time now) noexcept;

  /// A check has shown that an ejected instance still does not work. Returns whether `apply` is due.
  bool prolong(Instance& instance, Time now) noexcept;

  /// Sets which instances are ejected, and the weight of each one. Returns when to call it again. One thread at a time
  /// may call it.
  Time apply(std::span<Instance* const> listed, Time now) noexcept;

 private:
  /// Does nothing if `ejected_until` is no longer `before`, since another thread has just ejected the instance.
  bool eject(Instance& instance, std::int64_t before, Time now) noexcept;
  /// If all instances for the same calls are ejected, uses them again, and ejects none of them for a while.
  void spare_all(std::span<Instance* const> listed, Time now) const noexcept;
  std::int64_t set_weight(Instance& instance, Time now) const noexcept;  // returns when the weight changes next

  const BalancerSettings& settings_;
  const Random& random_;
};

}  // namespace muster::detail
