#pragma once

#include "tests/sim/cluster/healing/readers/reader.hpp"
#include "tests/sim/cluster/healing/site/nacos_connection.hpp"

namespace muster::sim::healing {

/// A subscriber of Nacos. Each list replaces the last, also an empty one. It uses the healthy and enabled hosts.
///
/// * Over HTTP it polls, and keeps its list after an error.
/// * Over gRPC it subscribes on each new connection, and confirms each push that it has handled.
/// * Java's client takes the response only to its first subscription, and after that only pushes.
/// * Go's client, with `UpdateCacheWhenEmpty`, ignores a list whose `lastRefTime` is not later than that of its own.
class NacosReader final : public Reader {
 public:
  enum class Kind : std::uint8_t { http, java, go };

  NacosReader(Site& site, const std::string& address, const std::string& followed, Kind kind);

  std::optional<Time> healing_time() const override;

 private:
  void poll();
  void take(const JsonValue& service_info);

  const Kind kind_;
  NacosConnection connection_;
  double time_of_list_ = 0;
};

}  // namespace muster::sim::healing
