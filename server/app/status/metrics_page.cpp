#include "server/app/status/metrics_page.hpp"

#include <algorithm>
#include <cstddef>
#include <memory>

#include "server/app/status/only_preserved_services.hpp"

namespace muster::app {
namespace {

/// If there are more services, a background thread writes the text of /metrics, because sorting them by size takes
/// long.
constexpr std::size_t services_on_loop_max = 1000;

/// A node that is short of memory must still show its metrics, so it leaves out those that grow with the registry.
std::string text_without_services(MetricsSnapshot now) {
  now.services = std::make_shared<const core::ServicesView>();
  now.services_max = 0;
  return metrics_text(now);
}

}  // namespace

MetricsSnapshot MetricsPage::collect() {
  MetricsSnapshot now;
  now.counters = registry_.counters();
  now.gauges = registry_.gauges();
  now.changes = events_.counts();
  now.services = registry_.services();
  for (api::v1::GoneService& service : status_.gone_services())
    (stopped_.contains(service.name) ? now.stopped_services : now.empty_services).push_back(std::move(service.name));
  now.only_preserved_services = only_preserved_services(registry_.core());
  for (const api::v1::DisruptedService& service : *events_.history().outages().services())
    if (service.has_reserve_up)
      (service.has_failed() ? now.failed_over_services : now.services_on_reserve).push_back(service.name);
  now.troubled = registry_.core().troubled_services();
  now.self_preservation = registry_.self_preservation();
  Load load = load_();
  now.net = load.net;
  now.apis = std::move(load.apis);
  now.watches = load.watches;
  now.access = load.access;
  const auto& tls = credentials_.state().tls;
  if (tls.value) now.certificate_expiry = tls.value->not_after();
  now.process = process_figures();
  now.loop_lag = load.loop_lag;
  now.background_jobs = background_.jobs();
  now.cluster = status_.cluster_facts();
  if (retirements_.has_nodes()) now.nodes_wanted = missing_nodes_.wanted();
  for (const peer::Retirement& one : retirements_.list(now.cluster.now_ms))
    if (one.kind == peer::RetiredKind::node && !is_listed(now.cluster, one.name) &&
        std::ranges::count(now.cluster.peers, one.name, &core::PeerView::address) == 0)
      now.retired_nodes.push_back(one.name);
  now.cluster_counts = cluster_.counts();
  now.clients_sent_away = load.clients_sent_away;
  now.eureka_readers = load.eureka_readers;
  now.unusable_saved_records = status_.self().unusable_saved_records;
  now.reported = parts::collect(status_.reporters(), &parts::Reporter::metrics);
  now.ready = status_.readyz_refusal().empty();
  now.started_ms = status_.self().started_ms;
  now.services_max = settings_.metrics.services;
  return now;
}

void MetricsPage::send(const std::function<void(std::string)>& done) {
  auto now = std::make_shared<const MetricsSnapshot>(collect());
  const auto respond = [now, done](std::optional<std::string> text) {
    done(text ? std::move(*text) : text_without_services(*now));
  };
  if (now->services->size > services_on_loop_max && background_.submit([now] { return metrics_text(*now); }, respond))
    return;
  // If the background is full, write them here: a busy node must still show its metrics.
  std::string text;
  const bool has_fitted = background_.run_on_loop([&] { text = metrics_text(*now); });
  done(has_fitted ? std::move(text) : text_without_services(*now));
}

}  // namespace muster::app
