#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "proto/model/caller_report.hpp"
#include "server/net/peers/peers.hpp"

namespace muster::app {

/// Carries the reports of callers to the peers, and knows which peers are too old for them and for splits. Call every
/// member on the registry loop.
class ReleaseLinks {
 public:
  using Receiver = std::function<void(const model::CallerReport&)>;

  /// The reference must outlive this object.
  explicit ReleaseLinks(net::Peers& peers) : peers_(peers) {}

  void link_up(const model::Origin& peer, const std::string& address, bool knows_splits);
  void link_down(const model::Origin& peer);

  /// Drops the report for a busy link, so that replication never loses its link to it.
  void pass_on(const model::CallerReport& report);
  void on_report(Receiver receiver) { receiver_ = std::move(receiver); }
  void receive(const model::CallerReport& report) {
    if (receiver_) receiver_(report);
  }

  /// The address of such a peer that is linked, or still listed and so may return. Empty if there is none.
  std::string node_without_splits(const std::function<bool(const std::string& address)>& is_listed) const;

 private:
  net::Peers& peers_;
  std::set<model::Origin> linked_;
  /// The peers that were too old at their last link, by address, since one without a disk returns with another id.
  std::map<std::string, model::Origin> too_old_;
  Receiver receiver_;
};

}  // namespace muster::app
