#include "server/app/attention/attention.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "proto/model/sorting.hpp"
#include "server/app/attention/failing_versions.hpp"

namespace muster::app {
namespace {

/// A lookup searches and parses events on the loop, so the others wait for the next review.
constexpr std::size_t version_lookups_per_review = 2;
constexpr std::size_t attention_series_max = 100;  ///< the most label values of each metric

std::vector<RunningVersion> running_versions(const core::ServiceViewPtr& service) {
  std::vector<RunningVersion> out;
  if (!service || service->segments.empty()) return out;
  for (const core::EntryPtr& entry : service->segments.front()->entries)  // a sample is enough
    if (entry->standing.rank == core::Rank::own) out.push_back({version_of(*entry), entry->times.registered_ms});
  return out;
}

/// Tells whether a service has gone over to other versions. It reads each service once.
class ReplacedVersions {
 public:
  explicit ReplacedVersions(const RegistryLoop& registry) : registry_(registry) {}

  bool contains(const std::string& service, const std::string& version) {
    if (version.empty()) return false;
    const auto [running, is_new] = running_.try_emplace(service);
    if (is_new) running->second = running_versions(registry_.service(service));
    return !running->second.empty() && std::ranges::count(running->second, version, &RunningVersion::version) == 0;
  }

 private:
  const RegistryLoop& registry_;
  std::map<std::string, std::vector<RunningVersion>> running_;
};

}  // namespace

void Attention::review() {
  flapping_.forget_quiet(registry_.wall_ms());
  std::vector<FlappingInstance> due;
  flapping_.for_each([&](const std::string& service, FailureSeries& series) {
    if (series.versions_read_ms == series.last_ms) return;
    const core::Key key{service, series.id};
    core::EntryPtr entry = registry_.core().instance(key).entry;
    if (!entry) entry = registry_.core().ended(key);
    const std::string version = entry ? version_of(*entry) : series.version;
    if (version != series.version || series.versions_read_ms == 0) {
      if (version != series.version) series.previous_version.clear();
      series.version = version;
      series.versions_read_ms = 0;
      if (due.size() == version_lookups_per_review) return;
      due.push_back({service, series});
    }
    series.versions_read_ms = series.last_ms;
  });
  for (const FlappingInstance& one : due) look_up_versions(one.service, one.series);
}

void Attention::look_up_versions(const std::string& service, const FailureSeries& series) {
  api::v1::EventQuery query;
  query.service = service;
  query.since_ms = series.since_ms - deployment_memory.count();
  query.limit = api::v1::event_limit_max;
  history_.search(query, [this, service, asked = series](const EventSearch& events, bool /*partial*/) {
    FailureSeries found = asked;
    read_versions(events, running_versions(registry_.service(service)), found);
    if (found.version == asked.version && found.previous_version.empty()) return;  // a peer may know more
    flapping_.for_each([&](const std::string& name, FailureSeries& kept) {
      if (name != service || kept.id != found.id) return;
      kept.version = found.version;
      kept.previous_version = found.previous_version;
    });
  });
}

std::vector<FlappingInstance> Attention::flapping(const api::ServiceFilter& readable) const {
  std::vector<FlappingInstance> out;
  flapping_.for_each([&](const std::string& service, const FailureSeries& series) {
    if (readable.shows(service)) out.push_back({service, series});
  });
  order_by_urgency(out);
  ReplacedVersions replaced(registry_);
  for (std::size_t at = 0; at < std::min(out.size(), peer::flapping_max); ++at) {
    FlappingInstance& one = out[at];
    const core::EntryPtr entry = registry_.core().instance({one.service, one.series.id}).entry;
    if (std::string version = entry ? version_of(*entry) : ""; version != one.series.version)
      one.current_version = std::move(version);
    one.is_version_replaced = replaced.contains(one.service, one.series.version);
  }
  return out;
}

void Attention::mark_replaced_versions(std::vector<Loss>& losses) const {
  ReplacedVersions replaced(registry_);
  for (Loss& loss : losses)
    loss.is_version_replaced = !loss.failure.empty() && replaced.contains(loss.service, loss.version);
}

std::vector<api::v1::FlappingService> Attention::flapping_services() const {
  std::vector<api::v1::FlappingService> out;
  flapping_.for_each([&](const std::string& service, const FailureSeries&) {
    if (out.empty() || out.back().name != service) out.push_back({service});
    ++out.back().instances;
  });
  model::stable_sort(out, {}, &api::v1::FlappingService::name);
  return out;
}

std::vector<DrainedHost> Attention::drains(const api::ServiceFilter& readable) const {
  return drained_hosts(registry_.core(), readable, registry_.wall_ms());
}

std::vector<parts::Metric> Attention::metrics() const {
  parts::Metric flaps{"muster_flapping_instances", "Instances of a service that fail again and again.", "service", {}};
  for (const api::v1::FlappingService& service : flapping_services())
    if (flaps.series.size() < attention_series_max)
      flaps.series.emplace_back(service.name, static_cast<double>(service.instances));
  parts::Metric ages{
      "muster_endless_drain_age_seconds", "The age of a host's oldest drain without an end.", "host", {}};
  const core::WallMs now_ms = registry_.wall_ms();
  for (const DrainedHost& host : drains({}))
    if (host.endless_since_ms != 0 && ages.series.size() < attention_series_max)
      ages.series.emplace_back(host.name(),
                               static_cast<double>(std::max<core::WallMs>(now_ms - host.endless_since_ms, 0)) / 1000);
  std::vector<parts::Metric> out{std::move(flaps), std::move(ages)};
  std::erase_if(out, [](const parts::Metric& metric) { return metric.series.empty(); });
  return out;
}

std::vector<peer::FlappingNotice> Attention::notices() const {
  const core::WallMs now_ms = registry_.wall_ms();
  std::vector<peer::FlappingNotice> out;
  for (const FlappingInstance& one : flapping({})) {
    if (out.size() == peer::flapping_max) break;
    const FailureSeries& series = one.series;
    out.push_back({one.service, series.id, series.failures, series.crashes, now_ms - series.since_ms,
                   now_ms - series.last_ms, series.version, series.previous_version});
  }
  return out;
}

void Attention::adopt(const std::vector<peer::FlappingNotice>& notices) {
  const core::WallMs now_ms = registry_.wall_ms();
  for (const peer::FlappingNotice& one : notices)
    flapping_.adopt(one.service, {one.id, one.failures, one.crashes, now_ms - one.first_age_ms,
                                  now_ms - one.last_age_ms, one.version, one.previous_version});
}

}  // namespace muster::app
