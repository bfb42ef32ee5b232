#pragma once

#include <array>
#include <span>
#include <string>

#include "client/cpp/src/balance/pool.hpp"

namespace muster::detail {

/// The pools of a service, or of one group of its split: for calls without TLS and with it, in all zones and in the own
/// one. The rules of `Pool` about threads apply.
class Pools {
 public:
  /// Without a zone, the pools of `own_zone` must not be used.
  explicit Pools(const std::string& zone)
      : pools_{Pool(false, ""), Pool(true, ""), Pool(false, zone), Pool(true, zone)}, used_(zone.empty() ? 2 : 4) {}

  void reserve(std::size_t size) {
    for (Pool& pool : std::span(pools_).first(used_)) pool.reserve(size);
  }
  void fill(std::span<Instance* const> listed, bool list_changed, const Random& random) noexcept {
    for (Pool& pool : std::span(pools_).first(used_)) pool.fill(listed, list_changed, random);
  }

  const Pool& everywhere(bool secure) const noexcept { return pools_[secure ? 1 : 0]; }
  Pool& everywhere(bool secure) noexcept { return pools_[secure ? 1 : 0]; }
  Pool& own_zone(bool secure) noexcept { return pools_[secure ? 3 : 2]; }

 private:
  std::array<Pool, 4> pools_;
  std::size_t used_;
};

}  // namespace muster::detail
