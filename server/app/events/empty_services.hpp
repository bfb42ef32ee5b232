#pragma once

#include <chrono>
#include <cstddef>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/v1/documents.hpp"
#include "server/core/base/time.hpp"

namespace muster::app {

/// Remembers services that have lost their last instance, so that /metrics can show that none is UP. The registry
/// itself forgets them within minutes, which would end an alert. Call every member on the registry loop.
class EmptyServices {
 public:
  static constexpr std::chrono::hours memory{24};
  static constexpr std::size_t services_max = 1'000;  ///< the oldest go first, and cancelled ones before others

  /// Call it after each change of a service. `cancelled`: the change is a cancel.
  void update(const std::string& service, bool empty, core::WallMs at_ms, bool cancelled = false);
  /// Takes over what a peer remembers, unless this node knows the service as empty itself.
  void adopt(const api::v1::GoneService& service);
  /// The latest comes first.
  std::vector<api::v1::GoneService> services(core::WallMs now_ms) const;

 private:
  using Services = std::list<api::v1::GoneService>;

  void forget(Services::iterator service);

  Services latest_first_;
  std::map<std::string_view, Services::iterator> places_;  ///< the keys point into the list
};

}  // namespace muster::app
