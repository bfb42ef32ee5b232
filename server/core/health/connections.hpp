#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/container/flat_set.hpp>
#include <boost/unordered/unordered_flat_map.hpp>

#include "server/core/health/suspects.hpp"

namespace muster::core {

/// Turns the end of a client's connection into a signal for the instances that renew over it at their home node. A
/// client that closes each connection after one request gives none.
///
/// A *departure* is the end of a connection with Caller::keeps_connection. Nobody renews those leases now, so they are
/// late at once. If the client has not returned after 15 s, that is a further signal, which needs no probe. But it is
/// none if all connections from its address have ended together, as when a balancer restarts.
class Connections : NodePart {
 public:
  /// Most clients are back within three seconds.
  static constexpr std::chrono::seconds time_to_return{15};

  Connections(const NodePart& node, Leases& leases, const Ports& ports, Suspects& suspects)
      : NodePart(node), leases_(leases), ports_(ports), suspects_(suspects) {}

  /// Call it for each renewal. Returns whether it came over the same connection as the last one.
  bool note_renewal(Slot& slot, const Caller& caller) const;
  /// Waits for the end of this connection of the instance, unless it waits for another already.
  void follow(Slot& slot, const Caller& caller) {
    if (!slot.connection.is_followed_) begin_to_follow(slot, caller);
  }
  /// Call it when the instance registers again, here or at a peer.
  void registered(Slot& slot) const;
  /// Call it when it has crashed, which explains why its last connections were short.
  void crashed(Slot& slot) const { slot.connection.short_ones_ = 0; }
  /// Call it for each command of a caller that keeps its connection.
  void note_kept(const Caller& caller);

  /// Whether the node needs to know when this connection is closed.
  bool follows(std::uint64_t connection) const { return followed_.contains(connection) || kept_.contains(connection); }
  void closed(std::uint64_t connection, bool by_client);
  void pass_time();

 private:
  /// The kept connections from one address.
  struct Source {
    std::set<std::pair<Monotonic, std::uint64_t>> open;  ///< by the time of their start
    Monotonic last_end = never, end_before = never;
    std::size_t departures = 0;  ///< in `departures_`
  };
  struct Kept {
    std::string address;
    Monotonic since{0};
  };
  struct Departure {
    std::string address;
    Monotonic at{0};
    std::vector<std::pair<std::uint64_t, Version>> leases = {};  ///< Slot::key_hash, and the version of the home node
  };

  void begin_to_follow(Slot& slot, const Caller& caller);
  Departure* end_kept(std::uint64_t connection);
  bool has_ended_with_others(const Departure& departure) const;

  Leases& leases_;
  const Ports& ports_;
  Suspects& suspects_;
  /// The instances that renew over each connection, by Slot::key_hash, which needs no allocation.
  boost::unordered_flat_map<std::uint64_t, boost::container::flat_set<std::uint64_t>> followed_;
  boost::unordered_flat_map<std::uint64_t, Kept> kept_;
  std::map<std::string, Source> sources_;
  std::deque<Departure> departures_;  ///< of the last 15 s, oldest first
};

}  // namespace muster::core
