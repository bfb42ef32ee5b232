#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "proto/peer/decode.hpp"
#include "server/app/process/log.hpp"
#include "server/app/registry/registry_loop.hpp"
#include "server/net/peers/status.hpp"

namespace muster::app {

/// Logs the problems of links, each only once, since they repeat with every message or attempt. Call every member on
/// the registry loop.
class LinkLog {
 public:
  /// The references must outlive this object.
  LinkLog(const RegistryLoop& registry, Log& log) : registry_(registry), log_(log) {}

  void link_down(const model::Origin& peer) { sent_unusable_.erase(peer); }

  void log_refusals(const std::vector<net::PeerRefusalStatus>& refusals);
  void log_unusable(const model::Origin& origin, const peer::Unusable& unusable);
  /// This node refuses the clock of the peer at the address `node`.
  void log_clock_ahead(const std::string& node, const std::string& reason);
  /// A peer refuses the clock of this node. Logs nothing if log_clock_ahead() has named that peer.
  void log_clock_refused(const model::Origin& by, const std::string& reason);

 private:
  bool is_first_refusal(const std::string& address, const std::string& reason);

  const RegistryLoop& registry_;
  Log& log_;
  std::set<model::Origin> sent_unusable_;  ///< linked peers about which log_unusable() has logged
  std::set<std::pair<std::string, std::string>> logged_refusals_;  ///< addresses and reasons
};

}  // namespace muster::app
