#include "server/net/overload/fair_share.hpp"

#include <algorithm>
#include <tuple>

#include "server/net/io/endpoint.hpp"

namespace muster::net {

std::uint64_t network_of(const boost::asio::ip::address& address) {
  const boost::asio::ip::address host = plain(address);
  if (host.is_v6()) {
    std::uint64_t prefix = 0;
    for (std::size_t byte = 0; byte < 8; ++byte) prefix = prefix << 8 | host.to_v6().to_bytes()[byte];
    return prefix;  // 0 for ::1
  }
  constexpr std::uint64_t no_prefix = 0xffff'ffff'0000'0000;  // ff00::/8 is multicast: no connection comes from there
  return host.is_loopback() ? 0 : no_prefix | host.to_v4().to_uint();
}

std::vector<Share> shares_to_free(const std::vector<Share>& shares, std::size_t wanted) {
  struct Place {
    const Share* share;
    std::size_t level;  ///< what its network uses when all its quieter shares are free, and this one is next
  };
  const auto is_quieter = [](const Share* a, const Share* b) {
    return std::tuple(a->last_active, a) < std::tuple(b->last_active, b);  // on a tie, the one that arrived first
  };
  std::vector<Place> places;
  places.reserve(shares.size());
  for (const Share& share : shares) places.push_back({&share, share.size});
  std::sort(places.begin(), places.end(), [&](const Place& a, const Place& b) {
    if (a.share->network != b.share->network) return a.share->network < b.share->network;
    return a.share->busy != b.share->busy ? a.share->busy : is_quieter(b.share, a.share);
  });
  for (std::size_t i = 1; i < places.size(); ++i)
    if (places[i].share->network == places[i - 1].share->network) places[i].level += places[i - 1].level;
  std::sort(places.begin(), places.end(), [&](const Place& a, const Place& b) {
    return a.level != b.level ? a.level > b.level : is_quieter(a.share, b.share);
  });
  std::vector<Share> out;
  std::size_t freed = 0;
  for (const Place& place : places) {
    if (freed >= wanted) break;
    if (place.share->busy || place.share->size == 0) continue;
    out.push_back(*place.share);
    freed += place.share->size;
  }
  return out;
}

}  // namespace muster::net
