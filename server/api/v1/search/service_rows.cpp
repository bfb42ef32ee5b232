#include "server/api/v1/search/service_rows.hpp"

#include <algorithm>

#include "proto/model/sorting.hpp"
#include "server/api/v1/search/segment_facts.hpp"

namespace muster::api::v1 {

ServiceHealth ServiceRow::health() const {
  if (counts.instances == 0) return cancelled ? ServiceHealth::ended : ServiceHealth::gone;
  if (counts.up() == 0 || only_preserved) return ServiceHealth::down;
  if (counts.failing > 0) return ServiceHealth::degraded;
  return counts.up() < counts.instances ? ServiceHealth::reduced : ServiceHealth::ok;
}

std::vector<ServiceRow> count_services(const RegistryMoment& moment) {
  std::size_t runs = 0;
  for (const core::LeasedSegment& leased : moment.segments) runs += SegmentFacts::of(*leased.segment).runs().size();
  std::vector<ServiceRow> services;
  services.reserve(runs + moment.gone.size());
  for (const core::LeasedSegment& leased : moment.segments) {
    const SegmentFacts& facts = SegmentFacts::of(*leased.segment);
    for (const SegmentFacts::Run& run : facts.runs()) {
      if (services.empty() || services.back().name != run.service) services.push_back({run.service, {}, 0, false});
      Counts& counts = services.back().counts;
      if (leased.marks->empty())
        counts.add(run.counts);
      else
        for (std::size_t row = run.begin; row < run.end; ++row) counts.add(facts.row(leased, row));
    }
  }
  for (ServiceRow& service : services)
    service.only_preserved = !moment.isolated && service.counts.preserved_up == service.counts.up();
  std::vector<ServiceRow> gone;
  for (const GoneService& service : moment.gone)
    if (find_service(services, service.name) == nullptr)
      gone.push_back({service.name, {}, service.since_ms, service.cancelled});
  const auto by_name = [](const ServiceRow& a, const ServiceRow& b) { return a.name < b.name; };
  model::stable_sort(gone, by_name);
  const auto first_gone = services.insert(services.end(), gone.begin(), gone.end());
  std::inplace_merge(services.begin(), first_gone, services.end(), by_name);
  return services;
}

const ServiceRow* find_service(const std::vector<ServiceRow>& services, std::string_view name) {
  const auto found = std::partition_point(services.begin(), services.end(),
                                          [&](const ServiceRow& service) { return service.name < name; });
  return found != services.end() && found->name == name ? &*found : nullptr;
}

}  // namespace muster::api::v1
