#include "server/app/cluster/cluster_size.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "proto/model/ascii.hpp"
#include "proto/model/ip_address.hpp"
#include "proto/model/peer_address.hpp"

// Estimates the number of other nodes from the list of peers.
namespace muster::app {
namespace {

/// The addresses of one family (IPv4 or IPv6), in one entry of the list, at which no node has answered.
struct Unanswered {
  std::vector<std::string> endpoints;
  bool answered = false;  ///< a node has answered at another address of this family
};

/// Returns the host name by which a proxy may route this entry to a node. Empty if it has none, or if it is `own_url`.
std::string routed_name(const std::string& entry, const std::string& own_url) {
  const auto parsed = model::parse_peer_address(entry), own = model::parse_peer_address(own_url);
  const auto* place = std::get_if<model::PeerAddress>(&parsed);
  const auto* own_place = std::get_if<model::PeerAddress>(&own);
  if (!place || model::parse_ip_address(place->host)) return {};
  std::string name = model::to_lower(place->host);
  if (name.ends_with('.')) name.pop_back();
  return name == "localhost" || (own_place && own_place->host == name) ? std::string() : name;
}

/// Whether the last attempt to dial found a host there, but no process.
bool refuses_connections(const net::PeerEndpointStatus& endpoint) {
  return endpoint.state == net::PeerState::unavailable && endpoint.end_cause == net::EndCause::connection_refused;
}

}  // namespace

std::size_t expected_nodes(const std::vector<net::PeerAddressStatus>& addresses,
                           const std::vector<net::PeerEndpointStatus>& discovered, const std::string& own_url) {
  std::set<std::uint64_t> nodes;
  for (const net::PeerEndpointStatus& endpoint : discovered)
    if (endpoint.node) nodes.insert(endpoint.node->node);
  std::set<std::string> unknown;
  std::map<std::set<std::string>, std::set<std::string>> names_at;  // names without an answer, by their endpoints
  bool unresolved = false;
  for (const net::PeerAddressStatus& address : addresses) {
    if (address.state == net::PeerState::invalid) continue;
    unresolved = unresolved || address.endpoints.empty();
    Unanswered families[2];
    for (const net::PeerEndpointStatus& endpoint : address.endpoints) {
      Unanswered& family = families[endpoint.endpoint.starts_with('[') ? 1 : 0];
      const bool ourselves = endpoint.state == net::PeerState::ourselves || endpoint.only_ourselves;
      if (endpoint.node && !ourselves) nodes.insert(endpoint.node->node);
      if (endpoint.node || ourselves)
        family.answered = true;
      else
        family.endpoints.push_back(endpoint.endpoint);
    }
    const bool none_answered = !families[0].answered && !families[1].answered;
    const bool mostly_ipv6 = families[1].endpoints.size() > families[0].endpoints.size();
    for (const int family : {0, 1})
      if (families[family].answered || (none_answered && (family == 1) == mostly_ipv6))
        unknown.insert(families[family].endpoints.begin(), families[family].endpoints.end());
    // Until its first attempt has ended, a name may be one more name of this node.
    if (!none_answered || address.endpoints.empty() || address.state == net::PeerState::connecting) continue;
    const std::vector<std::string>& endpoints = families[mostly_ipv6 ? 1 : 0].endpoints;
    if (std::string name = routed_name(address.address, own_url); !name.empty())
      names_at[std::set<std::string>(endpoints.begin(), endpoints.end())].insert(std::move(name));
  }
  std::size_t behind_proxies = 0;
  for (const auto& [endpoints, names] : names_at)
    behind_proxies += names.size() - std::min(names.size(), endpoints.size());
  return nodes.size() + unknown.size() + behind_proxies + (unresolved ? 1 : 0);
}

std::size_t nodes_that_may_run(net::PeersStatus status, const std::string& own_url) {
  std::erase_if(status.discovered, refuses_connections);
  for (net::PeerAddressStatus& address : status.addresses)
    if (std::erase_if(address.endpoints, refuses_connections) > 0 && address.endpoints.empty())
      address.state = net::PeerState::invalid;  // without endpoints, it would count as an unresolved name
  return expected_nodes(status.addresses, status.discovered, own_url);
}

}  // namespace muster::app
