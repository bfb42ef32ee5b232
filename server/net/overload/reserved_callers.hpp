#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include <boost/asio/ip/address.hpp>

namespace muster::net {

/// The addresses from which health checks and links of other nodes have come. While the server is behind, the kernel
/// drops most new connections, but puts theirs into a queue of their own. Without that, an overloaded node would fail
/// its liveness probe, and be killed.
///
/// An address that also opens many connections for other requests, as a proxy does, is left out for a minute.
class ReservedCallers {
 public:
  using Time = std::chrono::steady_clock::time_point;
  /// An IPv4 address, or the XOR of the four words of an IPv6 address.
  using Key = std::uint32_t;
  /// With this many, a new address only replaces one that has been quiet for two minutes.
  static constexpr std::size_t callers_max = 64;

  static Key key_of(const boost::asio::ip::address& address);

  /// Notes a health check or a link.
  void note(Key key, Time now);
  /// Counts a new connection. Returns whether it may go ahead of others.
  bool admit(Key key, Time now);
  /// Those that are not left out, in ascending order.
  std::vector<Key> keys(Time now) const;

 private:
  struct Caller {
    Time noted;
    Time paid_until;  ///< each connection adds its price
    Time left_out_until;
  };

  std::map<Key, Caller> callers_;
};

/// `listener` is the first of three sockets that share a port by SO_REUSEPORT. Makes the kernel give new connections
/// from `second` to the second, else from `third` to the third, else to the first. Returns false if the kernel refuses.
bool steer_connections(int listener, std::span<const ReservedCallers::Key> second,
                       std::span<const ReservedCallers::Key> third);

}  // namespace muster::net
