#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/asio/post.hpp>

#include "server/app/process/clock.hpp"
#include "server/app/server.hpp"
#include "server/app/status/alerts_document.hpp"
#include "server/app/status/only_preserved_services.hpp"
#include "server/core/values/write_times.hpp"

// What needs an operator's attention: /v1/alerts, and the notices that nodes exchange for it.
namespace muster::app {
namespace {

constexpr std::chrono::seconds review_period{1};
/// By then, the node has found itself in its list of peers.
constexpr std::chrono::seconds list_settled_after{10};

/// Stops early in a large registry, since it runs on the loop.
std::vector<Starting> starting_instances(const RegistryLoop& registry, const core::ServicesView& services) {
  constexpr std::size_t read_max = 10'000;
  std::vector<Starting> out;
  std::size_t read = 0;
  for (const core::ServicesView::Group& group : services.groups) {
    for (const core::ServiceSummary& summary : *group) {
      if (summary.counts[static_cast<std::size_t>(core::Status::starting)] == 0) continue;
      const core::ServiceViewPtr service = registry.service(*summary.name);
      if (!service) continue;
      for (const core::Slice& slice : service->slices) {
        for (std::size_t row = slice.begin; row < slice.end; ++row) {
          if (++read > read_max) return out;
          const core::Entry& entry = *slice.segment->entries[row];
          if (entry.visible == core::Status::starting)
            out.push_back({*entry.service, entry.id, core::reported_since(entry.record)});
        }
      }
    }
  }
  return out;
}

}  // namespace

void Server::schedule_alert_review() {
  review_timer_.expires_after(review_period);
  review_timer_.async_wait([this](const boost::system::error_code& error) {
    if (error || state_ == State::draining) return;
    review_alerts();
    schedule_alert_review();
  });
}

OwnFacts Server::own_facts() {
  OwnFacts own;
  own.now = Clock::monotonic() - started_;
  own.loop_lag = watch_.lag();
  own.behind = registry_.gauges().behind;
  own.turned_away = {.connections = net_.stats().replaced + net_.stats().refused_full,
                     .watchers = apis_.watches().refused,
                     .lacks_open_files = net_.limits().is_capped_by_open_files,
                     .watcher_limit = apis_.watches().last_limit};
  own.access = access_.counts();
  if (snapshots_) {
    own.snapshots_failed = snapshots_->figures().failed;
    own.snapshot_problem = snapshots_->problem();
  }
  own.file_problems = {{"tokens", credentials_.state().tokens.problem},
                       {"tls", credentials_.state().tls.problem},
                       {"audit", audit_ ? audit_->problem() : ""},
                       {"checked", checked_.file_problem()}};
  std::erase_if(own.file_problems, [](const auto& one) { return one.second.empty(); });
  own.certificate_expiry_ms = certificate_expiry_ms();
  own.parts = parts_.metrics();
  own.warnings = warnings_now();
  return own;
}

void Server::review_alerts(bool retirements_changed) {
  const ClusterFacts facts = cluster_facts(/*with_retired=*/true);
  retirements_.forget_old(facts.now_ms);
  for (const core::PeerView& peer : facts.peers)
    if (peer.reach == core::Reach::unreachable && is_retired(facts, peer, retirements_))
      registry_.notify(core::PeerDown{peer.origin, /*left=*/true});
  missing_nodes_.update(facts, retirements_, Clock::monotonic() - started_ >= list_settled_after);
  std::vector<peer::Fault> faults = own_faults_.update(own_facts(), facts);
  const bool changed = faults != faults_ || retirements_changed;
  for (const peer::Fault& fault : faults)
    if (fault.alert == "MusterNodeFull" && std::ranges::find(faults_, fault) == faults_.end())
      log_->warn("this node {}: {}", fault.summary, fault.detail);
  faults_ = std::move(faults);
  if (!cluster_) return;
  cluster_->notices().send_notices(changed, [this] { return notices_now(); });
}

peer::Notices Server::notices_now() const {
  const core::WallMs now_ms = Clock::wall_ms();
  peer::Notices out{faults_, retirements_.list(now_ms)};
  for (api::v1::GoneService& service : gone_services())
    out.empty_services.push_back({std::move(service.name), now_ms - service.since_ms, service.cancelled});
  return out;
}

/// Prometheus alerts while any node remembers an empty service, so one that has restarted must remember it too.
void Server::take_notices(const peer::Notices& notices) {
  const core::WallMs now_ms = Clock::wall_ms();
  for (const peer::EmptyService& service : notices.empty_services)
    events_.empty_services().adopt({service.name, now_ms - service.age_ms, service.cancelled});
  if (retirements_.merge(notices.retirements, now_ms))
    boost::asio::post(loop_, [this] { review_alerts(/*retirements_changed=*/true); });
}

std::vector<api::v1::GoneService> Server::gone_services() const {
  std::vector<api::v1::GoneService> out = events_.empty_services().services(registry_.wall_ms());
  std::erase_if(out, [this](const api::v1::GoneService& service) {
    // Instances from a snapshot cause no event.
    return retirements_.covers(peer::RetiredKind::service, service.name, service.since_ms) ||
           registry_.service(service.name) != nullptr;
  });
  return out;
}

std::string Server::alerts_document_now() {
  review_alerts();
  AlertFacts facts;
  facts.cluster = cluster_facts();
  if (facts.cluster.address == model::node_name(origin_.node) && !own_address().empty())
    facts.cluster.address = own_address();
  if (!ready()) facts.not_ready = not_ready_reason();
  facts.own = faults_;
  if (cluster_) facts.of_peers = cluster_->notices().faults_of_peers();
  facts.nodes_wanted = missing_nodes_.wanted();
  facts.nodes_missing = missing_nodes_.missing();
  facts.missing_names = missing_nodes_.names();
  const core::ServicesViewPtr services = registry_.services();
  for (const core::ServicesView::Group& group : services->groups)
    for (const core::ServiceSummary& service : *group)
      if (service.size > 0 && service.counts[static_cast<std::size_t>(core::Status::up)] == 0)
        facts.services_down.push_back(*service.name);
  facts.services_only_preserved = only_preserved_services(registry_.core());
  for (api::v1::GoneService& service : gone_services()) facts.services_empty.push_back(std::move(service.name));
  facts.notes.losses = events_.events().losses(facts.cluster.now_ms - loss_memory.count());
  std::erase_if(facts.notes.losses, [this](const Loss& loss) {
    return retirements_.covers(peer::RetiredKind::service, loss.service, loss.at_ms);
  });
  facts.notes.starting = starting_instances(registry_, *services);
  facts.preserved = registry_.gauges().preserved;
  facts.may_lack = registry_.core().refill().may_lack;
  facts.warnings = warnings_now();
  return alerts_document(facts);
}

}  // namespace muster::app
