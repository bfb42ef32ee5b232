#include "server/app/status/retire_requests.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <vector>

#include "proto/model/service_name.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/api/v1/problems.hpp"

namespace muster::app {
namespace {

/// Operators may also name a node by its id.
std::string address_of_named_node(const ClusterFacts& facts, const std::string& name) {
  for (const core::PeerView& peer : facts.peers)
    if (model::node_name(peer.origin.node) == name) return peer.address;
  return name;
}

bool is_host_and_port(const std::string& name) {
  constexpr std::size_t bytes_max = 300;
  const std::size_t colon = name.find_last_not_of("0123456789");
  const auto is_visible = [](char letter) { return letter > ' ' && letter <= '~'; };
  return colon != std::string::npos && colon > 0 && name[colon] == ':' && colon + 1 < name.size() &&
         name.size() <= bytes_max && std::ranges::all_of(name, is_visible);
}

}  // namespace

std::optional<api::Problem> RetireRequests::refusal_to_retire_service(const std::string& name) const {
  if (!registry_.ready()) return api::v1::not_ready_problem();
  const bool has_outage = events_.history().outages().has_outage(name);
  if (has_outage ? registry_.core().supply(name).own > 0 : registry_.core().has_instances(name))
    return api::v1::still_in_use("The service " + model::name_with_slashes(name) +
                                 " has instances. Stop or deregister them first.");
  if (retirements_.covers(peer::RetiredKind::service, name, 0)) return std::nullopt;  // the request is repeated
  const std::vector<api::v1::GoneService> empty = events_.empty_services().services(registry_.wall_ms());
  if (!has_outage && std::ranges::count(empty, name, &api::v1::GoneService::name) == 0)
    return api::v1::unknown_service(name);
  return std::nullopt;
}

std::optional<api::Problem> RetireRequests::refusal_to_retire_node(const ClusterFacts& facts,
                                                                   const std::string& address) const {
  const auto found = std::ranges::find(facts.peers, address, &core::PeerView::address);
  const bool known = found != facts.peers.end();
  if (address == facts.address || address == status_.self().own_address ||
      (known && (found->linked || found->reach == core::Reach::relayed)))
    return api::v1::still_in_use("The node " + address + " runs. Stop it first.");
  if (is_listed(facts, address))
    return api::v1::still_in_use("The list of peers still leads to " + address +
                                 ". Remove it from cluster.peers on all nodes, and send them SIGHUP. If a DNS name "
                                 "leads there, try again in a minute.");
  if (known || alerts_.missing_nodes().knows(address) || retirements_.covers(peer::RetiredKind::node, address, 0))
    return std::nullopt;
  // Prometheus remembers a node that this one has forgotten in a restart, and may call it by another name. But while
  // this node misses one itself, an unknown address is probably a typing error.
  const bool misses_none = alerts_.missing_nodes().missing() == 0 && facts.links.links.size() >= facts.expected;
  return misses_none && is_host_and_port(address) ? std::nullopt : std::optional(api::v1::unknown_node(address));
}

api::v1::Retired RetireRequests::retire(peer::RetiredKind kind, std::string name, const core::Caller& caller) {
  const bool is_node = kind == peer::RetiredKind::node;
  alerts_.review();
  const ClusterFacts facts = status_.cluster_facts(/*with_retired=*/true);
  if (is_node) name = address_of_named_node(facts, name);
  if (auto problem = is_node ? refusal_to_retire_node(facts, name) : refusal_to_retire_service(name)) return *problem;
  const bool known = !is_node || alerts_.missing_nodes().knows(name) ||
                     std::ranges::count(facts.peers, name, &core::PeerView::address) > 0;
  const std::string_view noun = is_node ? "node" : "service";
  log_->info("retired {}={} by={}", noun, config::quoted(name), config::quoted(caller.name()));
  std::string text;
  muster::v1::JsonWriter out(text);
  out.open_object().text("kind", noun).text("name", name).boolean("known", known);
  out.key("earlier_releases").open_array().close_array().close_object();
  return api::v1::Retirement{std::move(text), Retirements::command_for(kind, name, facts.now_ms)};
}

}  // namespace muster::app
