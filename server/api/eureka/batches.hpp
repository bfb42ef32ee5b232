#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "server/api/eureka/eureka_api.hpp"
#include "server/api/eureka/exchange.hpp"

namespace muster::api::eureka {

/// Executes what Java servers pass on from their clients. The core gets them as gateways: see
/// server/core/values/gateway.hpp.
class Batches {
 public:
  Batches(Registry& registry, Access& access, const Settings& settings)
      : registry_(registry), access_(access), settings_(settings) {}

  void set_servers(JavaServers* servers) { servers_ = servers; }
  bool enabled() const { return servers_ != nullptr; }

  /// Responds to a batch that must not be executed, whatever the role of its sender. Returns false for others.
  bool turn_away(const Request& request, Responder& responder);
  /// POST peerreplication/batch. Precondition: enabled().
  void execute(Exchange& exchange);
  /// Makes the caller a gateway if a server has forwarded this single request. Precondition: enabled().
  void recognize_server(Request& request);

 private:
  core::CallerPtr as_gateway(const Request& request) const;

  Registry& registry_;
  Access& access_;
  const Settings& settings_;
  JavaServers* servers_ = nullptr;
};

}  // namespace muster::api::eureka
