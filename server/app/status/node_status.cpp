#include "server/app/status/node_status.hpp"

#include <algorithm>
#include <iterator>

#include "server/app/process/clock.hpp"
#include "server/app/settings/exposure.hpp"
#include "server/app/status/missing_nodes.hpp"
#include "server/app/status/node_document.hpp"

namespace muster::app {

std::string NodeStatus::not_ready_reason() const {
  std::string state = std::string("the node is ") + state_name();
  if (draining_) return state;
  if (registry_.state() == core::NodeState::warming)
    return state + ": it found no instances, and gives clients 30 s to register again";
  if (parts_.import() == core::Import::pending && registry_.core().may_import())
    return state + ": it copies the instances of another registry. See GET /v1/peers";
  if (cluster_.linked()) return state + ": it receives the registry of the other nodes";
  if (cluster_.list().refused().empty()) return state + ": it has not reached another node yet";
  return state + ": it and the other nodes refuse each other. " + cluster_.list().refused() + ". See GET /v1/peers";
}

std::string NodeStatus::readyz_refusal() const {
  std::string wait = draining_ ? "" : data_wait_.reason();
  if (ready()) return wait;
  return not_ready_reason() + (wait.empty() ? "" : "; also, " + wait);
}

std::vector<std::string> NodeStatus::warnings() const {
  std::vector<std::string> out = exposure_warnings(configuration_.settings, self_.only_loopback);
  std::ranges::move(parts::collect(reporters_, &parts::Reporter::warnings), std::back_inserter(out));
  if (registry_.core().completeness() == core::Completeness::refilling)
    out.emplace_back(
        "the registry seems to have lost its data, and is refilling: lists lack instances until each has sent its "
        "next heartbeat, and checked ones until they are registered again");
  return out;
}

ClusterFacts NodeStatus::cluster_facts(bool with_retired) const {
  ClusterFacts out;
  out.self = self_.origin;
  out.scheme = credentials_.scheme(configuration_.settings.tls);
  out.url = advertised_url(configuration_.settings.cluster);
  out.address = registry_.address_of(self_.origin.node);
  out.now_ms = Clock::wall_ms();
  out.cluster = configuration_.settings.cluster.id;
  out.state = registry_.state();
  out.content = registry_.content_root();
  out.peers = registry_.peers_now();
  out.expected = cluster_.list().expected();
  out.isolated = registry_.gauges().isolated;
  out.links = cluster_.peers().status();
  discount_own_old_address(out, Clock::monotonic() - self_.started);
  out.differing_settings = cluster_.settings().differences();
  if (with_retired || !retirements_.has_nodes()) return out;
  const ClusterFacts all = out;
  std::erase_if(out.peers, [&](const core::PeerView& one) { return is_retired(all, one, retirements_); });
  return out;
}

std::vector<api::v1::GoneService> NodeStatus::gone_services() const {
  std::vector<api::v1::GoneService> out = events_.empty_services().services(registry_.wall_ms());
  std::erase_if(out, [this](const api::v1::GoneService& service) {
    // Instances from a snapshot cause no event.
    return retirements_.covers(peer::RetiredKind::service, service.name, service.since_ms) ||
           registry_.service(service.name) != nullptr;
  });
  return out;
}

std::string NodeStatus::node_document(const api::ServiceFilter& readable) const {
  NodeFacts facts;
  facts.origin = self_.origin;
  facts.state = state_name();
  facts.clustered = !cluster_.list().alone();
  facts.started_ms = self_.started_ms;
  facts.node_address = registry_.address_of(self_.origin.node);
  facts.address = self_.listen_address;
  facts.port = self_.port;
  facts.hides_services = !readable.shows_all();
  if (!facts.hides_services) facts.warnings = warnings();
  return app::node_document(facts, configuration_);
}

std::string NodeStatus::peers_document(const api::ServiceFilter& readable) const {
  ClusterFacts facts = cluster_facts();
  facts.parts = parts_.description();
  return app::peers_document(facts, readable);
}

}  // namespace muster::app
