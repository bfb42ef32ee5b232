#pragma once

#include <functional>
#include <string>
#include <vector>

#include "server/api/access/access.hpp"
#include "server/api/http/http.hpp"
#include "server/api/http/routes.hpp"

namespace muster::api::ops {

/// Functions of `server/app` that return the content. Called on the loop of the session.
struct Sources {
  std::function<bool()> ready;  ///< /readyz; false while starting and while draining
  std::function<std::string()> not_ready_reason;
  /// Passes Prometheus text, version 0.0.4, to `done`, before or after the call returns.
  std::function<void(std::function<void(std::string)> done)> metrics;
  /// Only /readyz fails for this, so that a rollout stops. `not_ready_reason` explains it too.
  std::function<bool()> waits_for_data = [] { return false; };
};

/// Serves /healthz, /readyz, /metrics, /openapi.json, Spring's /actuator/health, and a page at / that lists all paths.
/// Any other path gets 404.
class OperationsApi final : public Handler {
 public:
  OperationsApi(Access& access, Sources sources);
  void handle(const Request& request, Responder& responder) override;

  static std::vector<Endpoint> endpoints();

 private:
  Access& access_;
  Sources sources_;
};

}  // namespace muster::api::ops
