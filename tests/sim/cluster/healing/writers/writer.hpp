#pragma once

#include <functional>
#include <set>

#include "tests/sim/cluster/healing/instance.hpp"
#include "tests/sim/cluster/healing/site/nacos_connection.hpp"

namespace muster::sim::healing {

/// What the sender of a write knows of it.
enum class Fate : std::uint8_t { acknowledged, refused, unknown };
using Written = std::function<void(Fate)>;

/// Sends a write to one node after the other, until one accepts or refuses it.
void insist(Client& client, const Call& call, const Written& done, bool was_unanswered = false);

/// The client of one process. It registers until it succeeds, and again whenever a node does not know its lease.
/// Nobody repeats a durable registration.
class Writer {
 public:
  Writer(Site& site, Instance instance, std::function<void()> registered);

  void kill();
  /// A process with a lease tries it once. A durable instance is deregistered until that succeeds, or no node has it.
  void deregister(const Written& done);

 private:
  void register_now();
  void on_registered();
  void renew_later();
  void remove_durable(const Written& done, std::set<std::size_t> nodes_left);

  const Instance instance_;
  Client client_;
  NacosConnection connection_{client_, "Nacos-Java-Client:v2.5.1"};
  std::function<void()> registered_;
  std::int64_t started_ms_ = 0;
};

}  // namespace muster::sim::healing
