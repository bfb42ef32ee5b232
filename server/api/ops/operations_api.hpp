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
  std::function<bool()> ready;  ///< whether it serves clients; false while starting and while draining
  /// Why /readyz responds with 503, or an empty text. A node that serves clients may refuse too, to stop a rollout.
  std::function<std::string()> readyz_refusal;
  /// Passes Prometheus text, version 0.0.4, to `done`, before or after the call returns.
  std::function<void(std::function<void(std::string)> done)> metrics;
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
