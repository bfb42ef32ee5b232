#pragma once

#include <functional>
#include <utility>

#include "server/app/cluster/peer_list.hpp"
#include "server/core/cluster/send_away.hpp"

namespace muster::app {

/// Tells the log and the APIs when this node is cut off from the others. Call every member on the registry loop.
class Isolation {
 public:
  /// The references must outlive this object.
  Isolation(const PeerList& list, const RegistryLoop& registry, Log& log)
      : list_(list), registry_(registry), log_(log) {}

  /// Sets a function to call with `true` when this node becomes isolated, and with `false` when that ends. A node is
  /// isolated if less than half of the other nodes have been reachable for three seconds.
  void on_isolated(std::function<void(bool)> changed) { isolated_changed_ = std::move(changed); }
  /// Keeps `rule` informed of whether this node is cut off. It must outlive this object.
  void inform(core::SendAway& rule) { send_away_ = &rule; }
  /// Keeps `history` informed too. It must outlive this object.
  void inform(EventHistory& history) { history_ = &history; }
  /// Call it several times a second.
  void update(const net::PeersStatus& status);
  bool isolated() const { return isolated_; }

 private:
  void update_isolated();
  void update_history();
  void update_send_away(const net::PeersStatus& status);

  const PeerList& list_;
  const RegistryLoop& registry_;
  Log& log_;
  bool isolated_ = false;
  std::function<void(bool)> isolated_changed_;
  core::SendAway* send_away_ = nullptr;
  EventHistory* history_ = nullptr;
  bool has_gap_ = false;              ///< in the history, for this isolation
  bool sending_away_logged_ = false;  ///< in this isolation
};

}  // namespace muster::app
