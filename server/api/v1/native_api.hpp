#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proto/model/ip_address.hpp"
#include "proto/model/limits.hpp"
#include "server/api/access/access.hpp"
#include "server/api/common/background.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/http/http.hpp"
#include "server/api/http/routes.hpp"
#include "server/api/v1/documents.hpp"
#include "server/api/v1/watches.hpp"

namespace muster::api::v1 {

struct Settings {
  model::InstanceLimits instance;
  std::size_t body_bytes_max = 1 << 20;  ///< size of a request body after decompression
  int depth_max = 32;
  std::size_t renew_batch_max = 10'000;  ///< most items in one POST /v1/renew
  std::size_t reason_bytes_max = 1024;   ///< longest reason of a drain
  WatchSettings watch;
  std::vector<model::IpNetwork> trusted_proxies;  ///< Apis copies them from FilterSettings
  std::vector<model::IpNetwork> checks_allow;
  /// For an application on the node's own host, the address at which other hosts reach its port. Returns none if it
  /// must keep that of loopback. `serves` says that it reports UP. The function may be null.
  std::function<std::optional<std::string>(std::uint16_t port, bool serves)> address_for_other_hosts;
};

/// The native API under /v1/. Runs on the loop of its sessions.
class NativeApi final : public Handler {
 public:
  NativeApi(Registry& registry, Background& background, Access& access, Settings settings, Documents documents);
  ~NativeApi() override;
  void handle(const Request& request, Responder& responder) override;
  void reconfigure(Settings settings);
  /// Tells all watchers whether this node is cut off from most others.
  void set_isolated(bool isolated);
  const WatchCounts& watches() const;
  WatchHub& watch_hub();
  /// Only those at this node.
  peer::Watchers watchers_of(const WatchersQuery& query) const;

  static std::vector<Endpoint> endpoints();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace muster::api::v1
