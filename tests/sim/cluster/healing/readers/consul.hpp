#pragma once

#include "tests/sim/cluster/healing/readers/reader.hpp"

namespace muster::sim::healing {

/// A watch of Consul's client for Go: blocking queries for the passing instances of one service.
///
/// * It sends the last `X-Consul-Index`, also to another node, and ignores a response that has the same index.
/// * If the index goes back, it takes the list and goes on with that index.
/// * After an error it keeps its list. It also keeps its index, which asks more of the nodes: Go's watch drops it.
class ConsulReader final : public Reader {
 public:
  ConsulReader(Site& site, const std::string& address, const std::string& followed, Proxy* proxy)
      : Reader(site, address, "Consul", Api::consul, followed, proxy) {
    ask();
  }

  std::optional<Time> healing_time() const override;

 private:
  void ask();
  void take(const Reply& reply);

  std::uint64_t index_ = 0;
};

}  // namespace muster::sim::healing
