#include "server/api/v1/search/service_rows.hpp"

#include <algorithm>

#include "proto/model/sorting.hpp"
#include "server/api/v1/search/segment_facts.hpp"

namespace muster::api::v1 {
namespace {

void add_run(const core::LeasedSegment& leased, const SegmentFacts& facts, const SegmentFacts::Run& run,
             std::vector<ServiceRow>& services) {
  if (services.empty() || services.back().name != run.service) services.push_back({run.service, {}, 0, false});
  Counts& counts = services.back().counts;
  if (leased.marks->empty()) return counts.add(run.counts);
  for (std::size_t row = run.begin; row < run.end; ++row) counts.add(facts.row(leased, row));
}

/// Visits each segment that has instances of the service, with the index of their run.
template <class Visit>
void for_each_run(const RegistryMoment& moment, std::string_view name, const Visit& visit) {
  const auto ends_before = [&](const core::LeasedSegment& leased) {
    return leased.segment->entries.back()->service->compare(name) < 0;
  };
  for (auto leased = std::ranges::partition_point(moment.segments, ends_before); leased != moment.segments.end();
       ++leased) {
    const SegmentFacts& facts = SegmentFacts::of(*leased->segment);
    const auto run = std::ranges::lower_bound(facts.runs(), name, {}, &SegmentFacts::Run::service);
    if (run == facts.runs().end() || run->service != name) break;
    visit(*leased, facts, static_cast<std::size_t>(run - facts.runs().begin()));
  }
}

/// Also adds the services that are gone, or those of them that are in `names`.
void complete_rows(const RegistryMoment& moment, std::vector<ServiceRow>& services,
                   const std::set<std::string_view>* names = nullptr) {
  for (ServiceRow& service : services)
    service.only_preserved = !moment.isolated && service.counts.preserved_up == service.counts.up();
  std::vector<ServiceRow> gone;
  for (const GoneService& service : moment.gone)
    if ((names == nullptr || names->contains(service.name)) && find_service(services, service.name) == nullptr)
      gone.push_back({service.name, {}, service.since_ms, service.cancelled});
  const auto by_name = [](const ServiceRow& a, const ServiceRow& b) { return a.name < b.name; };
  model::stable_sort(gone, by_name);
  const auto first_gone = services.insert(services.end(), gone.begin(), gone.end());
  std::inplace_merge(services.begin(), first_gone, services.end(), by_name);
  const auto row_of = [&](std::string_view name) {
    const auto row = std::ranges::lower_bound(services, name, {}, &ServiceRow::name);
    return row != services.end() && row->name == name ? &*row : nullptr;
  };
  for (const FlappingService& service : moment.flapping)
    if (ServiceRow* row = row_of(service.name)) row->flapping = service.instances;
  if (!moment.disrupted) return;
  auto next = moment.disrupted->begin();
  const auto end = moment.disrupted->end();
  for (ServiceRow& row : services) {
    if (next != end && next->name < row.name)
      next = std::ranges::lower_bound(next, end, row.name, std::less(), &DisruptedService::name);
    if (next != end && next->name == row.name) row.disruption = &*next++;
  }
}

}  // namespace

ServiceHealth ServiceRow::health() const {
  if (counts.instances == 0) return cancelled ? ServiceHealth::ended : ServiceHealth::gone;
  if (counts.up() == 0 || only_preserved) return ServiceHealth::down;
  if (counts.failing > counts.reserves_failing) return ServiceHealth::degraded;
  return counts.own_up() < counts.own() ? ServiceHealth::reduced : ServiceHealth::ok;
}

ServiceState ServiceRow::state() const {
  if (disruption != nullptr && counts.instances > 0) {
    if (disruption->failover && disruption->has_failed()) return ServiceState::failed_over;
    if (disruption->outage && disruption->outage->cause == core::OutageCause::no_response && counts.up() > 0)
      return ServiceState::not_responding;
    if (disruption->failover) return ServiceState::on_reserve;
  }
  static constexpr std::array by_health{ServiceState::down,    ServiceState::gone, ServiceState::degraded,
                                        ServiceState::reduced, ServiceState::ok,   ServiceState::ended};
  return by_health.at(static_cast<std::size_t>(health()));
}

std::vector<ServiceRow> count_services(const RegistryMoment& moment) {
  std::size_t runs = 0;
  for (const core::LeasedSegment& leased : moment.segments) runs += SegmentFacts::of(*leased.segment).runs().size();
  std::vector<ServiceRow> services;
  services.reserve(runs + moment.gone.size());
  for (const core::LeasedSegment& leased : moment.segments) {
    const SegmentFacts& facts = SegmentFacts::of(*leased.segment);
    for (const SegmentFacts::Run& run : facts.runs()) {
      add_run(leased, facts, run, services);
    }
  }
  complete_rows(moment, services);
  return services;
}

std::vector<ServiceRow> count_services(const RegistryMoment& moment, const std::set<std::string_view>& names) {
  std::vector<ServiceRow> services;
  for (const std::string_view name : names) {
    for_each_run(moment, name, [&](const core::LeasedSegment& leased, const SegmentFacts& facts, std::size_t run) {
      add_run(leased, facts, facts.runs()[run], services);
    });
  }
  complete_rows(moment, services, &names);
  return services;
}

Counts own_counts_of(const RegistryMoment& moment, const ServiceRow& service) {
  const bool has_outage = service.disruption != nullptr && service.disruption->outage;
  if (service.counts.reserves == 0 || (service.counts.own() == 0 && !has_outage)) return service.counts;
  Counts out;
  for_each_run(moment, service.name,
               [&](const core::LeasedSegment& leased, const SegmentFacts& facts, std::size_t run) {
                 for (std::size_t row = facts.runs()[run].begin; row < facts.runs()[run].end; ++row)
                   if (const InstanceFacts instance = facts.row(leased, row); !instance.reserve) out.add(instance);
               });
  return out;
}

Labels labels_of(const RegistryMoment& moment, std::string_view service) {
  Labels out;
  for_each_run(moment, service, [&](const core::LeasedSegment&, const SegmentFacts& facts, std::size_t run) {
    out.add(facts.labels()[run]);
  });
  return out;
}

const ServiceRow* find_service(const std::vector<ServiceRow>& services, std::string_view name) {
  const auto found = std::partition_point(services.begin(), services.end(),
                                          [&](const ServiceRow& service) { return service.name < name; });
  return found != services.end() && found->name == name ? &*found : nullptr;
}

}  // namespace muster::api::v1
