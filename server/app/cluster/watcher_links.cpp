#include "server/app/cluster/watcher_links.hpp"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

#include "config/printable.hpp"

namespace muster::app {
namespace {

constexpr std::size_t busy_link_bytes = 1 << 20;

}  // namespace

std::vector<NodeWatchers> WatcherLinks::nodes_with_watchers() const {
  using State = NodeWatchers::State;
  std::vector<NodeWatchers> out;
  const std::vector<core::PeerView> known = registry_.peers_now();
  for (const core::PeerView& peer : known)
    if (linked_.contains(peer.origin)) out.push_back({peer.origin, peer.address, State::no_answer});
  // A node without a data directory returns under a new id.
  const auto add_unreachable = [&](const std::string& address) {
    if (std::ranges::count(out, address, &NodeWatchers::address) == 0) out.push_back({{}, address, State::unreachable});
  };
  for (const core::PeerView& peer : known)
    if (!linked_.contains(peer.origin) && peer.reach != core::Reach::left) add_unreachable(peer.address);
  if (known.size() >= list_.expected()) return out;
  // Some nodes of the list have never been reached.
  for (const net::PeerAddressStatus& address : peers_.status().addresses) {
    if (address.state == net::PeerState::ourselves) continue;
    if (address.endpoints.empty()) add_unreachable(config::without_password(address.address));
    for (const net::PeerEndpointStatus& endpoint : address.endpoints)
      if (!endpoint.node && endpoint.state != net::PeerState::ourselves &&
          (address.state != net::PeerState::connected || out.size() < list_.expected()))
        add_unreachable(endpoint.endpoint);
  }
  return out;
}

void WatcherLinks::send_about_watchers(const model::Origin& to, std::string message) {
  if (peers_.queued(to) < busy_link_bytes) peers_.send(to, std::make_shared<const std::string>(std::move(message)));
}

}  // namespace muster::app
