#pragma once

#include <pthread.h>
#include <unistd.h>

#include <cstdint>
#include <exception>
#include <functional>
#include <utility>

namespace muster::detail {

/// Random numbers for any thread. Each thread has its own generator (Knuth's linear congruential one for MMIX, of which
/// only the upper bits are used), unless the program gives a source.
class Random {
 public:
  explicit Random(std::function<double()> source) : source_(std::move(source)) {}

  /// 32 random bits.
  std::uint32_t bits() const noexcept {
    return source_ ? static_cast<std::uint32_t>(source_() * 0x1p32) : static_cast<std::uint32_t>(next() >> 32U);
  }
  /// From 0 to less than `count`.
  std::uint32_t below(std::uint32_t count) const noexcept {
    return static_cast<std::uint32_t>(std::uint64_t{bits()} * count >> 32U);
  }
  /// From `low` to less than `high`.
  double between(double low, double high) const noexcept {
    return low + (high - low) * (source_ ? source_() : bits() * 0x1p-32);
  }

 private:
  static std::uint64_t next() noexcept {
    if (state_ == 0) seed();
    state_ = state_ * 6364136223846793005 + 1442695040888963407;
    return state_;
  }
  static void seed() {
    // Otherwise all child processes would draw the same numbers after `fork`.
    [[maybe_unused]] static const int registered = pthread_atfork(nullptr, nullptr, [] { state_ = 0; });
    // Not std::random_device, which needs a free file descriptor on arm64.
    if (::getentropy(&state_, sizeof state_) != 0) std::terminate();
  }

  static inline constinit thread_local std::uint64_t state_ = 0;  // 0 means: not seeded
  std::function<double()> source_;
};

}  // namespace muster::detail
