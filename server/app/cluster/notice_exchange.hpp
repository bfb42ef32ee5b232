#pragma once

#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "proto/peer/notices.hpp"
#include "server/app/registry/registry_loop.hpp"
#include "server/net/peers/peers.hpp"

namespace muster::app {

/// Sends this node's faults and retirements to its peers, and keeps the faults that they report. Call every member on
/// the registry loop.
class NoticeExchange {
 public:
  /// The references must outlive this object.
  NoticeExchange(net::Peers& peers, const RegistryLoop& registry) : peers_(peers), registry_(registry) {}

  void link_up(const model::Origin& peer) { links_[peer] = {}; }
  void link_down(const model::Origin& peer) { links_.erase(peer); }
  void receive(const model::Origin& from, peer::Notices notices);

  /// Sends the notices to each peer that lacks them. Call it often, since a new or busy link gets them at a later call.
  /// If a message has no room for all services, further ones follow. Peers add those up.
  void send_notices(bool changed, const std::function<peer::Notices()>& notices);
  using NoticesReceiver = std::function<void(const peer::Notices&)>;
  void on_notices(NoticesReceiver receiver) { receive_notices_ = std::move(receiver); }
  std::map<model::Origin, std::vector<peer::Fault>> faults_of_peers() const;
  /// With their present ages.
  std::map<model::Origin, std::vector<peer::RefusalNotice>> refusals_of_peers() const;
  /// Whether the peer is linked, and has reported its faults.
  bool has_heard_from(const model::Origin& peer) const {
    const auto link = links_.find(peer);
    return link != links_.end() && link->second.has_reported;
  }

 private:
  struct Link {
    bool notices_due = true;
    std::size_t services_sent = 0;  ///< where the next message goes on with the empty services and the outages
    bool has_reported = false;
    std::vector<peer::Fault> faults = {};  ///< as the peer has reported them
    std::vector<peer::RefusalNotice> refusals = {};
    core::Monotonic reported_at{0};
  };

  net::Peers& peers_;
  const RegistryLoop& registry_;
  std::map<model::Origin, Link> links_;
  NoticesReceiver receive_notices_;
};

}  // namespace muster::app
