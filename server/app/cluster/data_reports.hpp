#pragma once

#include <map>
#include <optional>

#include "proto/peer/data_report.hpp"
#include "server/core/base/time.hpp"
#include "server/net/peers/peers.hpp"

namespace muster::app {

/// Tells each peer whether this node has the cluster's data, and keeps what the peers say. Call every member on the
/// registry loop.
class DataReports {
 public:
  struct Link {
    std::optional<peer::DataReport> report = {};
    std::optional<core::Monotonic> changed = {};  ///< when a report last replaced another
  };

  /// `peers` must outlive this object.
  explicit DataReports(net::Peers& peers) : peers_(peers) {}

  void link_up(const model::Origin& peer);
  void link_down(const model::Origin& peer) { links_.erase(peer); }
  void receive(const model::Origin& from, const peer::DataReport& report);

  /// Sends the report to all peers if it has changed, and to each that links later.
  void set_own(const peer::DataReport& report);
  const std::map<model::Origin, Link>& links() const { return links_; }

 private:
  void send_own(const model::Origin& to);

  net::Peers& peers_;
  std::optional<peer::DataReport> own_;
  std::map<model::Origin, Link> links_;
};

}  // namespace muster::app
