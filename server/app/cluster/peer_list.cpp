#include "server/app/cluster/peer_list.hpp"

#include <algorithm>
#include <set>
#include <variant>

#include "proto/model/ascii.hpp"
#include "proto/model/peer_address.hpp"
#include "server/app/cluster/cluster_size.hpp"
#include "server/app/settings/settings_map.hpp"

namespace muster::app {
namespace {

constexpr unsigned checks_per_file = 10;
constexpr unsigned checks_for_new_list = 50;              ///< time to resolve its names
constexpr unsigned self_reference_checks_logged_at = 50;  ///< ten seconds

}  // namespace

std::string refused_for_good(const std::vector<net::PeerAddressStatus>& addresses) {
  for (const net::PeerAddressStatus& address : addresses) {
    const bool ends = address.indirect && address.end_cause == net::EndCause::caller_not_listed;
    if (address.state == net::PeerState::refused && !ends) return address.address + ": " + address.reason;
  }
  return {};
}

bool leads_to_ourselves_alone(const std::vector<net::PeerAddressStatus>& addresses) {
  return !addresses.empty() && std::all_of(addresses.begin(), addresses.end(), [](const auto& address) {
    return address.state == net::PeerState::ourselves &&
           std::all_of(address.endpoints.begin(), address.endpoints.end(),
                       [](const auto& endpoint) { return endpoint.state != net::PeerState::connecting; });
  });
}

api::eureka::Replicas replicas_of(const std::vector<net::PeerAddressStatus>& addresses, const std::string& scheme) {
  api::eureka::Replicas out;
  std::set<std::string> listed;
  const auto add = [&](const std::string& place, net::PeerState state) {
    const std::string url = scheme + "://" + place + "/eureka/";
    if (state == net::PeerState::ourselves || !listed.insert(url).second) return;
    out.registered.push_back(url);
    (state == net::PeerState::connected ? out.available : out.unavailable).push_back(url);
  };
  for (const net::PeerAddressStatus& address : addresses) {
    const auto parsed = model::parse_peer_address(address.address);
    const auto* place = std::get_if<model::PeerAddress>(&parsed);
    if (!place) continue;
    if (address.endpoints.size() > 1)
      for (const net::PeerEndpointStatus& endpoint : address.endpoints) add(endpoint.endpoint, endpoint.state);
    else
      add(model::host_in_url(place->host) + ":" + std::to_string(place->port), address.state);
  }
  return out;
}

std::string advertised_url(const config::Cluster& settings) {
  std::string out = model::to_lower(settings.advertise_url);
  if (out.ends_with('/')) out.pop_back();
  return out;
}

PeerList::PeerList(boost::asio::io_context& loop, net::Peers& peers, RegistryLoop& registry, Log& log, bool tls)
    : peers_(peers),
      registry_(registry),
      log_(log),
      file_(loop, log, tls, [this] { apply_list(/*keep_links=*/true); }) {}

net::PeersStatus PeerList::check() {
  if (++checks_ % checks_per_file == 0) file_.check();
  if (links_kept_ && file_.settled()) apply_list(/*keep_links=*/false);
  net::PeersStatus status = peers_.status();
  count_expected(status);
  dismiss_removed_peers();
  log_self_reference(status);
  return status;
}

void PeerList::configure(const config::Cluster& settings) {
  const bool same_peers = std::exchange(configured_, settings.peers) == settings.peers;
  own_url_ = advertised_url(settings);
  peers_.set_networks(networks(settings.allow));
  file_.set_path(settings.peers_file);
  apply_list(/*keep_links=*/same_peers);
}

void PeerList::apply_list(bool keep_links) {
  std::vector<std::string> addresses = configured_;
  addresses.insert(addresses.end(), file_.peers().begin(), file_.peers().end());
  if (addresses != addresses_ || (links_kept_ && !keep_links)) {
    if (!addresses_.empty()) list_changed_at_ = checks_;
    addresses_ = addresses;
    links_kept_ = keep_links;
    peers_.set_addresses(std::move(addresses), keep_links);
  }
  count_expected(peers_.status());
}

void PeerList::count_expected(const net::PeersStatus& status) {
  const std::vector<net::PeerAddressStatus>& addresses = status.addresses;
  std::size_t expected = expected_nodes(addresses, status.discovered, own_url_);
  // A half-written peers file must not end an isolation.
  if (isolated_ && links_kept_) expected = std::max(expected, expected_.value_or(0));
  std::string refused = refused_for_good(addresses);
  if (expected_ == expected && refused_ == refused) return;
  expected_ = expected;
  refused_ = std::move(refused);
  if (expected_changed_) expected_changed_();
}

/// If an operator has removed all other nodes from the list, those that are away count as having left. The core cannot
/// tell this from a name that has lost its addresses in a split.
void PeerList::dismiss_removed_peers() {
  if (!list_changed_at_ || links_kept_) return;
  if (checks_ - *list_changed_at_ > checks_for_new_list) list_changed_at_.reset();
  if (expected() > 0) return;
  for (const core::PeerView& peer : registry_.peers_now())
    if (peer.reach == core::Reach::unreachable) registry_.notify(core::PeerDown{peer.origin, /*left=*/true});
}

void PeerList::log_self_reference(const net::PeersStatus& status) {
  const bool leads_nowhere_else = status.links.empty() && leads_to_ourselves_alone(status.addresses);
  self_reference_checks_ =
      leads_nowhere_else ? std::min(self_reference_checks_ + 1, self_reference_checks_logged_at + 1) : 0;
  if (self_reference_checks_ == self_reference_checks_logged_at)
    log_->warn(
        "every entry of cluster.peers leads to this node itself, so it serves alone. If there are other nodes, list "
        "the address of each, or a name that resolves to all");
}

}  // namespace muster::app
