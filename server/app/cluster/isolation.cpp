#include "server/app/cluster/isolation.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>

#include "server/app/cluster/cluster_size.hpp"

namespace muster::app {
namespace {

/// A node that has been silent for longer is not the cause of a new isolation.
constexpr std::chrono::seconds noticed_within{10};

}  // namespace

void Isolation::update(const net::PeersStatus& status) {
  update_isolated();
  if (history_ != nullptr) update_history();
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

/// The gap begins with the last message of a node that may still run. Nothing happens at those that have shut down.
void Isolation::update_history() {
  if (isolated_ == has_gap_) return;
  const core::WallMs now_ms = registry_.wall_ms();
  if (std::exchange(has_gap_, false)) return history_->end_isolation(now_ms);
  std::optional<core::Monotonic> silence;
  std::size_t running = 0, left = 0;
  for (const core::PeerView& peer : registry_.peers_now()) {
    if (peer.reach == core::Reach::left)
      ++left;
    else if (peer.reachable)
      ++running;
    else
      silence = std::min(silence.value_or(peer.last_message), peer.last_message);
  }
  if (!silence && running + left >= list_.expected()) return;
  has_gap_ = true;
  const auto since = std::min<core::Monotonic>(silence.value_or(noticed_within), noticed_within);
  history_->begin_isolation(now_ms - std::chrono::ceil<std::chrono::milliseconds>(since).count());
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
