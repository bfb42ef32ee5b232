#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <boost/asio/ip/address.hpp>

#include "server/net/io/coarse_clock.hpp"

namespace muster::net {

class Session;

/// What one connection uses of a resource that all connections share.
struct Share {
  Session* session = nullptr;
  std::uint64_t network = 0;  ///< see network_of()
  std::size_t size = 0;
  CoarseClock::Duration last_active{0};
  bool busy = false;  ///< the server is handling its request: the connection stays open
};

/// Returns an id for the network of an address. A network is an IPv4 address, an IPv6 /64 (one host may own all of it),
/// or all of loopback.
std::uint64_t network_of(const boost::asio::ip::address& address);

/// Chooses shares to free until their sizes add up to `wanted`. Starts with the network that uses most, and there with
/// the connection that was inactive for longest. So a client cannot displace one that uses less. `shares` must be in
/// order of arrival. Costs O(n log n): free more than you need at a time.
std::vector<Share> shares_to_free(const std::vector<Share>& shares, std::size_t wanted);

}  // namespace muster::net
