#pragma once

#include <set>
#include <string>
#include <vector>

#include "server/api/access/access.hpp"
#include "server/api/common/background.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/http/http.hpp"

namespace muster::api::prometheus {

/// Serves GET /prometheus/targets for `http_sd_configs`. Prometheus keeps its targets after an error, so a list that
/// may lack instances gets 503. Runs on the registry loop; `background` encodes the lists.
class PrometheusApi final : public Handler {
 public:
  /// The references must outlive this object.
  PrometheusApi(Registry& registry, Background& background, Access& access)
      : registry_(registry), background_(background), access_(access) {}

  void handle(const Request& request, Responder& responder) override;

 private:
  /// Without names, those of all services. Returns false if a service that was named, or the registry, has none.
  bool collect(const std::set<std::string>& services, std::vector<core::Slice>& out) const;
  void encode(const Request& request, Responder& responder, std::vector<core::Slice> instances) const;

  Registry& registry_;
  Background& background_;
  Access& access_;
};

}  // namespace muster::api::prometheus
