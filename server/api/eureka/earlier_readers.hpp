#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "server/api/common/registry.hpp"

namespace muster::api::eureka {

/// Protects readers whose list is older than the cluster's data. A delta would make them fetch the full list, which
/// still lacks instances. If the delta fails with 503, Netflix's client keeps its list. It asks for deltas only when
/// its list is not empty, so a new cluster refuses it nothing. See core::Refill.
///
/// A reader that has got its list from this node gets deltas. It is known by its address, unless that turns out to be
/// shared. Lives on the loop.
class EarlierReaders {
 public:
  /// Further readers wait with the earlier ones.
  static constexpr std::size_t addresses_max = 100'000;

  explicit EarlierReaders(Registry& registry) : registry_(registry) {}

  /// Call it for each request for the full list.
  void gets_list(const core::CallerPtr& caller);
  /// Call it for each request for a delta. Returns whether to refuse it.
  bool must_wait(const core::Caller& caller);

 private:
  struct Address {
    bool has_earlier_reader = false;
    std::uint64_t connection = 0;              ///< that of the last full list
    std::weak_ptr<const core::Caller> caller;  ///< expires with that connection at the latest
  };

  Address* remember(const std::string& address);

  Registry& registry_;
  std::map<std::string, Address> addresses_;
};

}  // namespace muster::api::eureka
