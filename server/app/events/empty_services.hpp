#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/api/v1/documents.hpp"
#include "server/core/base/time.hpp"

namespace muster::app {

/// Remembers services that have lost their last instance, so that /metrics can show that none is UP. The registry
/// itself forgets them within minutes, which would end an alert. Call every member on the registry loop.
class EmptyServices {
 public:
  static constexpr std::chrono::hours memory{24};
  static constexpr std::size_t room_min = 1'000;

  /// Beyond this number, the oldest go first, and cancelled ones before others.
  void set_room(std::size_t services) { room_ = services; }
  /// Call it after each change of a service. `cancelled`: the change is a cancel.
  void update(const std::string& service, bool empty, core::WallMs at_ms, bool cancelled = false);
  /// Takes over what a peer or an earlier run remembers, unless this node knows the service as empty itself.
  void adopt(const api::v1::GoneService& service);
  void forget_if(const std::function<bool(const api::v1::GoneService&)>& is_forgotten);
  /// The latest comes first.
  std::vector<api::v1::GoneService> services(core::WallMs now_ms) const;

 private:
  using Order = std::pair<core::WallMs, std::uint64_t>;  ///< the time, and then the order of the calls

  void forget(Order order);

  std::map<Order, api::v1::GoneService> by_time_;
  std::set<Order> cancelled_;
  std::map<std::string_view, Order> by_name_;  ///< the keys point into `by_time_`
  std::uint64_t added_ = 0;
  std::size_t room_ = room_min;
};

}  // namespace muster::app
