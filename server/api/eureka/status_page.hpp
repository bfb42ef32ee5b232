#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "server/api/eureka/exchange.hpp"

namespace muster::api::eureka {

struct Settings;

/// The other nodes of the cluster, as URLs of their Eureka APIs.
struct Replicas {
  std::vector<std::string> registered;   ///< all known nodes except this one
  std::vector<std::string> available;    ///< nodes with a link
  std::vector<std::string> unavailable;  ///< nodes that could not be reached at the last attempt
};

/// Returns the current addresses of the other nodes. Called on the loop.
using ReplicasNow = std::function<Replicas()>;

/// GET status: describes this server. Responds also while the registry is incomplete.
class StatusPage {
 public:
  StatusPage(const Settings& settings, ReplicasNow replicas, core::WallMs started_ms);
  void show(const Exchange& exchange);

 private:
  const Settings& settings_;
  ReplicasNow replicas_;
  core::WallMs started_ms_;
  std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
};

}  // namespace muster::api::eureka
