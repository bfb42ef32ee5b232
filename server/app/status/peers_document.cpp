#include "server/app/status/peers_document.hpp"

#include <algorithm>
#include <cstdio>

#include <nlohmann/json.hpp>

#include "config/printable.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/app/status/missing_nodes.hpp"

namespace muster::app {
namespace {

using Json = nlohmann::ordered_json;

std::int64_t milliseconds(core::Monotonic span) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(span).count();
}

Json endpoint_of(const net::PeerEndpointStatus& endpoint) {
  Json out = Json::object();
  out["endpoint"] = endpoint.endpoint;
  out["state"] = net::to_string(endpoint.state);
  if (endpoint.node) out["node"] = model::node_name(endpoint.node->node);
  if (!endpoint.reason.empty()) out["reason"] = endpoint.reason;
  return out;
}

Json refusal_of(const net::PeerRefusalStatus& refused) {
  Json out = Json::object();
  out["remote"] = refused.remote;
  if (!refused.address.empty()) out["address"] = refused.address;
  if (refused.node) out["node"] = model::node_name(refused.node);
  out["dialed"] = refused.dialed;
  out["cause"] = net::to_string(refused.cause);
  out["reason"] = refused.reason;
  out["count"] = refused.count;
  out["last_ms_ago"] = refused.last_ago.count();
  return out;
}

Json address_of(const net::PeerAddressStatus& address) {
  Json out = Json::object();
  out["address"] = config::without_password(address.address);
  out["state"] = net::to_string(address.state);
  if (!address.reason.empty()) out["reason"] = address.reason;
  Json endpoints = Json::array();
  for (const net::PeerEndpointStatus& endpoint : address.endpoints) endpoints.push_back(endpoint_of(endpoint));
  out["endpoints"] = std::move(endpoints);
  return out;
}

Json link_of(const net::PeerLinkStatus& link) {
  Json out = Json::object();
  out["dialed"] = link.dialed;
  out["remote"] = link.remote;
  out["up_ms"] = link.up.count();
  out["last_message_ms_ago"] = link.received_ago.count();
  out["queue_bytes"] = link.queue_bytes;
  out["bytes_in"] = link.counts.bytes_in;
  out["bytes_out"] = link.counts.bytes_out;
  out["messages_in"] = link.counts.messages_in;
  out["messages_out"] = link.counts.messages_out;
  return out;
}

const net::PeerLinkStatus* link_to(const ClusterFacts& facts, const model::Origin& origin) {
  const auto& links = facts.links.links;
  const auto found = std::find_if(links.begin(), links.end(), [&](const auto& link) { return link.origin == origin; });
  return found == links.end() ? nullptr : &*found;
}

/// Returns the arrival time of the last message of an unreachable node, or null for other nodes.
Json unreachable_since(const ClusterFacts& facts, const core::PeerView& peer) {
  if (peer.reach != core::Reach::unreachable && peer.reach != core::Reach::left) return nullptr;
  return muster::v1::rfc3339(facts.now_ms - milliseconds(peer.last_message));
}

/// Returns how the peer's registry differs from this node's, or why that is not known.
const char* comparison_of(const core::PeerView& peer) {
  if (!peer.linked) return peer.reachable ? "relayed" : "unreachable";
  if (peer.equal) return "equal";
  if (peer.lacks > 0 && peer.lacking > 0) return "both_lack_writes";
  if (peer.lacks > 0) return "it_lacks_writes";
  return peer.lacking > 0 ? "we_lack_writes" : "differs";
}

Json keys_of(const std::vector<core::Key>& keys) {
  Json out = Json::array();
  for (const core::Key& key : keys) out.push_back({{"service", key.service}, {"id", key.id}});
  return out;
}

Json peer_of(const ClusterFacts& facts, const core::PeerView& peer) {
  Json out = Json::object();
  out["address"] = peer.address;
  out["node"] = model::node_name(peer.origin.node);
  out["boot"] = peer.origin.boot;
  const net::PeerLinkStatus* link = link_to(facts, peer.origin);
  if (link) out["version"] = link->version;
  out["state"] = core::to_string(peer.reach);
  out["unreachable_since"] = unreachable_since(facts, peer);
  out["former"] = is_former(facts, peer);
  out["linked"] = peer.linked;
  out["reachable"] = peer.reachable;
  out["last_message_ms_ago"] = milliseconds(peer.last_message);
  out["ready"] = peer.ready;
  out["leases"] = peer.leases;
  out["registry"] = comparison_of(peer);
  out["withheld"] = {{"records", 0}, {"examples", Json::array()}};
  const auto differing = facts.differing_settings.find(peer.origin);
  out["differing_settings"] = differing == facts.differing_settings.end() ? Json(nullptr) : Json(differing->second);
  out["link"] = link ? link_of(*link) : Json(nullptr);
  return out;
}

/// Walks the whole document, since optional parts add examples too.
void drop_hidden_examples(Json& value, const api::ServiceFilter& readable) {
  if (value.is_array())
    std::erase_if(value.get_ref<Json::array_t&>(), [&](const Json& item) {
      return item.contains("service") && !readable.shows(item.at("service").get<std::string>());
    });
  if (value.is_structured())
    for (Json& member : value) drop_hidden_examples(member, readable);
}

Json head(const ClusterFacts& facts) {
  Json out = Json::object();
  out["address"] = facts.address;
  out["node"] = model::node_name(facts.self.node);
  out["boot"] = facts.self.boot;
  out["cluster"] = facts.cluster;
  out["state"] = core::to_string(facts.state);
  return out;
}

}  // namespace

