#include "server/api/v1/search/service_order.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/container_hash/hash.hpp>

namespace muster::api::v1 {

std::size_t rank_of(const ServiceRow& service, PageOrder order) {
  return order == PageOrder::service_states ? static_cast<std::size_t>(service.state())
                                            : static_cast<std::size_t>(service.health());
}

std::vector<const ServiceRow*> worst_first(const std::vector<ServiceRow>& services, const PageQuery& query) {
  std::array<std::vector<const ServiceRow*>, service_states.size()> by_rank;
  for (const ServiceRow& service : services) {
    const auto is_in_name = [&](const std::string& word) { return service.name.find(word) != std::string_view::npos; };
    if (query.health.passes(service.health()) && query.states.passes(service.state()) &&
        std::all_of(query.words.begin(), query.words.end(), is_in_name))
      by_rank[rank_of(service, query.order)].push_back(&service);
  }
  std::vector<const ServiceRow*> out;
  for (const auto& rows : by_rank) out.insert(out.end(), rows.begin(), rows.end());
  return out;
}

RankedServices ServiceOrder::of(const RegistryMoment& moment, const PageQuery& query) {
  std::size_t key = moment.identity;
  const auto add = [&key](const auto&... values) { (boost::hash_combine(key, values), ...); };
  add(query.order, query.words, query.health.bits(), query.states.bits());
  if (const std::lock_guard lock(mutex_); kept_ && key_ == key && !query.after.service.empty()) return kept_;
  const std::vector<ServiceRow> services = count_services(moment);
  const auto ranked = std::make_shared<std::vector<RankedService>>();
  for (const ServiceRow* service : worst_first(services, query))
    ranked->push_back({rank_of(*service, query.order), std::string(service->name)});
  const std::lock_guard lock(mutex_);
  key_ = key;
  return kept_ = ranked;
}

void ServiceOrder::forget(const RankedServices& services) {
  const std::lock_guard lock(mutex_);
  if (kept_ == services) kept_.reset();
}

}  // namespace muster::api::v1
