#pragma once

#include <cstdint>
#include <span>

#include "client/cpp/src/balance/instance.hpp"
#include "client/cpp/src/balance/random.hpp"

namespace muster::detail {

/// Decides which instances get no calls for a while, since their calls fail and those to others do not, and how
/// the weight of new and returning ones grows. docs/client-contract.md has the rules.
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

  /// Whether it is ejected, or has had no success since it returned less than `eject` ago.
  bool is_avoided(const Instance& instance, Time now) const noexcept;

  struct Applied {
    bool changed;  ///< An ejection or a weight.
    Time next;     ///< When to call `apply` again.
  };
  /// Sets which instances are ejected, and the weight of each one. One thread at a time may call it.
  Applied apply(std::span<Instance* const> listed, Time now) noexcept;

 private:
  /// Ejects the suspects whose failures stand out from those of the others.
  void judge(std::span<Instance* const> listed, Time now) noexcept;
  void eject(Instance& instance, Time now) noexcept;
  /// If all instances for the same calls are ejected or fail, uses them again, and ejects none of them for a while.
  void spare_all(std::span<Instance* const> listed, Time now) const noexcept;
  /// Lowers `next` to the time at which the weight changes.
  std::uint32_t weight_of(const Instance& instance, Time now, std::int64_t& next) const noexcept;

  const BalancerSettings& settings_;
  const Random& random_;
};

}  // namespace muster::detail
