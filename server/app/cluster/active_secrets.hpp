#pragma once

#include <string>
#include <utility>
#include <vector>

#include "server/app/process/log.hpp"
#include "server/app/settings/cluster_secrets.hpp"
#include "server/net/peers/peers.hpp"
#include "server/parts/interface/reporter.hpp"

namespace muster::app {

/// The secrets of the cluster that this node uses now. Call every member on the registry loop.
class ActiveSecrets final : public parts::Reporter {
 public:
  /// `log` must outlive this object.
  ActiveSecrets(ClusterSecrets secrets, Log& log) : secrets_(std::move(secrets)), log_(log) {}

  const ClusterSecrets& current() const { return secrets_; }
  /// Reads the secrets again, and passes them to the links. Returns whether a new secret waits for a restart.
  bool reload(const config::Cluster& cluster, net::Peers& peers);
  std::vector<std::string> warnings() const override { return secrets_.warnings(); }

 private:
  ClusterSecrets secrets_;
  Log& log_;
};

}  // namespace muster::app
