#pragma once

#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "server/app/cluster/peer_list.hpp"
#include "server/app/cluster/watchers_document.hpp"

namespace muster::app {

/// Carries the messages of WatcherCensus, and knows which nodes can be asked. Call every member on the registry loop.
class WatcherLinks {
 public:
  /// The references must outlive this object.
  WatcherLinks(net::Peers& peers, const PeerList& list, const RegistryLoop& registry)
      : peers_(peers), list_(list), registry_(registry) {}

  void link_up(const model::Origin& peer) { linked_.insert(peer); }
  void link_down(const model::Origin& peer) { linked_.erase(peer); }

  /// The other nodes that may have watchers, and whether they can be asked: see WatcherCensus::Sources.
  std::vector<NodeWatchers> nodes_with_watchers() const;
  /// Drops the message if the link is busy, so that replication never loses its link to it.
  void send_about_watchers(const model::Origin& to, std::string message);
  using WatchersReceiver = std::function<void(const model::Origin& from, peer::WatchersMessage message)>;
  void on_watchers(WatchersReceiver receiver) { receive_watchers_ = std::move(receiver); }
  void receive(const model::Origin& from, peer::WatchersMessage message) {
    if (receive_watchers_) receive_watchers_(from, std::move(message));
  }

 private:
  net::Peers& peers_;
  const PeerList& list_;
  const RegistryLoop& registry_;
  std::set<model::Origin> linked_;
  WatchersReceiver receive_watchers_;
};

}  // namespace muster::app
