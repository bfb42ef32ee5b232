#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/core/base/time.hpp"
#include "server/core/values/command.hpp"

namespace muster::core {

/// The connections with Caller::keeps_connection, by the address that they come from. It tells the end of one process
/// from the restart of a balancer, which ends all connections from its address.
class KeptConnections {
 public:
  /// How long after its end one may ask about a connection.
  static constexpr Monotonic memory{30'000'000};

  struct End {
    std::string address;
    Monotonic at{0};
  };

  /// Does nothing if the connection is known.
  void add(const Caller& caller, Monotonic now);
  bool has(std::uint64_t connection) const { return open_.contains(connection); }
  /// Precondition: has().
  End remove(std::uint64_t connection, Monotonic now);
  /// Whether all other connections from its address have ended too, and at least one at about the same time.
  bool ended_with_others(const End& end) const;
  void pass_time(Monotonic now);

 private:
  struct Address {
    std::set<std::pair<Monotonic, std::uint64_t>> open;  ///< by the time of their start
    std::deque<Monotonic> ends;                          ///< the last two
  };
  struct Open {
    std::string address;
    Monotonic since{0};
  };

  boost::unordered_flat_map<std::uint64_t, Open> open_;
  std::map<std::string, Address> addresses_;
  std::deque<End> emptied_;  ///< addresses that have lost their last connection, oldest first
};

}  // namespace muster::core
