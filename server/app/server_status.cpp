#include <algorithm>
#include <utility>

#include "server/app/process/clock.hpp"
#include "server/app/server.hpp"
#include "server/app/settings/exposure.hpp"
#include "server/app/status/node_document.hpp"
#include "server/app/status/only_preserved_services.hpp"

// What the daemon reports about itself: /readyz, /v1/node, /v1/peers, /v1/events, /v1/watchers and /metrics.
namespace muster::app {
namespace {

/// If there are more services, a background thread writes the text of /metrics, because sorting them by size takes
/// long.
constexpr std::size_t services_on_loop_max = 1000;

}  // namespace

const char* Server::state_name() const {
  switch (state_) {
    case State::starting:
      return "STARTING";
    case State::serving:
      return core::to_string(registry_.state()).data();
    case State::draining:
      return "DRAINING";
  }
  return "";
}

std::string Server::not_ready_reason() const {
  const std::string state = std::string("the node is ") + state_name();
  if (state_ != State::serving || !cluster_) return state;
  if (registry_.state() == core::NodeState::warming)
    return state + ": it found no instances, and gives clients 30 s to register again";
  if (parts_.import() == core::Import::pending && registry_.core().may_import())
    return state + ": it copies the instances of another registry. See GET /v1/peers";
  if (cluster_->linked()) return state + ": it receives the registry of the other nodes";
  if (cluster_->list().refused().empty()) return state + ": it has not reached another node yet";
  return state + ": it and the other nodes refuse each other. " + cluster_->list().refused() + ". See GET /v1/peers";
}

std::string Server::node_document_now() const {
  NodeFacts facts;
  facts.origin = origin_;
  facts.state = state_name();
  facts.clustered = cluster_ && !cluster_->list().alone();
  facts.started_ms = started_ms_;
  facts.node_address = registry_.address_of(origin_.node);
  facts.address = inputs_.listen.address;
  facts.port = net_.port();
  facts.warnings = warnings_now();
  return node_document(facts, configuration_);
}

std::vector<std::string> Server::warnings_now() const {
  std::vector<std::string> out = exposure_warnings(configuration_.settings, inputs_.exposed_by.empty());
  for (std::string& warning : credentials_.state().warnings()) out.push_back(std::move(warning));
  for (std::string& warning : secrets_.warnings()) out.push_back(std::move(warning));
  if (cluster_)
    for (std::string& warning : cluster_->settings().warnings()) out.push_back(std::move(warning));
  for (std::string& warning : parts_.warnings()) out.push_back(std::move(warning));
  for (std::string& warning : checked_.warnings()) out.push_back(std::move(warning));
  if (audit_ && audit_->fails()) out.push_back(audit_->problem());
  if (const core::RefillView refill = registry_.core().refill(); refill.phase == peer::RefillPhase::refilling)
    out.emplace_back(
        "the registry has lost its data, and is refilling: lists lack instances until each has sent its "
        "next heartbeat, and checked ones until they are registered again");
  return out;
}

ClusterFacts Server::cluster_facts(bool with_retired) {
  ClusterFacts out;
  out.self = origin_;
  out.scheme = scheme();
  out.url = advertised_url(configuration_.settings.cluster);
  out.address = registry_.address_of(origin_.node);
  out.now_ms = Clock::wall_ms();
  out.cluster = configuration_.settings.cluster.id;
  out.state = registry_.state();
  out.content = registry_.content_root();
  out.peers = registry_.peers_now();
  if (!cluster_) return out;
  out.expected = cluster_->list().expected();
  out.isolated = registry_.gauges().isolated;
  out.links = cluster_->peers().status();
  out.differing_settings = cluster_->settings().differences();
  if (with_retired || !retirements_.has(peer::RetiredKind::node)) return out;
  const ClusterFacts all = out;
  std::erase_if(out.peers, [&](const core::PeerView& one) { return is_retired(all, one, retirements_); });
  return out;
}

std::string Server::events_document(const api::v1::EventQuery& query) const {
  const auto address_of = [this](std::uint64_t node) { return registry_.address_of(node); };
  return events_.events().document(query, {origin_, started_ms_, address_of});
}

std::string Server::peers_document_now() {
  ClusterFacts facts = cluster_facts();
  facts.parts = parts_.description();
  return peers_document(facts);
}

WatcherCensus::Sources Server::census_sources() {
  const auto nodes = [this] {
    std::vector<NodeWatchers> out = cluster_ ? cluster_->watchers().nodes_with_watchers() : std::vector<NodeWatchers>();
    out.push_back({origin_, registry_.address_of(origin_.node), NodeWatchers::State::answered});
    std::ranges::sort(out, {}, &NodeWatchers::address);
    return out;
  };
  return {.own = [this](const api::v1::WatchersQuery& query) { return apis_.watchers_of(query); },
          .nodes = nodes,
          .send =
              [this](const model::Origin& to, std::string message) {
                if (cluster_) cluster_->watchers().send_about_watchers(to, std::move(message));
              }};
}

core::WallMs Server::certificate_expiry_ms() const {
  const auto& tls = credentials_.state().tls.value;
  return tls ? std::chrono::milliseconds(tls->not_after().time_since_epoch()).count() : 0;
}

MetricsSnapshot Server::metrics_now() {
  MetricsSnapshot now;
  now.counters = registry_.counters();
  now.gauges = registry_.gauges();
  now.changes = events_.counts();
  now.services = registry_.services();
  for (api::v1::GoneService& service : gone_services()) now.empty_services.push_back(std::move(service.name));
  now.only_preserved_services = only_preserved_services(registry_.core());
  now.self_preservation = registry_.self_preservation();
  now.net = net_.stats();
  now.apis = apis_.counts();
  now.watches = apis_.watches();
  now.access = access_.counts();
  const auto& tokens = credentials_.state().tokens;
  const auto& tls = credentials_.state().tls;
  if (tls.value) now.certificate_expiry = tls.value->not_after();
  now.tokens_file_wrong = !tokens.problem.empty();
  now.tls_files_wrong = !tls.problem.empty();
  now.audit_file_fails = audit_ && audit_->fails();
  now.checked_file_fails = !checked_.file_problem().empty();
  now.audit_dropped = audit_ ? audit_->dropped() : 0;
  now.process = process_figures();
  now.loop_lag = watch_.lag();
  now.background_jobs = background_.jobs();
  now.cluster = cluster_facts();
  if (retirements_.has(peer::RetiredKind::node)) now.nodes_wanted = missing_nodes_.wanted();
  for (const peer::Retirement& one : retirements_.list(now.cluster.now_ms))
    if (one.kind == peer::RetiredKind::node && !is_listed(now.cluster, one.name) &&
        std::ranges::count(now.cluster.peers, one.name, &core::PeerView::address) == 0)
      now.retired_nodes.push_back(one.name);
  if (cluster_) now.cluster_counts = cluster_->counts();
  now.clients_sent_away = apis_.send_away().sent_away();
  now.unusable_saved_records = unusable_saved_records_;
  if (snapshots_) now.snapshots = snapshots_->figures();
  now.parts = parts_.metrics();
  for (parts::Metric& metric : checked_.metrics()) now.parts.push_back(std::move(metric));
  now.ready = ready();
  now.started_ms = started_ms_;
  now.services_max = configuration_.settings.metrics.services;
  return now;
}

void Server::send_metrics(std::function<void(std::string)> done) {
  auto now = std::make_shared<const MetricsSnapshot>(metrics_now());
  if (now->services->size > services_on_loop_max) {
    auto text = std::make_shared<std::string>();
    if (background_.run([now, text] { *text = metrics_text(*now); }, [text, done] { done(std::move(*text)); })) return;
  }
  done(metrics_text(*now));  // If the background is full, write them here: a busy node must still show its metrics.
}

}  // namespace muster::app