std::string peers_document(const ClusterFacts& facts, const api::ServiceFilter& readable) {
  Json out = head(facts);
  if (!facts.url.empty()) out["url"] = facts.url;
  out["expected"] = facts.expected;
  out["isolated"] = facts.isolated;
  Json nodes = Json::array();
  for (const net::PeerLinkStatus& link : facts.links.links)
    if (!link.url.empty() || !link.address.empty())
      nodes.push_back(link.url.empty() ? facts.scheme + "://" + link.address : link.url);
  out["nodes"] = std::move(nodes);
  Json addresses = Json::array();
  for (const net::PeerAddressStatus& address : facts.links.addresses) addresses.push_back(address_of(address));
  out["addresses"] = std::move(addresses);
  Json discovered = Json::array();
  for (const net::PeerEndpointStatus& endpoint : facts.links.discovered) discovered.push_back(endpoint_of(endpoint));
  out["discovered"] = std::move(discovered);
  Json refused = Json::array();
  for (const net::PeerRefusalStatus& one : facts.links.refusals) refused.push_back(refusal_of(one));
  out["refused"] = std::move(refused);
  Json peers = Json::array();
  for (const core::PeerView& peer : facts.peers) peers.push_back(peer_of(facts, peer));
  out["peers"] = std::move(peers);
  out.update(Json::parse(facts.parts));
  if (!readable.shows_all()) drop_hidden_examples(out, readable);
  return out.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

std::string diff_document(const ClusterFacts& facts, const api::ServiceFilter& readable) {
  Json out = head(facts);
  out["content"] = model::node_name(facts.content);  // 16 digits, as ids have
  const auto& peers_now = facts.peers;
  const auto count = [&](auto&& wanted) {
    return static_cast<std::size_t>(std::count_if(peers_now.begin(), peers_now.end(), wanted));
  };
  const std::size_t reachable = count([](const core::PeerView& peer) { return peer.reachable; });
  // A node that is reachable only through others does not report its registry.
  const std::size_t comparable = count([](const core::PeerView& peer) { return peer.reachable && peer.linked; });
  const auto differs = [](const core::PeerView& peer) { return peer.reachable && peer.linked && !peer.equal; };
  if (comparable == 0 && facts.expected > 0)
    out["equal"] = nullptr;  // no peer to compare with
  else
    out["equal"] = std::none_of(peers_now.begin(), peers_now.end(), differs);
  out["unreachable"] = std::max(peers_now.size(), facts.expected) - reachable;
  Json peers = Json::array();
  for (const core::PeerView& peer : facts.peers) {
    Json one = Json::object();
    one["address"] = peer.address;
    one["node"] = model::node_name(peer.origin.node);
    one["registry"] = comparison_of(peer);
    one["origins_it_lacks_writes_of"] = peer.lacks;
    one["origins_we_lack_writes_of"] = peer.lacking;
    if (peer.comparison) {
      Json last = Json::object();
      last["ended_ms_ago"] = milliseconds(peer.comparison->at);
      last["differing"] = peer.comparison->differing;
      last["examples"] = keys_of(peer.comparison->examples);
      one["last_comparison"] = std::move(last);
    } else {
      one["last_comparison"] = nullptr;
    }
    peers.push_back(std::move(one));
  }
  out["peers"] = std::move(peers);
  if (!readable.shows_all()) drop_hidden_examples(out, readable);
  return out.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

}  // namespace muster::app
