#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "proto/peer/notices.hpp"
#include "server/api/access/access.hpp"
#include "server/app/status/peers_document.hpp"
#include "server/core/base/time.hpp"

namespace muster::app {

/// Counts the clients for which a node had no room.
struct TurnedAway {
  std::uint64_t connections = 0;  ///< closed or refused
  std::uint64_t watchers = 0;
  std::string_view connection_limit = {};  ///< the name of what limits the connections now
  std::string_view watcher_limit = {};     ///< the setting that caused the last refusal
};

/// What a node knows about itself.
struct OwnFacts {
  core::Monotonic now{0};
  std::chrono::microseconds loop_lag{0};
  bool behind = false;
  TurnedAway turned_away;
  api::AccessCounts access;
  std::uint64_t snapshots_failed = 0;
  bool last_snapshot_failed = false;
  std::vector<peer::Fault> reported;  ///< see parts::Reporter
};

/// Applies the rules of deploy/monitoring/alerts.yml that are about one node. It has their thresholds, but does not
/// wait as they do: whoever looks wants to know now. The caller passes the time.
class OwnFaults {
 public:
  /// Call it about once a second, since some rules compare with earlier facts.
  std::vector<peer::Fault> update(const OwnFacts& own, const ClusterFacts& cluster);

 private:
  struct Sample {
    core::Monotonic at{0};
    api::AccessCounts access;
    std::uint64_t snapshots_failed = 0;
    TurnedAway turned_away;
  };

  /// The newest sample that is at least this old, or else the first.
  const Sample& sample_before(core::Monotonic now, std::chrono::seconds age) const;
  void add_requests(const OwnFacts& own, std::vector<peer::Fault>& out) const;
  void add_turned_away(const OwnFacts& own, std::vector<peer::Fault>& out) const;
  void add_peers(core::Monotonic now, const ClusterFacts& cluster, std::vector<peer::Fault>& out);

  std::deque<Sample> samples_{Sample{}};
  TurnedAway at_last_connection_;  ///< when a connection was last turned away; the limit may have changed since
  // By the address of the peer:
  std::map<std::string, core::Monotonic> differing_since_;
  std::map<std::string, core::Monotonic> relayed_since_;
};

}  // namespace muster::app
