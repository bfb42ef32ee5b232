#include "server/app/cluster/isolation.hpp"

#include <algorithm>
#include <cstddef>

#include "server/app/cluster/cluster_size.hpp"

namespace muster::app {

void Isolation::update(const net::PeersStatus& status) {
  update_isolated();
  if (send_away_) update_send_away(status);
}

void Isolation::update_isolated() {
  const bool isolated = registry_.gauges().announces_isolation;
  if (isolated == isolated_) return;
  isolated_ = isolated;
  if (isolated_changed_) isolated_changed_(isolated);
  if (isolated)
    log_->warn(
        "isolated: less than half of the other nodes are reachable, so this node may list outdated instances; its "
        "responses have Muster-Isolated: true. See GET /v1/peers");
  else
    log_->info("no longer isolated: at least half of the other nodes are reachable again");
}

void Isolation::update_send_away(const net::PeersStatus& status) {
  if (!isolated_) {
    sending_away_logged_ = false;
    return send_away_->set({});
  }
  const auto reachable = static_cast<std::size_t>(
      std::ranges::count_if(registry_.peers_now(), [](const core::PeerView& peer) { return peer.reachable; }));
  const std::size_t may_run = nodes_that_may_run(status, list_.own_url());
  send_away_->set({.isolated = true,
                   .peers = list_.expected(),
                   .silent = may_run - std::min(may_run, reachable),
                   .behind = registry_.gauges().behind});
  if (send_away_->active() && !std::exchange(sending_away_logged_, true))
    log_->warn(
        "sending clients away: the other nodes are silent and may still serve, so some heartbeats and reads of Eureka "
        "and Nacos clients fail here. Clients that come back are served");
}

}  // namespace muster::app
