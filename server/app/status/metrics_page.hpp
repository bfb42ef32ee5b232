#pragma once

#include <functional>
#include <string>
#include <utility>

#include "server/app/status/load.hpp"
#include "server/app/status/metrics.hpp"
#include "server/app/status/missing_nodes.hpp"
#include "server/app/status/node_status.hpp"
#include "server/app/status/stopped_services.hpp"

namespace muster::app {

/// Collects the figures of a node, and answers GET /metrics. Call it on the registry loop.
class MetricsPage {
 public:
  /// The references must outlive this object.
  MetricsPage(const NodeStatus& status, LoadSource load, const config::Settings& settings, RegistryLoop& registry,
              const EventLog& events, const Cluster& cluster, const Credentials& credentials,
              const Retirements& retirements, const MissingNodes& missing_nodes, const StoppedServices& stopped,
              Background& background)
      : status_(status),
        load_(std::move(load)),
        settings_(settings),
        registry_(registry),
        events_(events),
        cluster_(cluster),
        credentials_(credentials),
        retirements_(retirements),
        missing_nodes_(missing_nodes),
        stopped_(stopped),
        background_(background) {}

  /// Calls `done` with the text, at once or later on the loop.
  void send(const std::function<void(std::string)>& done);

 private:
  MetricsSnapshot collect();

  const NodeStatus& status_;
  LoadSource load_;
  const config::Settings& settings_;
  RegistryLoop& registry_;
  const EventLog& events_;
  const Cluster& cluster_;
  const Credentials& credentials_;
  const Retirements& retirements_;
  const MissingNodes& missing_nodes_;
  const StoppedServices& stopped_;
  Background& background_;
};

}  // namespace muster::app
