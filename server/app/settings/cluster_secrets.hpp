#pragma once

#include <string>
#include <vector>

#include "config/settings.hpp"
#include "server/app/settings/secret_file.hpp"

namespace muster::app {

/// The secrets of the cluster, from the settings or their files. Problems and warnings name the setting.
struct ClusterSecrets {
  SecretFile own;
  SecretFile accepted;

  /// Reads the files. May block on the disk.
  static ClusterSecrets read(const config::Cluster& settings);

  /// All secrets but its own that the node accepts.
  std::vector<std::string> others() const;
  std::vector<std::string> warnings() const;
};

struct ReloadedSecrets {
  ClusterSecrets secrets;             ///< to use from now on
  std::vector<std::string> problems;  ///< of files; the secrets that they had before stay
  /// The file has a new secret, but neither that nor the running one is the accepted secret. The node keeps the running
  /// one, since it would lose all its links.
  bool needs_restart = false;
};

/// Reads the files again, unless they are pipes. May block on the disk.
ReloadedSecrets reload_secrets(const ClusterSecrets& running, const config::Cluster& settings);

}  // namespace muster::app
