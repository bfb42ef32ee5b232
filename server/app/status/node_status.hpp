#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "config/load.hpp"
#include "server/app/cluster/cluster.hpp"
#include "server/app/cluster/data_wait.hpp"
#include "server/app/events/event_log.hpp"
#include "server/app/registry/retirements.hpp"
#include "server/app/settings/credentials.hpp"
#include "server/app/status/peers_document.hpp"
#include "server/parts/parts.hpp"

namespace muster::app {

/// What does not change once a node listens.
struct ThisNode {
  model::Origin origin;
  core::WallMs started_ms = 0;
  core::Monotonic started{0};
  std::string listen_address;
  std::uint16_t port = 0;
  std::string own_address;     ///< HOST:PORT; empty if the node listens on every address
  bool only_loopback = false;  ///< other hosts cannot write at any of its ports
  std::uint64_t unusable_saved_records = 0;
};

/// Describes this node and its cluster, for /readyz, /v1/node and /v1/peers. Alerts and metrics build on
/// it. Call every member on the registry loop.
class NodeStatus {
 public:
  /// Null ones are skipped. The others must outlive this object.
  using Reporters = std::vector<const parts::Reporter*>;

  /// The references must outlive this object.
  NodeStatus(ThisNode self, Reporters reporters, const config::Loaded& configuration, const RegistryLoop& registry,
             const Cluster& cluster, const Credentials& credentials, const Retirements& retirements,
             const EventLog& events, const parts::Parts& parts, DataWait& data_wait)
      : self_(std::move(self)),
        reporters_(std::move(reporters)),
        configuration_(configuration),
        registry_(registry),
        cluster_(cluster),
        credentials_(credentials),
        retirements_(retirements),
        events_(events),
        parts_(parts),
        data_wait_(data_wait) {}

  void begin_draining() { draining_ = true; }
  bool draining() const { return draining_; }
  bool ready() const { return !draining_ && registry_.ready(); }
  std::string not_ready_reason() const;
  /// Why /readyz responds with 503, or an empty text. A node that is ready for clients may still wait: see DataWait.
  std::string readyz_refusal() const;

  const ThisNode& self() const { return self_; }
  const Reporters& reporters() const { return reporters_; }
  std::vector<std::string> warnings() const;
  ClusterFacts cluster_facts(bool with_retired = false) const;
  /// The services that have lost their last instance, and are not retired.
  std::vector<api::v1::GoneService> gone_services() const;

  std::string node_document(const api::ServiceFilter& readable) const;
  std::string peers_document(const api::ServiceFilter& readable) const;

 private:
  std::string state_name() const { return std::string(draining_ ? "DRAINING" : core::to_string(registry_.state())); }

  ThisNode self_;
  Reporters reporters_;
  const config::Loaded& configuration_;
  const RegistryLoop& registry_;
  const Cluster& cluster_;
  const Credentials& credentials_;
  const Retirements& retirements_;
  const EventLog& events_;
  const parts::Parts& parts_;
  DataWait& data_wait_;
  bool draining_ = false;
};

}  // namespace muster::app
