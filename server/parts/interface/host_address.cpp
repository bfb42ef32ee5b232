#include "server/parts/interface/host_address.hpp"

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <memory>
#include <optional>
#include <tuple>

#include "config/endpoint.hpp"
#include "proto/model/ip_address.hpp"
#include "proto/model/peer_address.hpp"

namespace muster::parts {
namespace {

bool names_localhost(const std::string& host) {
  return host == "127.0.0.1" || host == "::1" || host == "localhost";
}

std::string interface_of_default_route() {
  std::ifstream routes("/proc/self/net/route");  // systemd's ProcSubset=pid hides /proc/net
  for (std::string name, destination, rest; routes >> name >> destination && std::getline(routes, rest);)
    if (destination == "00000000") return name;
  return {};
}

/// Nothing unless other hosts can use it.
std::optional<model::IpAddress> usable_address_of(const ifaddrs& interface) {
  if (interface.ifa_addr == nullptr || (interface.ifa_flags & IFF_UP) == 0) return std::nullopt;
  const int family = interface.ifa_addr->sa_family;
  if (family != AF_INET && family != AF_INET6) return std::nullopt;
  const socklen_t size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  std::array<char, NI_MAXHOST> text{};
  if (getnameinfo(interface.ifa_addr, size, text.data(), NI_MAXHOST, nullptr, 0, NI_NUMERICHOST) != 0)
    return std::nullopt;
  const auto address = model::parse_ip_address(text.data());
  return address && !model::is_loopback(*address) && !model::is_link_local_v6(*address) ? address : std::nullopt;
}

std::optional<std::string> best_interface_address(const config::Cluster& cluster) {
  std::optional<std::string> out;
  const std::string routed = interface_of_default_route();
  std::optional<std::tuple<bool, bool, bool, bool>> best;
  for (const InterfaceAddress& each : interface_addresses()) {
    const auto has_it = [&](const std::string& url) {
      const auto parsed = model::parse_peer_address(url);
      const auto* const peer = std::get_if<model::PeerAddress>(&parsed);
      return peer != nullptr && model::parse_ip_address(peer->host) == each.address;
    };
    const std::tuple rank(has_it(cluster.advertise_url), std::ranges::any_of(cluster.peers, has_it),
                          routed == each.interface, each.is_ipv4);
    if (best && rank <= *best) continue;
    best = rank;
    out = model::to_string(each.address);
  }
  return out;
}

}  // namespace

std::vector<InterfaceAddress> interface_addresses() {
  std::vector<InterfaceAddress> out;
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return out;
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owner(first, freeifaddrs);
  for (const ifaddrs* each = first; each != nullptr; each = each->ifa_next)
    if (const auto address = usable_address_of(*each))
      out.push_back({each->ifa_name, *address, each->ifa_addr->sa_family == AF_INET});
  return out;
}

std::optional<std::string> host_address(const config::Settings& settings, const std::string& listen_host) {
  const std::string main_host = config::parse_endpoint(settings.listen).value_or(config::Endpoint{}).host;
  for (const std::string& host : {listen_host, main_host})
    if (const auto address = model::parse_ip_address(host);
        address && !model::is_unspecified(*address) && !names_localhost(host))
      return model::to_string(*address);
  if (names_localhost(listen_host) && names_localhost(main_host)) return listen_host;
  return best_interface_address(settings.cluster);
}

}  // namespace muster::parts
